// Repairer finds the tables that a replay would mend, and has them rebuilt.
//
// One kind has stopped because its function ran out of memory. The other has loaded states from a
// snapshot that its function no longer makes. The state digest cannot tell that, because it covers
// records, so the repairer folds such a table again and compares the saved states. It also removes
// the snapshots that still have what a purge or compaction has removed.

#pragma once

#include "engine/runtime/runtime.h"
#include "engine/table.h"

namespace engine::inline libhalo {

// It works on a thread of its own.
class Repairer {
 public:
  // `runtime` must outlive the object.
  Repairer(Runtime& runtime, std::vector<Stream> streams);
  ~Repairer() { is_stopping_ = true; }

 private:
  struct Comparison {
    Stream table;
    StreamView loaded;
    std::unique_ptr<Projection> fold;
    Position next{1};
  };

  static std::vector<Comparison> PlanComparisons(const View& view,
                                                 const std::vector<Stream>& streams);
  void RebuildAfterLackOfMemory();
  absl::Status ReadFloors();
  void RemovePurgedSnapshots();
  void CompareSnapshots();
  // Fails if the journal cannot be read now. The next call goes on from there.
  absl::StatusOr<bool> IsStale(Comparison& comparison);

  Runtime& runtime_;
  const std::vector<Stream> streams_;
  std::vector<Comparison> comparisons_;
  const Deadline first_comparison_;  // A short program would never finish one.
  Tx purged_ = Tx::kBeforeFirst;     // No snapshot is older than this.
  Tx compacted_ = Tx::kBeforeFirst;  // The newest floor lies here.
  Deadline next_look_at_floors_ = Deadline::After({});
  std::atomic<bool> is_stopping_ = false;
  Ticker ticker_;  // Last: its thread uses the rest.
};

}  // namespace engine::inline libhalo
