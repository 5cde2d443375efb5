// GET /api/v1/summary: the counts of the overview and the menu.

#include "api/console/handlers.h"
#include "api/console/replicas.h"
#include "api/control/devices/report_error.h"
#include "api/control/governance/freeze.h"
#include "api/control/service_tokens/expiry.h"
#include "engine/base/guard.h"
#include "projections/kill_list.h"
#include "projections/people/requests.h"
#include "projections/recovery.h"

namespace api {
namespace {

void WriteFleetCounts(const ConsoleCall& call, JsonWriter& json) {
  std::map<std::string_view, int> states;
  for (const schemas::Device* device : call.fleet.devices->All()) {
    ++states[call.fleet.StateOf(*device, call.now)];
  }
  json.Key("devices").BeginObject();
  for (const char* state : {"active", "unreported", "expired", "revoked"}) {
    json.Key(state).Int(states[state]);
  }
  const std::vector<const schemas::HostReport*> hosts = call.fleet.Hosts(call.now);
  int drifting = 0;
  int silent = 0;
  int errors = 0;
  for (const schemas::HostReport* host : hosts) {
    drifting += host->drift()->size() > 0 ? 1 : 0;
    silent += IsSilent(*host, call.now) ? 1 : 0;
    errors += ReportsError(*host) ? 1 : 0;
  }
  json.EndObject().Key("hosts").BeginObject().Key("total").Uint(hosts.size());
  json.Key("drift").Int(drifting).Key("silent").Int(silent).Key("errors").Int(errors).EndObject();
  const auto max_age = call.fleet_parts.settings.posture_max_age;
  json.Key("postureMaxAgeSeconds").Int(std::chrono::ceil<std::chrono::seconds>(max_age).count());
}

void WriteKillCount(const projections::KillList& kills, JsonWriter& json) {
  engine::Timestamp last;
  for (const projections::KilledPtr& kill : kills.killed()) {
    last = std::max(last, kill->at);
  }
  json.BeginObject().Key("total").Uint(kills.killed().size());
  WriteIfSet("lastAt", last.micros == 0 ? "" : engine::FormatTimestamp(last), json);
  json.EndObject();
}

void WriteRequestCount(const projections::Requests& requests, JsonWriter& json) {
  int pending = 0;
  std::int64_t oldest = INT64_MAX;
  using ById = projections::ByRecordKey<projections::AccessRequestTable::Entry>;
  for (const auto& row : requests.tree<ById>()) {
    if (schemas::Text(row.entry->table().status()) == "pending") {
      ++pending;
      oldest = std::min(oldest, row.entry->table().created_at());
    }
  }
  json.BeginObject().Key("pending").Int(pending);
  WriteIfSet("oldestAt", pending == 0 ? "" : engine::FormatTimestamp({oldest}), json);
  json.EndObject();
}

// The next occurrence of each window is included, so that an open page can show it when it begins.
void WriteFreezesOfSummary(const ConsoleCall& call, JsonWriter& json) {
  json.Key("freezes").BeginArray();
  if (const governance::Incident incident = governance::IncidentIn(call.view)) {
    json.BeginObject().Key("name").String(incident->name);
    json.Key("reason").String(incident->reason).EndObject();
  }
  const auto section = policy::Governance::Of(call.policy);
  for (const policy::FreezeWindow& window : section.windows) {
    if (const auto span = window.CurrentOrNext(call.now)) {
      json.BeginObject().Key("name").String(window.name).Key("reason").String(window.reason);
      WriteIfSet("from", span->from > call.now ? engine::FormatTimestamp(span->from) : "", json);
      WriteIfSet("until", span->until ? engine::FormatTimestamp(*span->until) : "", json);
      if (const policy::NameSet& rings = window.scope.rings; window.scope.units.empty()) {
        json.Key("rings").Value(JsonArray(rings.begin(), rings.end()));
      }
      json.EndObject();
    }
  }
  json.EndArray();
}

// The member is missing if the store has never lost history.
void WriteLossesOfSummary(const ConsoleCall& call, JsonWriter& json) {
  const auto recovery = engine::ImageIn<projections::Recovery>(call.view);
  if (const auto losses = recovery.ok() ? (*recovery)->Losses() : std::vector<projections::Loss>();
      !losses.empty()) {
    json.Key("lostHistory").BeginObject().Key("open").Bool((*recovery)->IsOpen());
    json.Key("writes").Uint((*recovery)->writes().size());
    json.Key("denials").String(losses.back().denials);
    json.Key("at").String(engine::FormatTimestamp(losses.back().recorded_at)).EndObject();
  }
}

// The rest of the summary is still of use if the tokens cannot be read.
void WriteExpiringTokens(const ConsoleCall& call, JsonWriter& json) {
  auto tokens = ServiceTokensIn(call.view);
  if (!tokens.ok()) {
    return;
  }
  json.Key("expiringTokens").BeginArray();
  for (const ServiceToken& token : ExpiringServiceTokens(*std::move(tokens), call.now)) {
    json.BeginObject().Key("id").String(token.id).Key("name").String(token.name);
    json.Key("expiresAt").String(engine::FormatTimestamp(token.expires_at)).EndObject();
  }
  json.EndArray();
}

}  // namespace

absl::Status WriteConsoleSummary(const ConsoleCall& call, JsonWriter& json) {
  WriteFleetCounts(call, json);
  ASSIGN_OR_RETURN(const auto* kills, engine::ImageIn<projections::KillList>(call.view));
  WriteKillCount(*kills, json.Key("kills"));
  json.Key("runningExperiments")
      .Int(std::ranges::count_if(call.policy.experiments, [kills](const policy::Experiment& one) {
        return one.status == "running" && kills->Find(one.name) == nullptr;
      }));
  if (call.admitted.caller.May(Access::kApprove)) {
    ASSIGN_OR_RETURN(const auto* requests, engine::ImageIn<projections::Requests>(call.view));
    WriteRequestCount(*requests, json.Key("requests"));
  }
  if (GUARD("summary.tokens-admin", call.admitted.caller.May(Access::kAdmin))) {
    WriteExpiringTokens(call, json);
  }
  WriteFreezesOfSummary(call, json);
  WriteLossesOfSummary(call, json);
  json.Key("replicas").Uint(call.host.store.heartbeat().counters().speaking);
  WriteUnreadyReplicas(call.host.store, call.admitted.caller.May(Access::kAdmin),
                       json.Key("unreadyReplicas"));
  WriteLatency(call.host.store.runtime().commit_times(), json.Key("commits"));
  return absl::OkStatus();
}

}  // namespace api
