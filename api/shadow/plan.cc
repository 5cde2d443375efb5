#include "api/shadow/plan.h"

#include <re2/re2.h>

#include "api/http_client/transfer.h"
#include "api/policy/messages.h"
#include "api/policy/policy.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api::shadow {
namespace {

absl::StatusOr<Target> TargetOf(const JsonValue& gateway, const JsonValue& route,
                                const std::string& variant) {
  const JsonArray& targets = ListAt(route, "targets");
  const JsonValue& first = targets.empty() ? route : targets.front();
  const std::string name = TextAt(first, "upstream");
  const JsonValue* upstream = MapAt(gateway, "upstreams").if_contains(name);
  if (upstream == nullptr) {
    return absl::InternalError("the policy does not define the upstream " + policy::Quoted(name));
  }
  static const RE2 usable("(?i)https?://[^/?#@]+([/?#].*)?");
  const std::string url = TextAt(*upstream, "url");
  if (!GUARD("shadow.upstream-url", RE2::FullMatch(url, usable)) || OriginOfUrl(url).host.empty()) {
    return absl::InternalError("the upstream " + policy::Quoted(name) +
                               " needs an http or https URL with a host and without user info");
  }
  return Target{variant, name, TextAt(first, "model"), url};
}

}  // namespace

absl::StatusOr<Plan> PlanJob(std::string_view text, const policy::Policy* policy) {
  Plan plan;
  ASSIGN_OR_RETURN(plan.job, Job::Parse(text));
  const Job& job = plan.job;
  if (policy == nullptr) {
    return absl::UnavailableError("policy not loaded");
  }
  const std::string alias = job.Alias();
  if (alias.empty()) {
    return absl::InvalidArgumentError("the request has no model alias");
  }
  const policy::Experiment* experiment = policy->FindExperiment(job.experiment);
  if (experiment == nullptr || TextAt(experiment->json, "type") != "shadow" ||
      !GUARD("shadow.running", experiment->status == "running")) {
    return absl::InvalidArgumentError("there is no running shadow experiment " +
                                      policy::Quoted(job.experiment));
  }
  const JsonValue none;
  const JsonValue& gateway = policy->gateway ? policy->gateway->json : none;
  const JsonValue* control = MapAt(gateway, "models").if_contains(alias);
  const JsonValue* candidate = nullptr;
  for (const JsonValue& variant : ListAt(experiment->json, "variants")) {
    const JsonValue* route = MapAt(variant, "routes").if_contains(alias);
    if (FlagAt(variant, "control")) {
      control = route == nullptr ? control : route;
    } else if (TextAt(variant, "name") == job.variant) {
      candidate = route;
    }
  }
  if (candidate == nullptr) {
    return absl::InvalidArgumentError("the experiment has no candidate variant " +
                                      policy::Quoted(job.variant) + " with a route for " +
                                      policy::Quoted(alias));
  }
  if (control == nullptr) {
    return absl::InvalidArgumentError("the control has no route for " + policy::Quoted(alias));
  }
  ASSIGN_OR_RETURN(plan.control, TargetOf(gateway, *control, ""));
  ASSIGN_OR_RETURN(plan.candidate, TargetOf(gateway, *candidate, job.variant));
  return plan;
}

}  // namespace api::shadow
