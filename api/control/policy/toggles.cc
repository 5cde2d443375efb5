// Toggles with their kill state, their history and a preview for one user; experiments' history.

#include <algorithm>
#include <map>

#include "api/control/audit/audit_page.h"
#include "api/control/policy/handlers.h"
#include "api/control/shared/versions.h"
#include "api/dispatch/store_response.h"
#include "api/policy/group_order.h"
#include "api/policy/views.h"
#include "engine/base/status_macros.h"
#include "projections/audit_redaction.h"
#include "projections/kill_list.h"

namespace api {
namespace {

constexpr std::size_t kHistoryEntries = 50;

// Writes only names, because URLs, commands and values can hold secrets.
void WriteHarnessPatch(const JsonValue& patch, JsonWriter& json) {
  std::map<std::string_view, policy::Names> lists;
  for (const JsonValue& server : ListAt(patch, "mcpServers")) {
    lists["mcpServers"].push_back(TextAt(server, "name"));
  }
  for (const JsonValue& hook : ListAt(patch, "hooks")) {
    const std::string matcher = TextAt(hook, "matcher");
    lists["hooks"].push_back(TextAt(hook, "event") + (matcher.empty() ? "" : " ") + matcher);
  }
  for (const std::string_view field : {"env", "overrides"}) {
    for (const auto& member : MapAt(patch, field)) {
      lists[field].emplace_back(member.key());
    }
    std::ranges::sort(lists[field]);
  }
  json.BeginObject();
  for (const auto& [field, names] : lists) {
    if (!names.empty()) {
      WriteTexts(field, names, json);
    }
  }
  json.EndObject();
}

// Returns `upstream/model`, or a list of them for a route with several targets.
std::string DescribeRoute(const JsonValue& route) {
  std::string targets;
  for (const JsonValue& target : ListAt(route, "targets")) {
    targets += (targets.empty() ? "" : ", ") + DescribeRoute(target);
  }
  return targets.empty() ? TextAt(route, "upstream") + "/" + TextAt(route, "model") : targets;
}

void WritePayload(const JsonValue& toggle, JsonWriter& json) {
  json.BeginObject();
  if (const JsonObject& harnesses = MapAt(toggle, "client.harnesses"); !harnesses.empty()) {
    json.Key("harnesses").BeginObject();
    for (const auto& harness : harnesses) {
      WriteHarnessPatch(harness.value(), json.Key(harness.key()));
    }
    json.EndObject();
  }
  if (const JsonObject& routes = MapAt(toggle, "traffic.routes"); !routes.empty()) {
    json.Key("routes").BeginObject();
    for (const auto& route : routes) {
      json.Key(route.key()).String(DescribeRoute(route.value()));
    }
    json.EndObject();
  }
  json.EndObject();
}

void WriteToggle(const policy::Toggle& toggle, const projections::Killed* kill, JsonWriter& json) {
  json.BeginObject();
  json.Key("name").String(toggle.name);
  WriteIfSet("file", toggle.file, json);
  WriteIfSet("description", TextAt(toggle.json, "description"), json);
  json.Key("owner").String(TextAt(toggle.json, "owner"));
  WriteIfSet("expires", TextAt(toggle.json, "expires"), json);
  json.Key("stale").Bool(toggle.IsStale(engine::SystemClock().Now()));
  json.Key("axis").String(TextAt(toggle.json, "axis"));
  json.Key("default").Bool(toggle.is_on_by_default);
  json.Key("rules").Value(ListAt(toggle.json, "rules"));
  WritePayload(toggle.json, json.Key("payload"));
  if (kill != nullptr) {
    json.Key("kill").BeginObject();
    json.Key("by").String(kill->by);
    WriteIfSet("reason", kill->reason, json);
    json.Key("at").String(engine::FormatTimestamp(kill->at));
    json.EndObject();
  }
  json.EndObject();
}

// Writes the newest entries, oldest first. It searches by action because an experiment can have
// the toggle's name.
absl::Status WriteHistory(Store& store, const std::string& name,
                          std::initializer_list<const char*> actions, engine::Deadline deadline,
                          JsonWriter& json) {
  ASSIGN_OR_RETURN(const engine::ViewPtr audit, store.audit().LastComplete());
  // A page would show a rebuild as damage.
  if (!audit->Whole().ok()) {
    return audit->Whole();
  }
  std::map<engine::Position, engine::Payload> entries;
  for (const char* action : actions) {
    AuditQuery query;
    query.action = action;
    query.target = name;
    query.limit = kHistoryEntries;
    ASSIGN_OR_RETURN(const AuditPage page, ReadAuditPage(query, *audit->Find(schemas::kAuditStream),
                                                         store.journal(), deadline));
    if (!page.verify_error.empty()) {
      return absl::DataLossError(page.verify_error);
    }
    for (const engine::Payload& payload : page.entries) {
      ASSIGN_OR_RETURN(const engine::AuditEntry entry, engine::DecodeAuditEntry(payload.view()));
      entries.emplace(entry.seq, payload);
    }
  }
  while (entries.size() > kHistoryEntries) {
    entries.erase(entries.begin());
  }
  json.BeginArray();
  for (const auto& [seq, payload] : entries) {
    json.Raw(projections::AuditLine(payload.view()));
  }
  json.EndArray();
  return absl::OkStatus();
}

Response HistoryFailure(const Request& request, const absl::Status& why) {
  return absl::IsDataLoss(why) ? ControlError(500, "audit log unreadable")
                               : StoreFailure(request, why);
}

struct PreviewSubject {
  std::string_view user;
  policy::Names groups;
  std::string ring;
};

// Writes the member `subject`, and returns it.
PreviewSubject WritePreviewSubject(const PolicyCall& call, JsonWriter& json) {
  const auto& [user, groups] = call.user;
  const policy::Ring* assigned = policy::RingOf(call.policy, user, groups);
  const std::string_view own = assigned == nullptr ? std::string_view() : assigned->name;
  const std::string ring(QueryValue(call.request, "ring").value_or(own));
  json.Key("subject").BeginObject();
  json.Key("id").String(user);
  WriteTexts("groups", policy::NamedGroupsFirst(&call.policy, groups), json);
  WriteIfSet("ring", ring, json);
  json.EndObject();
  return {user, groups, ring};
}

void WritePreviewDecision(const policy::Toggle& toggle, const PreviewSubject& subject,
                          bool is_killed, JsonWriter& json) {
  const auto decision =
      policy::DecideToggle(toggle, subject.user, subject.groups, subject.ring, is_killed);
  json.BeginObject();
  json.Key("name").String(toggle.name);
  json.Key("on").Bool(decision.on);
  json.Key("rule").Int(decision.rule);
  if (decision.killed) {
    json.Key("killed").Bool(true);
  }
  json.Key("why").String(decision.why);
  WriteTexts("trace", decision.trace, json);
  json.EndObject();
}

std::optional<Response> RefusalOfPreviewRing(const PolicyCall& call) {
  if (const auto ring = QueryValue(call.request, "ring"); ring && !call.policy.FindRing(*ring)) {
    return ControlError(422, "unknown ring " + std::string(*ring));
  }
  return std::nullopt;
}

}  // namespace

Response ListToggles(bool has_kill_key, const PolicyCall& call) {
  const auto user = QueryValue(call.request, "user");
  if (auto refusal = user ? RefusalOfPreviewRing(call) : std::nullopt) {
    return *std::move(refusal);
  }
  const auto kills = call.view.Get<projections::KillList>();
  if (!kills.ok()) {
    return StoreFailure(call.request, kills.status());
  }
  Response response;
  JsonWriter json(response.body);
  json.BeginObject().Key("toggles").BeginArray();
  for (const policy::Toggle& toggle : call.policy.toggles) {
    WriteToggle(toggle, (*kills)->Find("toggle:" + toggle.name), json);
  }
  json.EndArray();
  json.Key("killEnabled").Bool(has_kill_key);
  if (user) {
    const auto subject = WritePreviewSubject(call, json.Key("preview").BeginObject());
    json.Key("decisions").BeginArray();
    for (const policy::Toggle& toggle : call.policy.toggles) {
      const bool is_killed = (*kills)->Find("toggle:" + toggle.name) != nullptr;
      WritePreviewDecision(toggle, subject, is_killed, json);
    }
    json.EndArray().EndObject();
  }
  json.EndObject();
  return response;
}

Response ShowToggle(Store& store, const PolicyCall& call) {
  const policy::Toggle* toggle = call.policy.FindToggle(call.request.PathParameter("name"));
  if (toggle == nullptr) {
    return ControlError(404, "toggle not found");
  }
  if (auto refusal = RefusalOfPreviewRing(call)) {
    return *std::move(refusal);
  }
  const auto kills = call.view.Get<projections::KillList>();
  if (!kills.ok()) {
    return StoreFailure(call.request, kills.status());
  }
  const projections::Killed* kill = (*kills)->Find("toggle:" + toggle->name);
  Response response;
  JsonWriter json(response.body);
  WriteToggle(*toggle, kill, json.BeginObject().Key("toggle"));
  json.Key("version").String(VersionOfToggle(*toggle));
  const absl::Status history =
      WriteHistory(store, toggle->name, {"toggle.kill", "toggle.unkill", "toggle.propose"},
                   call.request.deadline(), json.Key("history"));
  if (!history.ok()) {
    return HistoryFailure(call.request, history);
  }
  if (!call.user.id.empty()) {
    const auto subject = WritePreviewSubject(call, json.Key("preview").BeginObject());
    WritePreviewDecision(*toggle, subject, kill != nullptr, json.Key("decision"));
    json.EndObject();
  }
  json.EndObject();
  return response;
}

Response ShowExperimentHistory(Store& store, const PolicyCall& call) {
  const auto* experiment = call.policy.FindExperiment(call.request.PathParameter("name"));
  if (experiment == nullptr) {
    return ControlError(404, "experiment not found");
  }
  Response response;
  JsonWriter json(response.body);
  const absl::Status history = WriteHistory(
      store, experiment->name, {"experiment.kill", "experiment.unkill", "experiment.status"},
      call.request.deadline(), json);
  return history.ok() ? response : HistoryFailure(call.request, history);
}

}  // namespace api
