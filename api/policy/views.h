// Renders parts of a policy as the routes and the command line show them. Thread-safe; never
// blocks.

#pragma once

#include <string>
#include <string_view>

#include "api/common/json.h"
#include "api/policy/assign.h"
#include "api/policy/policy.h"

namespace api {

// Secrets in the resolved profiles are masked.
void WritePolicy(const policy::Policy& policy, engine::Timestamp now, JsonWriter& json);
// `verdict` is an encoded report and `run` an encoded run. Each may be empty.
void WriteExperiment(const policy::Experiment& experiment, JsonWriter& json,
                     std::string_view verdict = {}, std::string_view run = {});
// Writes the user's ring and variants, and `warnings` if there are any.
void WriteAssignment(const policy::Policy& policy, std::string_view user, policy::Groups groups,
                     JsonWriter& json, std::span<const policy::Issue> warnings = {});
// Writes a row for each experiment. `ring` may be null.
void WriteUserVariants(const policy::Policy& policy, std::string_view user,
                       const policy::Ring* ring, JsonWriter& json);

void WriteTexts(std::string_view key, std::span<const std::string> texts, JsonWriter& json);

}  // namespace api
