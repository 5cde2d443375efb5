// DeletionForecast tells what a deletion would do, by the kinds and by dry runs. It is not
// thread-safe, and it blocks.

#pragma once

#include <map>

#include "api/cli/resources/resource_client.h"

namespace api::cli::resources {

class DeletionForecast {
 public:
  explicit DeletionForecast(ResourceClient& client) : client_(client) {}

  // Whether the deletion would wait for a delay. If the server refuses it today, the kinds decide.
  bool MayWait(const Kind& kind, const JsonValue& resource);

 private:
  // Returns null if the server refuses the deletion.
  const JsonValue& DryRun(const Kind& kind, const JsonValue& resource);

  ResourceClient& client_;
  std::map<std::string, JsonValue> dry_runs_;  // The keys are paths.
};

// Whether an owner's deletion takes its children of that kind along.
bool Cascades(const Kind& child_kind);

// Whether the kind has a delay, or can get one from its children or referrers.
bool CanBeDelayed(const Kind& kind, const std::vector<Kind>& kinds);

}  // namespace api::cli::resources
