#include "api/shadow/plan.h"

#include <algorithm>

#include <re2/re2.h>

#include "api/common/quoting.h"
#include "api/http_client/transfer.h"
#include "api/policy/messages.h"
#include "api/policy/policy.h"
#include "api/shadow/store.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api::shadow {
namespace {

// The gateway tries the lowest priority first, and equal ones in the order of the list.
JsonValue PrimaryTargetOf(const JsonValue& route) {
  const JsonArray& targets = ListAt(route, "targets");
  const auto priority = [](const JsonValue& target) { return NumberAt(target, "priority"); };
  return targets.empty() ? route : *std::ranges::min_element(targets, {}, priority);
}

absl::StatusOr<Prices> PricesOfModel(const JsonValue& gateway, const std::string& model,
                                     const Prices& unpriced) {
  const JsonValue* entry = MapAt(gateway, "pricing").if_contains(model);
  if (GUARD("shadow.policy-prices", entry == nullptr)) {
    return unpriced;
  }
  const Prices prices{NumberAt(*entry, "inputPerMTok"), NumberAt(*entry, "outputPerMTok"),
                      NumberAt(*entry, "cacheReadPerMTok"), NumberAt(*entry, "cacheWritePerMTok")};
  if (std::min({prices.input, prices.output, prices.cache_read, prices.cache_write}) < 0) {
    return absl::InternalError("the policy has a negative price for " + policy::Quoted(model));
  }
  return prices;
}

// An upstream on Vertex may leave its URL to its region.
std::string UrlOfUpstream(const JsonValue& upstream, const ModelPlace& place) {
  if (place.kind != "vertex" || !IsWordWith(place.region, "-")) {
    return TextAt(upstream, "url");
  }
  const std::string prefix = place.region == "global" ? "" : place.region + "-";
  return TextOr(upstream, "url", "https://" + prefix + "aiplatform.googleapis.com");
}

absl::StatusOr<Target> TargetOf(const Job& job, const JsonValue& gateway, const JsonValue& route,
                                const Prices& unpriced) {
  const JsonValue& first = PrimaryTargetOf(route);
  const std::string name = TextAt(first, "upstream");
  const JsonValue* upstream = MapAt(gateway, "upstreams").if_contains(name);
  if (upstream == nullptr) {
    return absl::InternalError("the policy does not define the upstream " + policy::Quoted(name));
  }
  static const RE2 usable("(?i)https?://[^/?#@]+([/?#].*)?");
  const ModelPlace place{TextAt(first, "model"), TextAt(*upstream, "kind"),
                         TextAt(*upstream, "project"), TextAt(*upstream, "region"),
                         TextAt(*upstream, "apiVersion")};
  const std::string url = UrlOfUpstream(*upstream, place);
  if (!GUARD("shadow.upstream-url", RE2::FullMatch(url, usable)) || OriginOfUrl(url).host.empty()) {
    return absl::InternalError("the upstream " + policy::Quoted(name) +
                               " needs an http or https URL with a host and without user info");
  }
  if (!GUARD("shadow.upstream-kind", job.Fits(place.kind))) {
    return absl::InvalidArgumentError("the upstream " + policy::Quoted(name) + " of the kind " +
                                      place.kind + " does not take the protocol " + job.protocol);
  }
  ASSIGN_OR_RETURN(const Prices prices, PricesOfModel(gateway, place.model, unpriced));
  return Target{"", name, url, place, prices, prices.Reservation(job.body)};
}

}  // namespace

std::int64_t Plan::Reservation() const {
  return std::min(control.reserved + candidate.reserved, kMaxShadowAmount);
}

absl::StatusOr<Plan> PlanJob(std::string_view text, const policy::Policy* policy,
                             const Prices& unpriced) {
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
  ASSIGN_OR_RETURN(plan.control, TargetOf(job, gateway, *control, unpriced));
  ASSIGN_OR_RETURN(plan.candidate, TargetOf(job, gateway, *candidate, unpriced));
  plan.candidate.variant = job.variant;
  return plan;
}

}  // namespace api::shadow
