#include "api/cli/adapter/lease_times.h"

#include <algorithm>

namespace api::cli::adapter {

LeaseTimes LeaseTimes::Of(std::optional<engine::Duration> ttl,
                          std::optional<engine::Duration> grace) {
  constexpr engine::Duration kTtlBesideGrace = std::chrono::minutes(1);
  constexpr engine::Duration kLongestElectorTtl = std::chrono::seconds(15);
  constexpr engine::Duration kLongestReserve = std::chrono::seconds(10);
  LeaseTimes times;
  times.grace = grace.value_or(ttl.value_or(kLongestElectorTtl) / 6);
  times.ttl = ttl.value_or(std::min(kTtlBesideGrace + times.grace, kLongestLease));
  times.elector_ttl = std::min(times.ttl, kLongestElectorTtl);
  times.grace_without_lease =
      std::min(times.grace, std::max(times.ttl / 6, times.ttl - kTtlBesideGrace));
  // The reserve lies between the SIGKILL and the earliest start of a successor.
  const engine::Duration reserve = std::min(times.ttl / 6, kLongestReserve);
  const engine::Duration longest_term = times.ttl - times.grace_without_lease - reserve;
  // The elector ends a term two thirds of its ttl after the last renewal that it was told of.
  times.patience = std::max(longest_term - times.elector_ttl * 2 / 3, engine::Duration());
  return times;
}

}  // namespace api::cli::adapter
