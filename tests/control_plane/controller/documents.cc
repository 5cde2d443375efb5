#include "tests/control_plane/controller/documents.h"

#include <absl/strings/str_format.h>

namespace plane {

std::string GuardedExperiment(const std::string& name) {
  return absl::StrFormat(R"(---
apiVersion: halos.dev/v1
kind: Experiment
name: %s
type: canary
axis: traffic
status: running  # This comment stays.
rings: [ga]
variants:
  - {name: control, weight: 90, control: true}
  - {name: treatment, weight: 10, routes: {large: {upstream: main, model: large-2}}}
metrics:
  primary: {metric: %s, direction: decrease}
  guardrails: [{metric: %s, direction: decrease, maxRegression: 0.05}]
stopping: {method: msprt, alpha: 0.05, minSamples: 100, maxSpendUSD: 50}
)",
                         name, kSitePrimary, kSiteGuardrail);
}

std::string CanaryRollout(const std::string& name, const std::string& fields) {
  return absl::StrFormat(R"(---
apiVersion: halos.dev/v1
kind: Rollout
name: %1$s
axis: traffic
status: active
step: first
experiment: %1$s-exp
change: {alias: large}
steps:
  - {name: first, strategy: canary, percent: 10%2$s}
  - {name: last, strategy: canary, percent: 50}
)",
                         name, fields) +
         GuardedExperiment(name + "-exp");
}

}  // namespace plane
