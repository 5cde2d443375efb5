// Policy documents for the controller to judge.

#pragma once

#include <string>

namespace plane {

inline constexpr char kSitePrimary[] = "halo.cost.usd_per_session";
inline constexpr char kSiteGuardrail[] = "halo.api.error_rate";

// Returns the YAML of a running experiment with these two metrics.
std::string GuardedExperiment(const std::string& name);
// Returns an active rollout at its step `first`, followed by its experiment `<name>-exp`. `fields`
// are more members of that step, such as `, bake: 1h`. The other step is `last`.
std::string CanaryRollout(const std::string& name, const std::string& fields = "");

}  // namespace plane
