#include "api/import/halos_lines.h"

#include <set>

#include "api/common/json_fields.h"
#include "api/common/stored_json.h"
#include "api/control/governance/advance.h"
#include "api/control/service_tokens/token.h"
#include "api/identity/base64.h"
#include "api/identity/user_id.h"
#include "api/import/halos_files.h"
#include "api/import/live_state.h"
#include "api/policy/rollouts/state.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/audit_redaction.h"
#include "projections/devices/reports.h"
#include "projections/people/credentials.h"
#include "projections/people/sessions.h"
#include "schemas/directory_generated.h"
#include "schemas/document_generated.h"
#include "schemas/killswitch_generated.h"
#include "schemas/request_generated.h"
#include "schemas/service_token.h"
#include "schemas/session_generated.h"
#include "schemas/streams.h"

namespace api::importing {
namespace {

using schemas::Text;

// Go's zero time means never. Use this only where an import reads never as zero again.
std::string TimeText(std::int64_t micros) {
  return micros == 0 ? rollouts::kNever : engine::FormatTimestamp({micros});
}

JsonArray TextsOf(const flatbuffers::Vector<flatbuffers::Offset<flatbuffers::String>>& texts) {
  JsonArray list;
  for (const flatbuffers::String* text : texts) {
    list.emplace_back(Text(text));
  }
  return list;
}

JsonObject ReportLine(const schemas::HostReport& report) {
  JsonObject harnesses;
  for (const schemas::HarnessVersions* one : *report.harnesses()) {
    harnesses[Text(one->name())] =
        JsonObject{{"want", Text(one->want())}, {"installed", Text(one->installed())}};
  }
  const std::string_view host = Text(report.host());
  const std::string_view prefix = projections::kDeviceHostPrefix;
  return {{"time", Text(report.time()).empty() ? rollouts::kNever : Text(report.time())},
          {"hostname", Text(report.hostname())},
          {"user", Text(report.user())},
          {"device", host.starts_with(prefix) ? host.substr(prefix.size()) : ""},
          {"ring", Text(report.ring())},
          {"digest", Text(report.digest())},
          {"harnesses", harnesses},
          {"drift", TextsOf(*report.drift())},
          {"lastError", Text(report.last_error())},
          {"errorCode", Text(report.error_code())},
          {"experiment", Text(report.experiment())},
          {"variant", Text(report.variant())},
          {"killed", report.killed()},
          {"lastSeen", TimeText(report.received_at())}};
}

JsonObject RequestLine(const schemas::AccessRequest& request) {
  JsonObject line{{"id", Text(request.id())},
                  {"user", Text(request.user())},
                  {"kind", Text(request.kind())},
                  {"item", Text(request.item())},
                  {"justification", Text(request.justification())},
                  {"ring", Text(request.ring())},
                  {"status", Text(request.status())},
                  {"createdAt", TimeText(request.created_at())},
                  {"decidedBy", Text(request.decided_by())},
                  {"prURL", Text(request.pr_url())},
                  {"note", Text(request.note())}};
  const JsonValue review = ParseStoredJson(Text(request.review()));
  for (const auto& member : MapAt(review, "")) {
    line[member.key()] = member.value();
  }
  if (request.decided_at() != 0) {
    line["decidedAt"] = TimeText(request.decided_at());
  }
  return line;
}

JsonObject RevocationLine(const schemas::CredentialRevocation& revocation) {
  const std::string_view key = Text(revocation.key());
  const bool is_jti = key.starts_with(projections::kRevokedJti);
  const std::string_view prefix = is_jti ? projections::kRevokedJti : projections::kRevokedSubject;
  const std::string target(key.substr(prefix.size()));
  const JsonObject note{{"by", Text(revocation.by())},
                        {"reason", Text(revocation.reason())},
                        {"at", TimeText(revocation.at())}};
  // Halos has whole seconds. Rounding down could bring a revoked credential back.
  constexpr std::int64_t kSecond = 1'000'000;
  return {{"Kind", is_jti ? "jti" : "subject"},
          {"Key", is_jti ? target : CanonicalUser(target)},
          {"Epoch", (revocation.epoch() + kSecond - 1) / kSecond},
          {"Expires", engine::FormatTimestamp({revocation.expires_at()})},
          {"Record", EncodeBase64(CanonicalJson(note))}};
}

JsonObject ServiceTokenLine(const ServiceToken& token) {
  return {{"ID", token.id},
          {"Hash", EncodeBase64(engine::FromHex(token.hash).value_or(""))},
          {"Expires", engine::FormatTimestamp(token.expires_at)},
          {"Revoked", GUARD_AGAINST("export.token-revoked", token.is_revoked)},
          {"Record", EncodeBase64(CanonicalJson(token.Record()))}};
}

JsonObject ScimResourceOf(const auto& resource, const char* name) {
  return {{"id", Text(resource.id())},
          {"externalId", Text(resource.external_id())},
          {name, Text(resource.name())},
          {"created", TimeText(resource.created_at())},
          {"lastModified", resource.created_at() == 0
                               ? TimeText(resource.modified_at())
                               : engine::FormatTimestamp({resource.modified_at()})}};
}

JsonObject ScimUserOf(const schemas::DirectoryUser& user) {
  JsonObject fields = ScimResourceOf(user, "userName");
  fields["active"] = user.active();
  fields["displayName"] = Text(user.display_name());
  fields["name"] = JsonObject{{"formatted", Text(user.formatted_name())},
                              {"givenName", Text(user.given_name())},
                              {"familyName", Text(user.family_name())}};
  JsonArray& emails = fields["emails"].emplace_array();
  for (const schemas::DirectoryEmail* email : *user.emails()) {
    emails.push_back(JsonObject{{"value", Text(email->value())},
                                {"type", Text(email->type())},
                                {"primary", email->primary()}});
  }
  return fields;
}

struct HalosRenderer {
  void Line(const std::string& file, const JsonObject& line) const {
    write(file, CanonicalJson(line));
  }

  void WriteHeldKill() {
    if (!held_kill.empty()) {
      Line("killswitch.jsonl", std::exchange(held_kill, {}));
    }
  }

  void TakeUnkeyed(const engine::Record& record) {
    if (record.stream == schemas::kAuditStream) {
      write("audit.jsonl", projections::AuditLine(record.payload.view()));
    } else if (const auto kill = schemas::DecodeAs<schemas::Kill>(record.payload); kill.ok()) {
      WriteHeldKill();
      held_kill =
          JsonObject{{"experiment", Text((*kill)->name())},
                     {"killed", (*kill)->state() == schemas::KillState::kKilled},
                     {"by", Text((*kill)->by())},
                     {"reason", Text((*kill)->reason())},
                     {"at", engine::FormatTimestamp({(*kill)->at().value_or(record.at.micros)})}};
    }
  }

  void Fleet() {
    std::map<std::string_view, std::int64_t> seen;
    state.ForEach<schemas::Sighting>(schemas::kSightingsStream, [&seen](const auto& sighting) {
      seen[Text(sighting.device())] = sighting.at();
    });
    state.ForEach<schemas::Device>(schemas::kDevicesStream, [&](const auto& device) {
      const bool is_revoked =
          state.newest[schemas::kDevicesStream].contains("revoked/" + device.id()->str());
      const std::string last_seen = TimeText(seen[Text(device.id())]);
      Line("devices.jsonl", {{"id", Text(device.id())},
                             {"hash", Text(device.token_hash())},
                             {"userID", Text(device.user())},
                             {"groups", TextsOf(*device.groups())},
                             {"createdAt", TimeText(device.created_at())},
                             {"lastSeen", last_seen},
                             {"lastAuth", last_seen},
                             {"expiresAt", engine::FormatTimestamp({device.expires_at()})},
                             {"revoked", GUARD_AGAINST("export.revoked", is_revoked)}});
    });
    std::map<std::string_view, const schemas::HostReport*> newest;
    state.ForEach<schemas::HostReport>(schemas::kReportsStream, [&newest](const auto& report) {
      const schemas::HostReport*& known = newest[Text(report.host())];
      known = known == nullptr || known->number() < report.number() ? &report : known;
    });
    for (const auto& [host, report] : newest) {
      Line("reports.jsonl", ReportLine(*report));
    }
  }

  void People() {
    state.ForEach<schemas::AccessRequest>(schemas::kRequestsStream, [this](const auto& request) {
      Line("requests.jsonl", RequestLine(request));
    });
    state.ForEach<schemas::SessionRevocation>(
        schemas::kSessionRevocationsStream, [this](const auto& one) {
          // Halos cannot look up an erased user's hash. The report counts the erasures' documents.
          if (!Text(one.user()).starts_with(projections::kErasedPrefix)) {
            Line("session-revocations.jsonl", {{"user", Text(one.user())}, {"at", one.epoch()}});
          }
        });
    state.ForEach<schemas::CredentialRevocation>(
        schemas::kCredentialsStream,
        [this](const auto& one) { Line("credential-revocations.jsonl", RevocationLine(one)); });
  }

  void Directory() {
    state.ForEach<schemas::DirectoryUser>(schemas::kDirectoryStream, [this](const auto& user) {
      Line("scim.jsonl", {{"user", ScimUserOf(user)}});
    });
    std::map<std::string_view, std::set<std::string>> members;
    state.ForEach<schemas::GroupMembers>(schemas::kDirectoryStream, [&members](const auto& shard) {
      for (const flatbuffers::String* user : *shard.users()) {
        members[Text(shard.group())].insert(user->str());
      }
    });
    state.ForEach<schemas::DirectoryGroup>(schemas::kDirectoryStream, [&](const auto& group) {
      JsonObject fields = ScimResourceOf(group, "displayName");
      const std::set<std::string>& users = members[Text(group.id())];
      fields["members"] = JsonArray(users.begin(), users.end());
      Line("scim.jsonl", {{"group", fields}});
    });
  }

  void Documents(Report& report) {
    std::map<std::string, std::uint64_t> others;
    const auto take = [&](const schemas::Document& document) {
      const std::string kind = document.kind()->str();
      const std::string name = document.name()->str();
      const std::string body(document.body()->begin(), document.body()->end());
      if (kind == "action") {
        write("controller-state.jsonl", body);
      } else if (kind == "audit-cursor" && name.find('/') == std::string::npos) {
        write("audit-forward/" + name + ".json", CanonicalJson(ParseStoredJson(body)));
      } else if (kind == rollouts::kStateKind && name.find('/') == std::string::npos) {
        write("rollouts/" + name + ".json", body);
      } else if (kind == governance::kFreezeKind) {
        // An import leaves a record of this line, which must not make a second one.
        if (TextAt(held_kill, "experiment") != kHalosFreezeKey) {
          WriteHeldKill();
        }
        held_kill = MapAt(ParseStoredJson(body), "");
        held_kill["experiment"] = kHalosFreezeKey;
        held_kill["killed"] = true;
      } else if (kind == governance::kRolloutApprovalsKind) {
        const JsonValue holder = ParseStoredJson(body);
        for (const JsonValue& approval : ListAt(holder, "approvals")) {
          write("approvals.jsonl", CanonicalJson(approval));
        }
      } else if (kind == schemas::kServiceTokenKind) {
        Line(kHalosServiceTokensFile, ServiceTokenLine(ServiceToken::Decode(name, body)));
      } else {
        ++others[kind];
      }
    };
    state.ForEach<schemas::Document>(schemas::kControllerStateStream, take);
    state.ForEach<schemas::Document>(schemas::kDocumentsStream, take);
    WriteHeldKill();
    for (const auto& [kind, count] : others) {
      report.LeaveOut(count, "documents of the kind " + kind);
    }
  }

  void Budgets() const {
    JsonValue ledger = JsonObject{{"version", 1}};
    const auto inner = [](JsonValue& outer, const std::string& name) -> JsonValue& {
      return (outer.is_object() ? outer.get_object() : outer.emplace_object())[name];
    };
    for (const engine::SideRow& row : state.budget_buckets) {
      JsonValue& budget = inner(inner(ledger, "counters"), std::get<std::string>(row[0]));
      inner(inner(budget, std::get<std::string>(row[1])),
            std::to_string(std::get<std::int64_t>(row[2]) / 1'000'000)) =
          JsonObject{{"usd", static_cast<double>(std::get<std::int64_t>(row[4])) / 1e9},
                     {"tokens", std::get<std::int64_t>(row[5])}};
    }
    if (!state.budget_buckets.empty()) {
      Line("budgets.json", ledger.get_object());
    }
  }

  const LineSink& write;
  LiveState state = {};
  JsonObject held_kill = {};  // The last line of the kills waits for the incident freeze.
};

}  // namespace

absl::StatusOr<Report> RenderHalosFiles(const Source& store, const LineSink& write) {
  HalosRenderer renderer{write};
  renderer.state.take_unkeyed = std::bind_front(&HalosRenderer::TakeUnkeyed, &renderer);
  ASSIGN_OR_RETURN(Report report, renderer.state.Read(store));
  renderer.Fleet();
  renderer.People();
  renderer.Directory();
  renderer.Documents(report);
  renderer.Budgets();
  const std::pair<engine::StreamId, const char*> homeless[] = {
      {schemas::kResourcesStream, "resources, which --to-hyperfleet-url-file exports"},
      {schemas::kKindsStream, "kinds of resources"},
      {schemas::kEnrollmentsStream, "enrollment tokens"},
      {schemas::kEffectsStream, "records of pull requests that people asked for"},
      {schemas::kAuditDebtsStream, "owed audit entries; let a server write them first"}};
  for (const auto& [stream, what] : homeless) {
    report.LeaveOut(renderer.state.newest[stream].size(), what);
  }
  return report;
}

}  // namespace api::importing
