#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <absl/status/status.h>

#include "api/control/handlers.h"
#include "api/json.h"
#include "engine/base/status_macros.h"
#include "engine/base/utf8.h"
#include "projections/kill_list.h"

namespace api {
namespace {

constexpr std::size_t kMaxBodyBytes = 2048;
constexpr std::size_t kMaxReasonCharacters = 500;
constexpr std::size_t kMaxNameBytes = 63;

bool IsLowerOrDigit(char c) {
  return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
}

// ^[a-z0-9][a-z0-9._-]{0,62}$
bool IsName(std::string_view name) {
  if (name.empty() || name.size() > kMaxNameBytes || !IsLowerOrDigit(name.front())) {
    return false;
  }
  for (const char c : name) {
    if (!IsLowerOrDigit(c) && c != '.' && c != '_' && c != '-') {
      return false;
    }
  }
  return true;
}

bool IsBlank(std::string_view text) {
  return text.find_first_not_of(" \t\r\n") == std::string_view::npos;
}

// The reason of the body `{"reason": "..."}`, or why there is none to be had.
std::variant<Response, std::string> ReadReason(const Request& request, bool required) {
  if (request.body().size() > kMaxBodyBytes) {
    return ControlError(413, "the body is over 2048 bytes");
  }
  std::string reason;
  if (!request.body().empty()) {
    const JsonParse parsed = ParseJson(request.body());
    if (!parsed.ok()) {
      return ControlError(400, "bad JSON: " + parsed.error.message);
    }
    const JsonObject* object = parsed.value->if_object();
    if (object == nullptr) {
      return ControlError(400, "bad JSON: expected an object");
    }
    if (const JsonValue* member = object->if_contains("reason");
        member != nullptr && !member->is_null()) {
      if (!member->is_string()) {
        return ControlError(400, "bad JSON: reason must be a string");
      }
      reason = std::string_view(member->get_string());
    }
  }
  if (required && IsBlank(reason)) {
    return ControlError(422, "a reason is required");
  }
  if (engine::CountCharacters(reason) > kMaxReasonCharacters) {
    return ControlError(422, "the reason is over 500 characters");
  }
  return reason;
}

absl::StatusOr<Decision> DecideKill(KillTarget target, const projections::KillRequest& request,
                                    const Call& /*call*/, const engine::DecideContext& context) {
  ASSIGN_OR_RETURN(const auto* list, engine::ImageIn<projections::KillList>(context.view));
  Decision decision{{}, projections::ProposeKill(request, *list, context.footprint)};
  const std::string name = request.name.substr(target.prefix.size());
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

Prepared PrepareKill(KillTarget target, bool killed, const Call& call) {
  const std::string_view name = call.request->PathParameter("name");
  if (!IsName(name)) {
    return ControlError(400, "the name must match ^[a-z0-9][a-z0-9._-]{0,62}$");
  }
  std::variant<Response, std::string> reason = ReadReason(*call.request, killed);
  if (auto* refusal = std::get_if<Response>(&reason)) {
    return std::move(*refusal);
  }
  return std::bind_front(
      DecideKill, target,
      projections::KillRequest{.name = std::string(target.prefix) + std::string(name),
                               .killed = killed,
                               .by = call.caller.actor,
                               .reason = std::get<std::string>(std::move(reason))});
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
    if (!killed->reason.empty()) {
      json.Key("reason").String(killed->reason);
    }
    json.Key("at").String(engine::FormatTimestamp(killed->at));
    json.EndObject();
  }
  json.EndArray();
  json.EndObject();
  return response;
}

}  // namespace api
