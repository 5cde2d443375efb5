// Opens the store of a program that uses the library, for the commands that act on that program.

#pragma once

#include <memory>

#include "api/cli/core/command.h"
#include "engine/store/operator_store.h"

namespace api::cli {

// Both block, and fail as OpenStore does. They create no store, and add no stream to one.
absl::StatusOr<std::unique_ptr<engine::Engine>> OpenProgramStore(const StorageFlags& flags);
// On a data directory it fails while the program runs, and says so.
absl::StatusOr<std::shared_ptr<engine::Engine>> OpenProgramStoreForWriting(
    const StorageFlags& flags);

// Adds a subcommand that fills the flags of its parent, so that the store can be named before or
// after its word. The flags have the member `store`.
template <class Flags>
Command& AddProgramCommand(Command& parent, Flags& flags, CommandFunction<Flags> function,
                           std::string word, std::string summary, std::string usage) {
  Command& command = parent.AddCommand(std::move(word), std::move(summary), std::move(usage));
  AddStorageFlags(command, command.Bind(function, flags).store);
  return command;
}

}  // namespace api::cli
