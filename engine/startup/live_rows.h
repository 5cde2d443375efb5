// LiveRows reads a stream from its start, checks every row, and remembers where each key's newest
// row is. It trusts no projection, no `previous` and no earlier checkpoint.

#pragma once

#include <absl/container/btree_map.h>

#include "engine/backend/journal.h"

namespace engine::inline libhalo {

// One thread. It keeps about 50 bytes a key.
class LiveRows {
 public:
  // Without `keeps_keys` it only checks the rows, which works for any stream and takes no memory.
  explicit LiveRows(StreamId stream, bool keeps_keys = true)
      : cursor_{stream}, keeps_keys_(keeps_keys) {}
  // It only checks the rows after the cursor.
  explicit LiveRows(const StreamCursor& after) : cursor_(after), keeps_keys_(false) {}

  // Reads one page, which ends at `until` at the latest. The first call instead reads all that
  // compaction has left below the floor. Blocks. REQUIRES: until > cursor().position.
  //
  // Fails with kDataLoss for a damaged row, and with kAborted if the history has changed or was
  // compacted past the cursor; discard the object after either. Other errors are the journal's.
  absl::Status Read(Journal& journal, Position until, const std::function<bool()>& go_on);

  const StreamCursor& cursor() const { return cursor_; }
  Tx tx() const { return tx_; }
  // REQUIRES: a row was read, and the keys are kept.
  StreamCheckpoint MakeCheckpoint() const;

 private:
  struct Row {
    Position position = Position::kBeforeFirst;
    std::uint64_t checksum = 0;
  };

  absl::Status ReadToFloor(Journal& journal, const std::function<bool()>& go_on);
  absl::Status ReadNextPage(Journal& journal, Position until);
  void Add(const Record& row);

  StreamCursor cursor_;
  bool keeps_keys_;
  Tx tx_ = Tx::kBeforeFirst;
  std::uint64_t last_checksum_ = 0;
  // The keys are halves of SHA-256 hashes, so that nobody can choose a key that hides another.
  absl::btree_map<std::pair<std::uint64_t, std::uint64_t>, Row> newest_;
};

}  // namespace engine::inline libhalo
