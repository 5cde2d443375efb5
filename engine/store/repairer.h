// Repairer has a table rebuilt that has stopped because memory ran out or its local disk failed. It
// removes the snapshots that still have what a purge or compaction has removed. Its thread also
// runs the looks of Erasures, RestoreWatch, ReleaseKeeper and UniqueIndexKeeper.

#pragma once

#include "engine/runtime/runtime.h"
#include "engine/table.h"

namespace engine::inline libhalo {

class StoreCore;

// It works on a thread of its own.
class Repairer {
 public:
  // `core` must have started its runtime, and must outlive the object.
  explicit Repairer(StoreCore& core);

  // Open calls this at its end. Only from then on does the process act for its release.
  void NoteOpened() { is_open_ = true; }

 private:
  // After a restore, a transaction can have the number of a lost one. Its time tells them apart.
  using Moment = std::pair<Tx, Timestamp>;

  void RebuildAfterLocalFaults();
  absl::Status ReadFloors();
  void RemovePurgedSnapshots();

  StoreCore& core_;
  Runtime& runtime_;
  const std::vector<Stream>& streams_;
  std::atomic<bool> is_open_ = false;
  Moment purged_;                        // No snapshot is older than this.
  Moment compacted_;                     // The newest floor lies here.
  std::uint64_t history_of_floors_ = 0;  // The runtime's history_changes() when they were read.
  Deadline next_look_at_floors_ = Deadline::After({});
  Ticker ticker_;  // Last: its thread uses the rest.
};

}  // namespace engine::inline libhalo
