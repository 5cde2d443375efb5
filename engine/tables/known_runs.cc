#include "engine/tables/known_runs.h"

namespace engine::inline libhalo {
namespace {

// Reading fewer entries costs less than a new seek.
constexpr std::size_t kShortestKnownRun = 4;

}  // namespace

std::optional<EntryRun> KnownRuns::Around(const EntryName& entry) const {
  const MutexLock lock(mutex_);
  const auto found = by_last_.lower_bound(entry);
  return found != by_last_.end() && found->second.first <= entry ? std::optional(found->second)
                                                                 : std::nullopt;
}

void KnownRuns::Add(const EntryRun& run) {
  if (run.count < kShortestKnownRun) {
    return;
  }
  const MutexLock lock(mutex_);
  const auto wider = by_last_.lower_bound(run.last);
  if (wider != by_last_.end() && wider->second.first <= run.first) {
    return;
  }
  for (auto known = by_last_.lower_bound(run.first);
       known != by_last_.end() && known->first <= run.last;) {
    known = run.first <= known->second.first ? by_last_.erase(known) : std::next(known);
  }
  by_last_[run.last] = run;
}

}  // namespace engine::inline libhalo
