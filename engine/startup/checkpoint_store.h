// CheckpointStore keeps checkpoints in key-value rows (docs/reference/formats/checkpoint.md).

#pragma once

#include <map>
#include <set>

#include "engine/backend/engine.h"

namespace engine::inline libhalo {

// The index has one of these for each stream with a checkpoint.
struct CheckpointHead {
  Floor floor;
  std::uint64_t bytes = 0;     // The size of the encoded positions.
  std::uint64_t checksum = 0;  // It covers the encoded positions.
  std::uint64_t slot = 0;      // Writers alternate between 0 and 1.
  friend bool operator==(const CheckpointHead&, const CheckpointHead&) = default;
};
using CheckpointIndex = std::map<StreamId, CheckpointHead>;

// A reading of a stream from its start has verified the rows up to `cursor`. The next one is due at
// `expiry`, by the writer's own clock.
struct VerifiedPart {
  StreamCursor cursor;
  Timestamp expiry;
};

// A state from a checkpoint is right in spite of a damaged row that it has skipped.
enum class CheckpointFault { kDamagedRow, kWrongCheckpoint };

std::string EncodePositions(std::span<const PositionRange> ranges);
// Fails with kDataLoss unless these are `floor.rows` positions that end at the floor.
absl::StatusOr<std::vector<PositionRange>> DecodePositions(std::string_view bytes,
                                                           const Floor& floor);

// Thread-safe. Calls block, and fail as KeyValue does, or with kDataLoss for damaged bytes.
class CheckpointStore {
 public:
  // Each call of `rows` ends after five seconds, or at `deadline`.
  explicit CheckpointStore(KeyValue& rows, Deadline deadline = Deadline::Infinite())
      : rows_(rows), deadline_(deadline) {}

  absl::StatusOr<CheckpointIndex> ReadIndex() const;
  absl::StatusOr<StreamCheckpoint> Read(StreamId stream, const CheckpointHead& head) const;

  // Saves the positions in the slot that `index` does not use. WriteIndex then publishes them.
  absl::StatusOr<CheckpointHead> WritePositions(const StreamCheckpoint& checkpoint,
                                                const CheckpointIndex& index) const;
  absl::Status WriteIndex(const CheckpointIndex& index) const;

  // Each kind of fault has a list of streams, which expires a day after it was written.
  absl::StatusOr<std::set<StreamId>> ReadFaults(CheckpointFault kind) const;
  absl::Status WriteFaults(CheckpointFault kind, const std::set<StreamId>& streams) const;

  // The first returns nothing if the stream has no such row, or a damaged one.
  absl::StatusOr<std::optional<VerifiedPart>> ReadVerifiedPart(StreamId stream) const;
  absl::Status WriteVerifiedPart(const VerifiedPart& part) const;

 private:
  absl::StatusOr<std::vector<std::uint64_t>> ReadNumbers(const std::string& key) const;
  absl::Status WriteNumbers(const std::string& key, std::span<const std::uint64_t> numbers,
                            TimeToLive ttl) const;

  KeyValue& rows_;
  Deadline deadline_;
};

// The next two are for Follower::UseCheckpoints. They log what they cannot read, and leave it out.

// Returns the stored checkpoints of those `streams` that are `allowed` and have no fault. Nobody
// verifies a stream with fewer than `least_rows`, so a checkpoint below that position is left out.
std::vector<StreamCheckpoint> LoadCheckpoints(const CheckpointStore& store,
                                              const std::vector<StreamId>& allowed,
                                              std::uint64_t least_rows,
                                              std::span<const StreamId> streams);
// Returns partial checkpoints that leave the `newest` rows of streams with over five times as many.
std::vector<StreamCheckpoint> SkipToNewestRows(Journal& journal, std::uint64_t newest,
                                               std::span<const StreamId> streams);

}  // namespace engine::inline libhalo
