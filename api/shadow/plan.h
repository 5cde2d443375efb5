// Finds the two targets of a job. They come only from the policy, so a sender cannot direct the
// upstreams' credentials elsewhere. Thread-safe; never blocks.

#pragma once

#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "api/policy/source.h"
#include "api/shadow/job.h"

namespace api::shadow {

struct Target {
  std::string variant;  // Empty for the control.
  std::string upstream;
  std::string model;
  std::string url;
};

struct Plan {
  Job job;
  Target control;
  Target candidate;
};

// Parses a job and plans it. Fails with kInvalidArgument if the job is wrong, kUnavailable if
// `policy` is null, and kInternal if an upstream of the policy cannot be used.
absl::StatusOr<Plan> PlanJob(std::string_view text, const policy::Policy* policy);

}  // namespace api::shadow
