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

void Lane::Wake(const WakeUp& news) {
  if (const ViewPtr view = Last(); view->origin && WakeUp{*view->origin, view->tx}.Covers(news)) {
    return;
  }
  {
    const MutexLock lock(wakes_->mutex);
    if (std::exchange(wakes_->is_asking, true)) {
      wakes_->meanwhile = wakes_->meanwhile.value_or(news).With(news);
      return;
    }
  }
  coalescer_.JoinUnproven([this, wakes = wakes_](const absl::StatusOr<ViewPtr>& view) {
    std::optional<WakeUp> later;
    {
      const MutexLock lock(wakes->mutex);
      wakes->is_asking = false;
      later.swap(wakes->meanwhile);
    }
    // A later call may stand for a commit that this catch-up did not see.
    if (later && view.ok()) {
      Wake(*later);
    }
  });
}

bool Lane::IsFallingBehind() {
  constexpr std::uint64_t kFarInTransactions = 20;
  const Tx seen = Last()->tx;
  const Tx before = std::exchange(last_seen_, seen);
  return std::exchange(was_moving_, Raw(seen) >= Raw(before) + kFarInTransactions) &&
         seen == before;
}

}  // namespace engine::inline libhalo
