#include "engine/read/lane.h"

namespace engine::inline libhalo {

Lane::Lane(Journal& journal, std::unique_ptr<Follower> follower, CoalescerOptions options,
           std::function<void()> refolded)
    : follower_(std::move(follower)),
      coalescer_(journal, *follower_, std::move(options)),
      rebuilder_(journal, *follower_, {.refolded = [this, refolded = std::move(refolded)] {
                   coalescer_.JoinUnproven([](const absl::StatusOr<ViewPtr>&) {});
                   if (refolded) {
                     refolded();
                   }
                 }}) {}

void Lane::Wake() {
  if (wakes_->fetch_add(1) > 0) {
    return;
  }
  coalescer_.JoinUnproven([this, wakes = wakes_](const absl::StatusOr<ViewPtr>& view) {
    // A later call may stand for a commit that this catch-up did not see.
    if (wakes->exchange(0) > 1 && view.ok()) {
      Wake();
    }
  });
}

}  // namespace engine::inline libhalo
