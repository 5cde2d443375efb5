#include "api/control/controller/outbox_entry.h"
#include "api/control/requests/items.h"
#include "api/control/requests/review.h"
#include "api/control/requests/routes.h"
#include "api/policy/fields.h"
#include "engine/base/guard.h"

namespace api {
namespace {

bool RequestMatches(const schemas::AccessRequest& record, std::string_view status,
                    const std::string& query) {
  const std::string has =
      ShownRequestStatus(schemas::Text(record.status()), schemas::Text(record.user()),
                         schemas::Text(record.decided_by()));
  if (status == "decided" ? has == "pending" : !status.empty() && has != status) {
    return false;
  }
  for (const auto* field : {record.id(), record.user(), record.kind(), record.item(),
                            record.justification(), record.decided_by(), record.note()}) {
    if (query.empty() || CanonicalUser(schemas::Text(field)).find(query) != std::string::npos) {
      return true;
    }
  }
  return false;
}

Response AccessRequestPage(const Call& call, const LatestView& view) {
  const Request& request = *call.request;
  const std::string_view status = QueryValue(request, "status").value_or("");
  if (!status.empty() &&
      !policy::IsOneOf(status, "pending, approved, denied, withdrawn, decided")) {
    return ControlError(400, "status must be one of pending, approved, denied, withdrawn, decided");
  }
  const std::string query = CanonicalUser(QueryValue(request, "q").value_or(""));
  if (query.size() > 256) {
    return ControlError(400, "q must have at most 256 bytes");
  }
  const auto limit =
      ParseInteger(QueryValue(request, "limit").value_or("2147483647"), 0, INT32_MAX);
  const auto offset = ParseInteger(QueryValue(request, "offset").value_or("0"), 0, INT32_MAX);
  if (!limit.ok() || !offset.ok()) {
    return ControlError(400, "limit and offset must be whole numbers from 0 to 2147483647");
  }
  const auto requests = view.Get<projections::Requests>();
  if (!requests.ok()) {
    return StateUnavailable();
  }
  const auto named = QueryValue(request, "user");
  const auto user = named ? std::optional(CanonicalUser(*named)) : std::nullopt;
  const bool sees_all = GUARD("requests.own-only", call.caller.May(Access::kApprove));
  Response response = JsonResponse(200, "");
  JsonWriter json(response.body);
  json.BeginArray();
  const RequestReviewer reviewer(call.policy.good.get());
  std::int64_t total = 0;
  for (const auto* record :
       (*requests)->NewestFirst(sees_all ? user : CanonicalUser(call.caller.actor))) {
    if ((user && schemas::Text(record->canonical_user()) != *user) ||
        !RequestMatches(*record, status, query)) {
      continue;
    }
    if (total >= *offset && total < *offset + *limit) {
      WriteAccessRequest(projections::AccessRequest::From(*record), json, &reviewer);
    }
    ++total;
  }
  json.EndArray();
  response.With("X-Total-Count", std::to_string(total));
  return response;
}

// Returns the schema `Effect`. Empty members of `more` are left out.
std::string EffectJson(const projections::RequestedEffect& effect, controller::TextMap more = {}) {
  std::string text;
  JsonWriter json(text);
  json.BeginObject().Key("id").String(effect.id).Key("kind").String(effect.kind);
  json.Key("target").String(effect.target).Key("state").String(effect.state);
  json.Key("attempts").Uint(effect.attempts);
  more["lastError"] = effect.last_error;
  more["url"] = effect.url;
  for (const auto& [name, value] : more) {
    WriteIfSet(name, value, json);
  }
  json.Key("createdAt").String(engine::FormatTimestamp(effect.created_at));
  if (effect.state == "done") {
    json.Key("doneAt").String(engine::FormatTimestamp(effect.done_at));
  }
  json.EndObject();
  return text;
}

Response EffectList(const LatestView& view) {
  const auto of_people = view.Get<projections::Effects>();
  const auto of_controller = controller::ReadOutboxAndNotices(*view.ptr());
  if (!of_people.ok() || !of_controller.ok()) {
    return StateUnavailable();
  }
  std::multimap<std::int64_t, std::string, std::greater<>> newest_first;
  for (const schemas::Effect* record : (*of_people)->NewestFirst()) {
    newest_first.emplace(record->created_at(),
                         EffectJson(projections::RequestedEffect::From(*record)));
  }
  for (const auto& [id, entry] : *of_controller) {
    const projections::RequestedEffect common{.id = id,
                                              .kind = entry.kind(),
                                              .target = entry.target,
                                              .state = entry.state,
                                              .attempts = entry.attempts,
                                              .last_error = entry.last_error,
                                              .url = entry.url,
                                              .created_at = entry.created_at,
                                              .done_at = entry.ended_at};
    newest_first.emplace(entry.created_at.micros,
                         EffectJson(common, {{"verdict", entry.verdict},
                                             {"channel", entry.channel},
                                             {"policyDigest", entry.policy_digest}}));
  }
  Response response = JsonResponse(200, "");
  JsonWriter json(response.body);
  json.BeginObject().Key("effects").BeginArray();
  for (const auto& [created_at, text] : newest_first) {
    json.Raw(text);
  }
  json.EndArray().EndObject();
  return response;
}

}  // namespace

ReadAnswer ListAccessRequests(const Call& call, const LatestView& view) {
  return [call, view](const std::function<bool()>&) { return AccessRequestPage(call, view); };
}

ReadAnswer ListEffects(const Call& /*call*/, const LatestView& view) {
  return [view](const std::function<bool()>&) { return EffectList(view); };
}

}  // namespace api
