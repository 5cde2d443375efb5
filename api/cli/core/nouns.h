// Each noun of `halo` has a file that declares its commands and runs them (docs/reference/cli.md).
// They print and fail as the storage commands do. api/main/halo.cc lists the nouns in the order of
// the help.

#pragma once

#include "api/cli/core/command.h"

namespace api::cli {

void AddAgentCommands(Command& halo);
void AddAuditCommands(Command& halo);
void AddBackupCommand(Command& halo);
void AddBudgetCommands(Command& halo);
void AddDeviceCommands(Command& halo);
void AddExperimentCommands(Command& halo);
void AddFreezeCommands(Command& halo);
void AddIndexCommands(Command& halo);
void AddInitCommand(Command& halo);
void AddJobCommands(Command& halo);
void AddJournalCommands(Command& halo);
void AddKillCommands(Command& halo);
void AddLoginCommands(Command& halo);
void AddPolicyCommands(Command& halo);
void AddRecoverCommands(Command& halo);
void AddReleaseCommands(Command& halo);
void AddReplayCommand(Command& halo);
void AddRequestCommands(Command& halo);
void AddRestoreBackupCommand(Command& halo);
void AddRolloutCommands(Command& halo);
void AddScimCommands(Command& halo);
void AddSelfServiceCommands(Command& halo);
void AddServiceTokenCommands(Command& halo);
void AddStoreCommands(Command& halo);
void AddToggleCommands(Command& halo);
void AddUserCommands(Command& halo);

// One file lends these to another.
void AddAuditProofs(Command& audit);
void AddPolicyReference(Command& policy);
void AddRecoverSave(Command& recover, ServerFlags& server);
void AddToggleKill(Command& toggle);
void PrintRequests(const JsonValue& requests, std::ostream& out);
void PrintRevocations(const JsonValue& result, std::ostream& out);
void PrintUser(const JsonValue& user, std::ostream& out);
absl::Status ShowOwnGrants(const ServerFlags& server, Format format, std::ostream& out);

}  // namespace api::cli
