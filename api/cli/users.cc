// `halo users`, `halo agents revoke`, `halo agents revocations` and `halo me devices`.

#include "api/cli/people_commands.h"
#include "api/cli/report.h"
#include "api/common/json_path.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api::cli {
namespace {

void PrintRevocations(const JsonValue& result, std::ostream& out) {
  JsonArray rows;
  for (const JsonValue& revocation : ListAt(result, "revocations")) {
    JsonObject row = MapAt(revocation, "");
    const std::string kind = row.contains("jti") ? "jti" : "subject";
    row["what"] = kind + " " + TextAt(revocation, kind);
    rows.push_back(std::move(row));
  }
  PrintList(
      rows,
      {{"REVOKED", "what"}, {"BY", "by"}, {"AT", "at"}, {"UNTIL", "expires"}, {"REASON", "reason"}},
      "no active revocations", out);
}

void PrintNewRevocation(const JsonValue& revocation, std::ostream& out) {
  PrintRevocations(JsonObject{{"revocations", JsonArray(1, revocation)}}, out);
}

// The server leaves out the parts that the caller may not read.
void PrintUser(const JsonValue& user, std::ostream& out) {
  const JsonObject& parts = MapAt(user, "");
  PrintFields(user,
              {{"user", "id"},
               {"groups", "groups"},
               {"ring", "ring"},
               {"compliant", "posture.compliant"},
               {"reason", "posture.reason"},
               {"sessions ended at", "sessions.revokedAt"},
               {"sessions ended by", "sessions.revokedBy"}},
              out);
  PrintList(ListAt(user, "devices"),
            {{"DEVICE", "device.id"},
             {"HOST", "last.hostname"},
             {"LAST SEEN", "device.lastSeen"},
             {"REVOKED", "device.revoked"},
             {"EXPIRED", "expired"},
             {"PROBLEM", "posture.reason"}},
            "no devices", out << "\n");
  if (parts.contains("sessions")) {
    const std::string error = Cell(user, "sessions.error");
    PrintList(ListAt(user, "sessions.logins"),
              {{"LOGIN", "at"}, {"UNTIL", "expiresAt"}, {"FROM", "ip"}},
              error.empty() ? "no recent logins" : "logins are unknown: " + error, out << "\n");
  }
  if (parts.contains("requests")) {
    PrintRequests(parts.at("requests"), out << "\n");
  }
  if (parts.contains("revocations")) {
    PrintRevocations(user, out << "\n");
  }
}

void PrintSessionsEnd(const JsonValue& result, std::ostream& out) {
  out << "all sessions of " << Cell(result, "user") << " have ended\n";
}

}  // namespace

absl::Status MeDevices(const ServerFlags& flags, Format format, std::ostream& out) {
  return PrintResult(HavingMember("devices", CallServer(flags, "me/devices?posture=true")), format,
                     out, PrintUser);
}

absl::Status UsersShow(const NamedFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const std::string id, PathSegment(flags.name));
  return PrintResult(HavingMember("id", CallServer(flags.server, "users/" + id)), format, out,
                     PrintUser);
}

absl::Status UsersRevokeSessions(const NamedFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const std::string id, PathSegment(flags.name));
  RETURN_IF_ERROR(CallServer(flags.server, "users/" + id + "/revoke-sessions", "{}").status());
  return PrintResult(JsonObject{{"user", flags.name}, {"revoked", true}}, format, out,
                     PrintSessionsEnd);
}

absl::Status AgentsRevoke(const RevokeFlags& flags, Format format, std::ostream& out) {
  if (flags.jti.empty() == flags.subject.empty()) {
    return absl::InvalidArgumentError("exactly one of --jti and --subject is required");
  }
  if (engine::Trim(flags.reason).empty()) {
    return absl::InvalidArgumentError("--reason is required");
  }
  const char* kind = flags.jti.empty() ? "subject" : "jti";
  const JsonObject body{{kind, flags.jti.empty() ? flags.subject : flags.jti},
                        {"reason", flags.reason}};
  return PrintResult(
      HavingMember(kind, CallServer(flags.server, "revocations", CanonicalJson(body))), format, out,
      PrintNewRevocation);
}

absl::Status AgentsRevocations(const ServerFlags& flags, Format format, std::ostream& out) {
  return PrintResult(HavingMember("revocations", CallServer(flags, "revocations")), format, out,
                     PrintRevocations);
}

}  // namespace api::cli
