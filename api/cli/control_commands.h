// The commands of `halo` that work on a policy directory or a running server (docs/cli.md). They
// print and fail as the storage commands do.

#pragma once

#include <string>
#include <vector>

#include "api/cli/client.h"
#include "api/cli/commands.h"

namespace api::cli {

struct PolicyFlags {
  std::string directory = ".";
};
// Prints every issue, and fails if one is an error.
absl::Status PolicyCheck(const PolicyFlags& flags, Format format, std::ostream& out);
// Prints the snapshot. Fails for a policy that a server would refuse.
absl::Status PolicyCompile(const PolicyFlags& flags, Format format, std::ostream& out);

struct WhoamiFlags {
  std::string directory = ".";
  std::string user;
  std::vector<std::string> groups;
};
absl::Status Whoami(const WhoamiFlags& flags, Format format, std::ostream& out);

struct KillFlags {
  ServerFlags server;
  std::string name;
  std::string kind;  // `experiment`, `toggle` or `rollout`. Empty: the server is asked.
  std::string reason;
  bool unkill = false;
};
absl::Status Kill(const KillFlags& flags, Format format, std::ostream& out);
absl::Status Kills(const ServerFlags& flags, Format format, std::ostream& out);

struct DeviceFlags {
  ServerFlags server;
  std::string id;
};
absl::Status DevicesList(const DeviceFlags& flags, Format format, std::ostream& out);
absl::Status DevicesShow(const DeviceFlags& flags, Format format, std::ostream& out);
absl::Status DevicesRevoke(const DeviceFlags& flags, Format format, std::ostream& out);

}  // namespace api::cli
