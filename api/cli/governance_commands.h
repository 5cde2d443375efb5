// The commands of `halo` for budgets, the directory and agents (docs/cli.md). They print and fail
// as the storage commands do.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/cli/control_commands.h"

namespace api::cli {

struct BudgetFlags {
  ServerFlags server;
  std::string budget;
  std::string key;
};
absl::Status BudgetsShow(const BudgetFlags& flags, Format format, std::ostream& out);

struct ScimFlags {
  ServerFlags server;
  std::string search;
  std::string group;
  std::string active;  // It is `true`, `false` or empty.
};
absl::Status ScimShow(const ScimFlags& flags, Format format, std::ostream& out);
absl::Status ScimUsersList(const ScimFlags& flags, Format format, std::ostream& out);
absl::Status ScimGroupsList(const ScimFlags& flags, Format format, std::ostream& out);
// Needs no server.
absl::Status ScimTokenCreate(const ScimFlags& flags, Format format, std::ostream& out);

absl::Status AgentsList(const PolicyFlags& flags, Format format, std::ostream& out);

struct DelegateFlags {
  ServerFlags server;
  std::optional<std::string> credential_file;
  std::string actor;
  std::string harness;
  std::string session;
  std::vector<std::string> models;
  std::string expires_in;
};
absl::Status AgentsDelegate(const DelegateFlags& flags, Format format, std::ostream& out);

struct EgressFlags {
  ServerFlags server;
  std::optional<std::string> credential_file;
  std::string agent;
  std::string url;
  std::string skill;
};
// Prints the decision, and fails if the call is not allowed.
absl::Status AgentsEgress(const EgressFlags& flags, Format format, std::ostream& out);

}  // namespace api::cli
