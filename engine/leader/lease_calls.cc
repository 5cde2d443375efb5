#include "engine/leader/lease_calls.h"

#include <utility>

namespace engine::inline libhalo {

void LeaseCalls::Ask(LeaseCall call, Fence term, Done done) {
  const MutexLock lock(mutex_);
  const auto [entry, is_first] = queued_.try_emplace(call, Queued{Deadline::After(ttl_ / 3)});
  entry->second.terms.push_back(std::move(term));
  entry->second.ends.push_back(std::move(done));
  if (is_first) {
    thread_.Post([this, call] { CallStore(call); });
  }
}

// A campaign that is planned for just after a term's end must stay after it, so the step is no
// longer than the margin that Candidate adds.
Deadline LeaseCalls::Align(Deadline when) const {
  if (when.IsInfinite()) {
    return when;
  }
  const Duration left = when.Remaining();
  return Deadline::After(left - (SystemClock().SinceBoot() + left) % (ttl_ / 90));
}

void LeaseCalls::CallStore(LeaseCall call) {
  const Queued taken = [&] {
    const MutexLock lock(mutex_);
    return std::move(queued_.extract(call).mapped());
  }();
  const std::vector<absl::StatusOr<LeaseAnswer>> answers =
      leases_.CallForAll(call, taken.terms, ttl_, taken.deadline);
  for (std::size_t i = 0; i < answers.size(); ++i) {
    taken.ends[i](answers[i]);
  }
}

}  // namespace engine::inline libhalo
