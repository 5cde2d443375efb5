// CheckpointWriter verifies the rows of every stream and the stored checkpoints, and writes new
// checkpoints.
//
// Each writer reads a stream from its start, so no checkpoint rests on an earlier one. Only a long
// stream without checkpoints goes on where the last writer has stopped that day. The lease only
// spares work: checksums reject what two writers have mixed.

#pragma once

#include "engine/startup/checkpoint_store.h"
#include "engine/startup/live_rows.h"

namespace engine::inline libhalo {

// One thread.
class CheckpointWriter {
 public:
  // Waits that long. Returns false if the work shall end.
  using Pause = std::function<bool(Duration)>;

  // Only `streams` get checkpoints. `least_rows` is CheckpointOptions::rows. `journal` and `rows`
  // must outlive the object.
  CheckpointWriter(Journal& journal, KeyValue& rows, std::vector<StreamId> streams,
                   std::uint64_t least_rows, Pause pause);

  // Does what is due, and pauses for as long as it reads. It logs a fault that it finds, and
  // reports it in the store. Blocks. Fails as the store does; the next call goes on.
  absl::Status Run();

 private:
  // One reading of a stream from its start.
  struct Pass {
    LiveRows rows;
    Deadline expiry;
    std::optional<CheckpointHead> checked = {};  // The last stored one that needs no more checks.
    std::optional<CheckpointHead> written = {};  // It may not have reached the index.
    Floor usable = {};                           // The floor of `checked`, if starts can use it.
    bool has_damage = false;
    Position saved = Position::kBeforeFirst;  // The store knows that it has come so far.
  };

  bool GetsCheckpoints(StreamId stream) const;
  Pass NewPass(StreamId stream, Duration lifetime) const;
  absl::Status Resume(const StreamTail& tail, Pass& pass);
  absl::Status ReadAndSaveProgress(Position end, Pass& pass);
  absl::Status RunStream(const StreamTail& tail, Pass& pass);
  absl::Status Verify(const StreamTail& tail, const CheckpointHead& head, Pass& pass);
  absl::Status Write(const StreamTail& tail, Pass& pass);
  absl::Status ReadTo(Position end, LiveRows& rows);
  absl::Status Report(StreamId stream, CheckpointFault kind, const absl::Status& why);
  absl::Status ReadIndexAndFaults();

  Journal& journal_;
  const CheckpointStore store_;
  const std::vector<StreamId> streams_;
  const std::uint64_t least_rows_;
  const std::uint64_t rows_per_save_;
  const Pause pause_;
  std::uint64_t runs_ = 0;
  CheckpointIndex index_;
  std::map<CheckpointFault, std::set<StreamId>> faults_;
  std::map<StreamId, Pass> passes_;
};

}  // namespace engine::inline libhalo
