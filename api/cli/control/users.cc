// `halo users`.

#include "api/cli/control/users_erase.h"
#include "api/cli/core/nouns.h"
#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/common/json_path.h"
#include "engine/base/status_macros.h"

namespace api::cli {
namespace {

struct UserIdFlags {
  ServerFlags server;
  std::string id;
};

void PrintSessionsEnd(const JsonValue& result, std::ostream& out) {
  out << "all sessions of " << Cell(result, "user") << " have ended\n";
}

absl::Status UsersShow(const UserIdFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const std::string id, PathSegment(flags.id));
  return PrintResult(HavingMember("id", CallServer(flags.server, "users/" + id)), format, out,
                     PrintUser);
}

absl::Status UsersRevokeSessions(const UserIdFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const std::string id, PathSegment(flags.id));
  RETURN_IF_ERROR(CallServer(flags.server, "users/" + id + "/revoke-sessions", "{}").status());
  // A session can outlive the record of its login, so the question comes after the revocation.
  const JsonValue user = CallServer(flags.server, "users/" + id).value_or(nullptr);
  if (ValueAt(user, "sessions.known") == false) {
    return absl::NotFoundError("Halo knows no user " + Printable(flags.id) +
                               "; check the spelling of the id");
  }
  return PrintResult(JsonObject{{"user", flags.id}, {"revoked", true}}, format, out,
                     PrintSessionsEnd);
}

}  // namespace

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

void AddUserCommands(Command& halo) {
  Command& users = halo.AddCommand("users", "show a user, end their sessions or erase them",
                                   "halo users show alice@example.com");
  Command& show = users.AddCommand("show", "show devices, logins, requests and revocations",
                                   "halo users show alice@example.com");
  show.Add("ID", &BindRemote(show, UsersShow).id, "the user", {.required = true});
  Command& revoke = users.AddCommand("revoke-sessions", "log a user out everywhere",
                                     "halo users revoke-sessions alice@example.com");
  revoke.Add("ID", &BindRemote(revoke, UsersRevokeSessions).id, "the user", {.required = true});
  AddUserErasure(users);
}

}  // namespace api::cli
