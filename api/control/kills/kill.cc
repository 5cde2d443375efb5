#include "api/control/kills/kill.h"

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <absl/status/status.h>
#include <absl/strings/str_format.h>

#include "api/common/json_fields.h"
#include "api/control/kills/kill_room.h"
#include "api/control/kills/kill_signer.h"
#include "api/control/shared/versions.h"
#include "api/policy/policy.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/utf8.h"
#include "projections/kill_list.h"

namespace api {
namespace {

constexpr std::size_t kMaxBodyBytes = 2048;
constexpr std::size_t kMaxReasonCharacters = 500;

bool IsBlank(std::string_view text) {
  return text.find_first_not_of(" \t\r\n") == std::string_view::npos;
}

std::optional<Response> CheckInPolicy(KillTarget target, bool killed, std::string_view name,
                                      const policy::Current& policy) {
  if (policy.good == nullptr) {
    return policy.is_configured ? std::optional(PolicyNotLoaded()) : std::nullopt;
  }
  const bool exists = target.noun == kToggle.noun ? policy.good->FindToggle(name) != nullptr
                                                  : policy.good->FindExperiment(name) != nullptr;
  // A kill must stay liftable after its name has left the policy.
  if (exists || !killed) {
    return std::nullopt;
  }
  return ControlError(404, std::string(target.noun) + " not found");
}

// The entity tag of a kill is its time, by which a recovery tells kills apart too.
std::optional<Response> RefuseOtherKill(const Request& request, std::string_view name,
                                        const projections::Killed* killed) {
  if (!request.Header("If-Match")) {
    return std::nullopt;
  }
  if (killed == nullptr) {
    return ControlError(412, absl::StrFormat("the kill of %s is lifted already", name));
  }
  if (!NamesOtherVersion(request, engine::FormatTimestamp(killed->at))) {
    return std::nullopt;
  }
  return ControlError(412, absl::StrFormat("a newer kill of %s is in force, by %s: %s", name,
                                           killed->by, killed->reason));
}

absl::StatusOr<Decision> DecideKill(ControlSetup setup, KillTarget target,
                                    const projections::KillRequest& request, const Call& call,
                                    const engine::DecideContext& context) {
  ASSIGN_OR_RETURN(const auto* list, engine::ImageIn<projections::KillList>(context.view));
  if (setup.has_kill_key && request.killed && list->Find(request.name) == nullptr &&
      !HasRoomForKill(*list, context.footprint)) {
    return Decision{ControlError(
        409, absl::StrFormat("the kill list is full (%d names); lift a kill first", kMaxKills))};
  }
  Decision decision{{},
                    projections::ProposeKill(request, *list, context.footprint,
                                             projections::OwnTimeOfKill(context))};
  decision.outlives_audit = request.killed;
  const std::string name = request.name.substr(target.prefix.size());
  if (!request.killed) {
    if (auto refusal = RefuseOtherKill(*call.request, name, list->Find(request.name))) {
      return Decision{*std::move(refusal)};
    }
  }
  if (auto& audit = decision.proposal.audit) {
    // The list knows toggles by their prefix, the audit by a verb of their own.
    audit->action = std::string(target.noun) + (request.killed ? ".kill" : ".unkill");
    audit->target = name;
  }
  JsonWriter json(decision.response.body);
  json.BeginObject();
  json.Key(target.noun).String(name);
  json.Key("killed").Bool(request.killed);
  json.Key("changed").Bool(!decision.proposal.records.empty());
  json.EndObject();
  return decision;
}

}  // namespace

Prepared PrepareKill(ControlSetup setup, KillTarget target, bool killed, const Call& call) {
  const std::string_view name = call.request->PathParameter("name");
  const bool is_name = policy::IsValidName(name);
  const auto bad_name = [target] {
    return ControlError(400, absl::StrFormat("invalid %s name", target.noun));
  };
  if (!setup.ServesFleet(call)) {
    // Clients of the plain list rely on this status coming first.
    if (!is_name) {
      return bad_name();
    }
  } else if (!GUARD("kill-list.needs-key", setup.has_kill_key)) {
    return ControlError(501, "kill switch not configured (--killswitch-key-file)");
  }
  const std::string_view text = call.request->body();
  const auto body = JsonFields::OfBody(text.empty() ? "{}" : text, kMaxBodyBytes);
  std::string reason = body.Text("reason");
  if (body.is_too_long()) {
    return ControlError(413, body.Refusal() + "; reason may have 500 characters");
  }
  if (!body.fault().empty()) {
    return ControlError(400, body.Refusal());
  }
  if ((killed && IsBlank(reason)) || engine::CountCharacters(reason) > kMaxReasonCharacters) {
    return ControlError(422, "reason is required for a kill (<=500 chars)");
  }
  if (!is_name) {
    return bad_name();
  }
  if (std::optional<Response> refusal = CheckInPolicy(target, killed, name, call.policy)) {
    return *std::move(refusal);
  }
  return std::bind_front(
      DecideKill, setup, target,
      projections::KillRequest{.name = std::string(target.prefix) + std::string(name),
                               .killed = killed,
                               .by = call.caller.actor,
                               .reason = std::move(reason)});
}

// Whoever reads it acts on it, so it is proven or refused, never old.
Response ShowKillList(const Call& call, const ProvenView& view) {
  const auto list = view.Get<projections::ProvenKillList>();
  if (!list.ok()) {
    return StoreFailure(*call.request, list.status());
  }
  Response response;
  JsonWriter json(response.body);
  json.BeginObject();
  json.Key("version").Uint((*list)->version());
  json.Key("killed").BeginArray();
  for (const projections::KilledPtr& killed : (*list)->killed()) {
    json.BeginObject();
    json.Key("experiment").String(killed->name);
    json.Key("killed").Bool(true);
    json.Key("by").String(killed->by);
    WriteIfSet("reason", killed->reason, json);
    json.Key("at").String(engine::FormatTimestamp(killed->at));
    json.EndObject();
  }
  json.EndArray();
  json.EndObject();
  return response;
}

}  // namespace api
