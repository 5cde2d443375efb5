#include "api/control/requests/capability.h"

#include "api/control/requests/routes.h"
#include "api/control/shared/portal.h"
#include "api/policy/watcher.h"

namespace api {

absl::Status RequestsCapability::Install(Host& host) const {
  const Portal& portal = *host.Find<Portal>();
  const auto* watcher = host.Find<policy::Watcher>();
  const proposals::Repository repository{
      .directory = portal.policy_repo_dir,
      .base = portal.policy_base,
      .is_dedicated = true,
      .subdirectory = portal.policy_subdir,
      .served_directory = watcher == nullptr ? "" : watcher->directory()};
  if (!repository.directory.empty()) {
    RETURN_IF_ERROR(CheckRepository(repository));
  }
  auto& writer = host.Keep<PolicyWriter>(host.store, repository, watcher);
  host.routes.Add({
      {Method::kPost, "/api/v1/requests", Access::kSession,
       Mutate{.prepare = PrepareAccessRequest, .unavailable_text = "state store unavailable"}},
      {Method::kGet, "/api/v1/requests", Access::kSession, Read{ListAccessRequests},
       KnownParameters{.single = {"status", "user", "q", "limit", "offset"}}},
      {Method::kGet, "/api/v1/effects", Access::kRead, Read{ListEffects}},
  });
  AddDecisionRoutes(host, writer);
  AddProposalRoutes(host, writer);
  return absl::OkStatus();
}

}  // namespace api
