// `halo store`, `halo recover` and `halo restore-backup` share these. One thread; calls block.

#pragma once

#include "api/cli/core/command.h"
#include "api/cli/store/storage.h"
#include "engine/state/lineage.h"

namespace api::cli {

// A command with these flags asks the server unless they name a store.
struct OptionalStoreFlags {
  StorageFlags store;
  bool names_store = false;  // An empty value counts too, so that it does not mean the server.
};
void AddServerOrStoreFlags(Command& command, OptionalStoreFlags& flags, ServerFlags& server);

// Reads the last lineage record without a replay. Its ids are empty if the store has none.
absl::StatusOr<engine::Branch> ReadNewestBranch(engine::Journal& journal);

// Works as OpenStoreForWriting, but does not log the lost history of a restored data directory.
absl::StatusOr<std::unique_ptr<engine::Engine>> OpenRestoredStore(const StorageFlags& flags,
                                                                  Stores accepted);

// Watches the heartbeats for up to five seconds. If a replica runs, it fails with a message that
// ends with `consequence`.
absl::Status CheckNoReplicaRuns(engine::Engine& engine, const std::string& consequence);

// Returns the account that runs this command, for the audit.
std::string NameOfLocalUser();

engine::Deadline StoreCallDeadline();

// Returns the value of `--id` as stores have it. Fails with kInvalidArgument unless it is an id, or
// empty.
absl::StatusOr<std::string> ReadIdFlag(const std::string& text);
// Works as `halo store detach --yes --id ID`.
absl::Status DetachCopy(const StorageFlags& copy, const std::string& id);

// Adds `copy` and `reclaim`.
void AddCopyCommands(Command& store);

// Adds `confirm` and `waive`.
void AddRecoverOrders(Command& recover, ServerFlags& server);

}  // namespace api::cli
