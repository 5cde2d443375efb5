#include "api/control/policy/capability.h"

#include "api/control/policy/auditor.h"
#include "api/control/policy/handlers.h"
#include "api/control/shared/parts.h"
#include "api/policy/unenforced.h"
#include "engine/base/guard.h"

namespace api {
namespace {

// Makes a read that needs a policy. A worker answers it, because a policy can be large.
Read PolicyRead(Provisioning provisioning, const std::function<Response(const PolicyCall&)>& show,
                Read::Lanes lanes = Read::Lanes::kMain) {
  const auto check = [](const Call& call) {
    return call.policy.good == nullptr ? std::optional(PolicyNotLoaded()) : std::nullopt;
  };
  const auto answer = [show, provisioning](const Call& call, const LatestView& view) -> ReadAnswer {
    return [show, provisioning, call, view](const std::function<bool()>& /*gone*/) {
      const auto user = UserInQuery(*call.request, provisioning, *view.ptr());
      if (!user.ok()) {
        return StateUnavailable();
      }
      Response response = show({*call.request, call.caller, *call.policy.good, view, call, *user});
      if (GUARD_AGAINST("policy.stale-header", call.policy.is_stale)) {
        response.With("X-Policy-Stale", "1");
      }
      return response;
    };
  };
  return {answer, lanes, check};
}

void AddPolicyMetrics(policy::Watcher* watcher, Samples& samples) {
  const policy::WatcherCounts counts = watcher ? watcher->counts() : policy::WatcherCounts();
  samples.Counter("halo_server_policy_refused_total", "Policy loads that failed or were refused.",
                  counts.refused_total);
  samples.Counter("halo_server_policy_tightened_total",
                  "Refused policies that ended workload rules or grants.", counts.tightened_total);
  samples.Gauge("halo_server_workload_rules_skipped",
                "Workload rules of the policy in force that are stopped.",
                counts.workload_rules_skipped);
  const policy::Current current = watcher ? watcher->Get() : policy::Current();
  if (current.good != nullptr) {
    samples.Gauge("halo_server_policy_info", "The digest of the policy in force; always 1.", 1,
                  {{"digest", current.good->digest}});
    samples.Gauge("halo_server_policy_stale", "1 while the directory holds an unusable policy.",
                  current.is_stale);
    samples.Gauge("halo_server_policy_errors", "Errors in the policy that is served.",
                  std::ranges::count(current.good->issues, true, &policy::Issue::is_error));
    for (const policy::Issue& section : policy::UnenforcedSections(*current.good)) {
      samples.Gauge("halo_server_policy_unenforced",
                    "A section that Halo carries and does not enforce; always 1.", 1,
                    {{"section", section.path}});
    }
  }
}

policy::Watcher& WatchAndAuditPolicy(const std::string& directory, Host& host) {
  auto& auditor = host.Keep<PolicyAuditor>(host.store);
  policy::WatcherOptions options;
  options.on_accept = std::bind_front(&PolicyAuditor::Note, &auditor);
  auto& watcher = host.Keep<policy::Watcher>(directory, options);
  // The start waits, so that the audit has a change of the policy before any action under it.
  auditor.AwaitAttempt();
  return watcher;
}

}  // namespace

std::vector<Flag> PolicyCapability::Flags() {
  return {{{"policy-dir", "", "halo.policy_dir", "DIR",
            "the policy directory; it is read again when it changes and on SIGHUP"},
           TextTo(directory)}};
}

policy::Watcher* PolicyCapability::Install(Host& host, const SharedParts& shared) const {
  auto* watcher = directory.empty() ? nullptr : &WatchAndAuditPolicy(directory, host);
  host.routes.SetPolicy(watcher);
  using std::bind_front;
  host.metrics.emplace_back(bind_front(AddPolicyMetrics, watcher));
  const std::string& verdicts_file = shared.evidence.verdicts_file;
  const auto read = [&shared](const auto&... show_and_lanes) {
    return PolicyRead(shared.provisioning, show_and_lanes...);
  };
  host.routes.Add({
      {Method::kGet, "/api/v1/harnesses", Access::kSession, Immediate{ListHarnesses}},
      {Method::kGet, "/api/v1/whoami", Access::kSession,
       read(bind_front(ShowAssignment, std::ref(shared.authorizer))),
       KnownParameters{.single = {"user"}, .lists = {"groups"}}},
      {Method::kGet, "/api/v1/policy", Access::kRead, read(ShowPolicy)},
      {Method::kGet, "/api/v1/experiments", Access::kRead,
       read(bind_front(ListExperiments, verdicts_file))},
      {Method::kGet, "/api/v1/experiments/{name}", Access::kRead,
       read(bind_front(ShowExperiment, verdicts_file))},
      {Method::kGet, "/api/v1/experiments/{name}/history", Access::kRead,
       read(bind_front(ShowExperimentHistory, std::ref(host.store)), Read::Lanes::kAuditThenMain)},
      {Method::kGet, "/api/v1/rollouts", Access::kRead, read(ListRollouts)},
      {Method::kGet, "/api/v1/rollouts/{name}", Access::kRead, read(ShowRollout)},
      {Method::kGet, "/api/v1/toggles", Access::kRead,
       read(bind_front(ListToggles, shared.kill_key.has_value())),
       KnownParameters{.single = {"user", "ring"}, .lists = {"groups"}}},
      {Method::kGet, "/api/v1/toggles/{name}", Access::kRead,
       read(bind_front(ShowToggle, std::ref(host.store)), Read::Lanes::kAuditThenMain),
       KnownParameters{.single = {"user", "ring"}, .lists = {"groups"}}},
  });
  return watcher;
}

}  // namespace api
