// What `halo store`, `halo recover save` and `halo restore-backup` share. One thread; calls block.

#pragma once

#include "api/cli/command.h"
#include "engine/lineage.h"

namespace api::cli {

// A command with these flags asks the server unless they name a store.
struct OptionalStoreFlags {
  StorageFlags store;
  bool names_store = false;  // An empty value counts too, so that it does not mean the server.
};
void AddServerOrStoreFlags(Command& command, OptionalStoreFlags& flags, ServerFlags& server);

// Reads the last lineage record without a replay. Its ids are empty if the store has none.
absl::StatusOr<engine::Branch> ReadNewestBranch(engine::Journal& journal);

}  // namespace api::cli
