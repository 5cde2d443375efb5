// The commands of `halo` for sessions, self-service, requests and revocations (docs/cli.md). They
// print and fail as the storage commands do.

#pragma once

#include <string>

#include "api/cli/client.h"
#include "api/cli/commands.h"

namespace api::cli {

struct NamedFlags {
  ServerFlags server;
  std::string name;  // A user or a launcher.
};

absl::Status MeShow(const ServerFlags& flags, Format format, std::ostream& out);
absl::Status MeDevices(const ServerFlags& flags, Format format, std::ostream& out);
absl::Status CatalogList(const ServerFlags& flags, Format format, std::ostream& out);
absl::Status LauncherRun(const NamedFlags& flags, Format format, std::ostream& out);
absl::Status SessionEnd(const ServerFlags& flags, Format format, std::ostream& out);
absl::Status ConsoleLink(const ServerFlags& flags, Format format, std::ostream& out);

struct RequestFlags {
  ServerFlags server;
  std::string status;  // These two filter the list.
  std::string user;
  std::string kind;  // These three make a new request.
  std::string item;
  std::string justification;
  std::string id;  // These two are for a decision.
  std::string note;
};
absl::Status RequestsList(const RequestFlags& flags, Format format, std::ostream& out);
absl::Status RequestsCreate(const RequestFlags& flags, Format format, std::ostream& out);
absl::Status RequestsApprove(const RequestFlags& flags, Format format, std::ostream& out);
absl::Status RequestsDeny(const RequestFlags& flags, Format format, std::ostream& out);
absl::Status EffectsList(const ServerFlags& flags, Format format, std::ostream& out);
void PrintRequests(const JsonValue& requests, std::ostream& out);

absl::Status UsersShow(const NamedFlags& flags, Format format, std::ostream& out);
absl::Status UsersRevokeSessions(const NamedFlags& flags, Format format, std::ostream& out);

struct RevokeFlags {
  ServerFlags server;
  std::string jti;
  std::string subject;
  std::string reason;
};
absl::Status AgentsRevoke(const RevokeFlags& flags, Format format, std::ostream& out);
absl::Status AgentsRevocations(const ServerFlags& flags, Format format, std::ostream& out);

}  // namespace api::cli
