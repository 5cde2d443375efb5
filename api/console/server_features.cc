#include "api/console/server_features.h"

#include <algorithm>

#include "api/common/json_path.h"
#include "api/control/audit/export/signed_head.h"
#include "api/control/shared/setup.h"
#include "projections/audit.h"
#include "schemas/streams.h"

namespace api {
namespace {

// It asks only the index, so that the first request of every page never waits for the journal.
bool HasEverSignedAHead(const engine::View& audit) {
  using projections::AuditIndex;
  const auto trail = engine::ImageIn<projections::AuditTrail>(audit);
  if (!trail.ok()) {
    return false;
  }
  const AuditIndex& index = (*trail)->index();
  const projections::AuditFilter filter{.action = std::string(kCheckpointAction)};
  return std::ranges::any_of(index.BlockStarts(), [&](std::uint64_t start) {
    const std::uint64_t first = std::max(start, index.first());
    const std::uint64_t last = std::min(start + AuditIndex::kBlockEntries - 1, (*trail)->total());
    return first <= last && index.Has(last) && !index.Candidates(filter, first, last).empty();
  });
}

}  // namespace

void ServerFeatures::Write(const Call& call, const engine::View& view, JsonWriter& json) const {
  const auto was_written = [&view](engine::StreamId stream) {
    return view.Find(stream)->position != engine::Position::kBeforeFirst;
  };
  const policy::Policy none;
  const policy::Policy& org = call.policy.good == nullptr ? none : *call.policy.good;
  const auto control = ControlSetup::Of(shared);
  const bool serves_fleet = control.ServesFleet(call);
  const bool opens_pull_requests = !shared.portal.policy_repo_dir.empty();
  json.BeginObject().Key("policy").Bool(call.policy.is_configured);
  json.Key("killSwitch").Bool(control.has_kill_key || !serves_fleet);
  json.Key("proposals").Bool(opens_pull_requests);
  // Resources need no setting, so a server that is set up for nothing else is there for them.
  // A team's member must not learn here whether another team has any.
  const bool is_member = !std::ranges::all_of(call.caller.grants, &Grant::is_for_control_plane);
  json.Key("resources")
      .Bool(!serves_fleet || is_member || was_written(schemas::kResourcesStream) ||
            was_written(schemas::kKindsStream));
  json.Key("kills").Bool(serves_fleet || was_written(schemas::kKillSwitchStream));
  json.Key("devices").Bool(call.policy.is_configured || setup.has_fleet_token ||
                           was_written(schemas::kDevicesStream) ||
                           was_written(schemas::kReportsStream));
  json.Key("experiments").Bool(!org.experiments.empty());
  json.Key("toggles").Bool(!org.toggles.empty());
  json.Key("rollouts").Bool(!org.rollouts.empty());
  json.Key("releases").Bool(call.policy.is_configured && setup.has_registry);
  json.Key("budgets").Bool(org.gateway && !ListAt(org.gateway->json, "budgets").empty());
  json.Key("requests")
      .Bool((org.self_service.enabled && !org.self_service.requestable.empty()) ||
            was_written(schemas::kRequestsStream));
  json.Key("effects").Bool(opens_pull_requests || was_written(schemas::kEffectsStream) ||
                           was_written(schemas::kControllerStateStream));
  json.Key("directory")
      .Bool(shared.provisioning.is_enabled || was_written(schemas::kDirectoryStream));
  json.Key("credentials").Bool(setup.signs_credentials || was_written(schemas::kCredentialsStream));
  json.Key("auditExport").Bool(setup.exports_audit || HasEverSignedAHead(*store.audit().Last()));
  json.EndObject();
}

}  // namespace api
