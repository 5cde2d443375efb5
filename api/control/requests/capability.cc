#include "api/control/requests/capability.h"

#include "api/control/requests/routes.h"

namespace api {

absl::Status InstallRequests(Host& host, const Portal& portal, const policy::Watcher* watcher,
                             Provisioning provisioning) {
  const proposals::Repository repository =
      CloneOf(portal, watcher == nullptr ? "" : watcher->directory());
  if (!repository.directory.empty()) {
    RETURN_IF_ERROR(CheckRepository(repository));
  }
  auto& writer = host.Keep<PolicyWriter>(host.store, repository, watcher, provisioning);
  host.routes.Add({
      {Method::kPost, "/api/v1/requests", Access::kSession,
       Mutate{.prepare = PrepareAccessRequest, .unavailable_text = "state store unavailable"}},
      {Method::kGet, "/api/v1/requests", Access::kSession, Read{ListAccessRequests},
       KnownParameters{.single = {"status", "user", "q", "limit", "offset"}}},
      {Method::kGet, "/api/v1/effects", Access::kRead, Read{ListEffects}},
  });
  AddDecisionRoutes(host, writer);
  AddProposalRoutes(host, writer);
  host.metrics.emplace_back([](Samples& samples) {
    samples.Counter("halo_pull_request_failures_total",
                    "Attempts to open a pull request that failed, including the controller's.",
                    proposals::CountFailedPullRequests());
  });
  return absl::OkStatus();
}

}  // namespace api
