#include "api/server/capabilities.h"

#include "api/admin/kinds/capability.h"
#include "api/admin/leases/capability.h"
#include "api/admin/store/streams.h"
#include "api/console/capability.h"
#include "api/control/budgets/capability.h"
#include "api/control/enforcement/capability.h"
#include "api/control/erasure/capability.h"
#include "api/control/governance/capability.h"
#include "api/control/requests/capability.h"
#include "api/control/shared/parts.h"
#include "api/http/path_prefix.h"
#include "api/openapi/capability.h"

namespace api {
namespace {

const SharedParts& InstallSharedParts(const Capabilities& settings, Host& host) {
  using std::get;
  auto& limiter = host.Keep<Limiter>(host);
  auto& refusals = host.Keep<RefusalAudit>(host.store.committer());
  auto& authorizer = host.Keep<Authorizer>(host, refusals);
  get<CredentialsCapability>(settings).Install(host, limiter);
  GatewayGate& gateways = get<GatewayCapability>(settings).Install(host, limiter);
  return host.Keep<SharedParts>(
      SharedParts{limiter, refusals, authorizer, gateways, get<PortalCapability>(settings).portal,
                  get<KillsCapability>(settings).kill_key, get<EvidenceCapability>(settings),
                  get<ScimCapability>(settings).provisioning()});
}

}  // namespace

// Each line gets what it needs from the lines above it, so it cannot come too early.
absl::StatusOr<policy::Watcher*> InstallCapabilities(const Capabilities& settings, Host& host) {
  using std::get;
  const auto& people = get<PeopleCapability>(settings);

  host.store.clock().Confirm(get<MaintenanceCapability>(settings).confirmed_time);
  const SharedParts& shared = InstallSharedParts(settings, host);
  get<RecoveryCapability>(settings).Install(host, shared);
  RETURN_IF_ERROR(InstallKinds(host));
  InstallStoreRoutes(host);
  InstallKills(host, shared);
  InstallAudit(host, shared);
  InstallStreamList(host);
  policy::Watcher* policy = get<PolicyCapability>(settings).Install(host, shared);
  ReleaseCache* releases = get<ReleasesCapability>(settings).Install(host, shared.portal);
  get<ScimCapability>(settings).Install(host, shared);
  const Fleet& fleet = get<FleetCapability>(settings).Install(host, shared, releases);
  const Sessions& sessions = people.Install(host, shared, policy);
  RETURN_IF_ERROR(InstallRequests(host, shared.portal, policy, shared.provisioning));
  InstallGovernance(host);
  get<TokensCapability>(settings).Install(host, shared, sessions);
  get<ServiceTokensCapability>(settings).Install(host, shared);
  InstallErasure(host, sessions, get<ExportCapability>(settings).signing_key);
  BudgetService& budgets = InstallBudgets(host, shared.gateways, policy);
  InstallEnforcement(host, fleet, budgets, get<TokensCapability>(settings).workload_key);
  const auto& exports = get<ExportCapability>(settings);
  exports.Install(host);
  AddSelfServiceRoutes(
      host, shared,
      {.is_login_off = !people.dev_user.empty(),
       .has_fleet_token = !get<FleetCapability>(settings).fleet_token_hash.empty(),
       .has_registry = releases != nullptr,
       .signs_credentials = get<TokensCapability>(settings).workload_key.has_value(),
       .exports_audit = !exports.config.sinks.empty() || exports.signing_key.has_value()});
  InstallConsole(host, fleet, policy, get<ResourcesCapability>(settings).stuck_threshold,
                 people.session_limits.ttl);

  get<ResourcesCapability>(settings).Install(host);
  get<FeedCapability>(settings).Install(host);
  InstallLeases(host);
  InstallOpenApi(host, PathPrefixOf(shared.portal.base_url));

  get<MaintenanceCapability>(settings).Install(host);
  get<RetentionCapability>(settings).Install(host, exports);
  RETURN_IF_ERROR(get<ControllerCapability>(settings).Install(host, shared, policy));
  return policy;
}

}  // namespace api
