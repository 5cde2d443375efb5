// Finds the two targets of a job. They come only from the policy, so a sender cannot direct the
// upstreams' credentials elsewhere. Thread-safe; never blocks.

#pragma once

#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "api/policy/source.h"
#include "api/shadow/cost.h"
#include "api/shadow/job.h"

namespace api::shadow {

struct Target {
  std::string variant;  // Empty for the control.
  std::string upstream;
  std::string url;
  ModelPlace place;
  Prices prices;
  std::int64_t reserved = 0;  // The most that the job's call to this target can cost.
};

struct Plan {
  std::int64_t Reservation() const;

  Job job;
  Target control;
  Target candidate;
};

// Parses a job and plans it. Fails with kInvalidArgument if the job is wrong, kUnavailable if
// `policy` is null, and kInternal if an upstream or a price of the policy cannot be used.
// `unpriced` applies to the models that the policy has no price for.
absl::StatusOr<Plan> PlanJob(std::string_view text, const policy::Policy* policy,
                             const Prices& unpriced);

}  // namespace api::shadow
