// A checkpoint says how far a subscriber of a Store (engine/store.h) has come. It has the digest of
// all records before it, so it belongs to one history.

#pragma once

#include <map>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "engine/record.h"

namespace engine::inline libhalo {

// A place in one stream's history. The default one lies before the first record.
class Checkpoint {
 public:
  Checkpoint() = default;
  static Checkpoint After(const Record& record) { return {record.position, record.digest}; }
  Checkpoint(Position position, Digest digest) : position_(position), digest_(digest) {}

  // Parse reads what ToString returned, also as a line of a file. It fails with kInvalidArgument.
  std::string ToString() const;
  static absl::StatusOr<Checkpoint> Parse(std::string_view text);

  Position position() const { return position_; }
  Digest digest() const { return digest_; }
  friend bool operator==(const Checkpoint&, const Checkpoint&) = default;

 private:
  Position position_ = Position::kBeforeFirst;
  Digest digest_ = Digest::kEmpty;
};

// A place in each of several streams. The default one lies before all records.
class MergedCheckpoint {
 public:
  Checkpoint Of(StreamId stream) const;
  void Set(StreamId stream, Checkpoint checkpoint);
  // Moves the place in the record's stream behind it.
  void Pass(const Record& record) { Set(record.stream, Checkpoint::After(record)); }

  // These two work as those of Checkpoint.
  std::string ToString() const;
  static absl::StatusOr<MergedCheckpoint> Parse(std::string_view text);

  // It has only the streams whose place lies after a record.
  const std::map<StreamId, Checkpoint>& streams() const { return streams_; }
  friend bool operator==(const MergedCheckpoint&, const MergedCheckpoint&) = default;

 private:
  std::map<StreamId, Checkpoint> streams_;
};

}  // namespace engine::inline libhalo
