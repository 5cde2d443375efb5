// StreamCheck holds the one rule by which a row may follow another in its stream. Whoever reads a
// stream in order passes each row through it.
//
// Nothing here blocks. Every failure is kDataLoss, and names the stream and the position.

#pragma once

#include <optional>

#include <absl/status/status.h>

#include "engine/backend/floor_proof.h"
#include "engine/backend/journal.h"

namespace engine::inline libhalo {

// Checks a row by itself. The checksum covers all of its fields but the digest.
absl::Status VerifyChecksum(const Record& row);

// One thread.
class StreamCheck {
 public:
  // Goes on after a row. Its transaction and its time may be left out.
  explicit StreamCheck(const StreamCursor& after, Tx tx = {}, Timestamp at = {})
      : cursor_(after), tx_(tx), at_(at) {}
  // Begins at the stream's start. The floor and the rows up to it must be of one cut of the store.
  StreamCheck(StreamId stream, const Floor& floor);

  // Moves past `row` if it has the next position and its checksum, continues the digests, and does
  // not go back in `tx` or time. Up to the floor, the floor's proof stands in for missing rows.
  absl::Status Take(const Record& row) { return Take(row, proof_ ? &*proof_ : nullptr); }
  // The same with a proof that the caller keeps. It is null if there is no floor.
  absl::Status Take(const Record& row, FloorProof* proof);
  // The same for a row whose predecessor is unknown, so that its digest cannot be checked.
  absl::Status TakeAfterGap(const Record& row);

  // Fails if the rows have ended before the floor.
  absl::Status Finish() const;

  const StreamCursor& cursor() const { return cursor_; }
  Tx tx() const { return tx_; }
  const Floor& floor() const { return floor_; }

 private:
  absl::Status TakeInOrder(const Record& row);

  StreamCursor cursor_;
  Tx tx_ = Tx::kBeforeFirst;
  Timestamp at_ = {};
  Floor floor_;
  std::optional<FloorProof> proof_;
};

}  // namespace engine::inline libhalo
