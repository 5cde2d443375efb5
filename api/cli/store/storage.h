// How the storage commands name and open a store: `--data-dir DIR` or `--database-url-file F`.
//
// Most only read. A data directory is read up to its last commit, without its lock, so a
// server may be writing to it meanwhile.

#pragma once

#include <memory>
#include <string>

#include <absl/status/statusor.h>

#include "api/cli/core/flags.h"
#include "engine/backend/engine.h"
#include "engine/postgres/options.h"
#include "engine/state/view.h"

namespace api::cli {

// Whether a command also works on the store of a program that uses the library. With kAny it even
// works on the part of a store that a reading role sees.
// kProgramOnly is for the commands of engine/store/operator_store.h.
enum class Stores { kServerOnly, kAnyWhole, kAny, kProgramOnly };

absl::StatusOr<engine::postgres::Options> DatabaseOptionsOf(const StorageFlags& flags);
// Returns the streams to open a store with. A server's store may lack the newer ones.
absl::StatusOr<engine::Catalogue> StreamsToOpen(engine::Catalogue stored, Stores accepted);

// Opens a program's store with the streams that it has, and adds none. On Postgres the role needs
// no right to write, and the catalogue has only the streams that it may read.
//
// Fails with kInvalidArgument unless exactly one is named, with kFailedPrecondition for a program's
// store that is not `accepted`, with kPermissionDenied for a part that is not, and else as the
// backend's Open does.
absl::StatusOr<std::unique_ptr<engine::Engine>> OpenStore(const StorageFlags& flags,
                                                          Stores accepted = Stores::kServerOnly);

// Returns false also if the store cannot be read.
bool IsProgramStore(const StorageFlags& flags);

// The same for commands that write: takes a data directory's lock, so no server may have it.
absl::StatusOr<std::unique_ptr<engine::Engine>> OpenStoreForWriting(
    const StorageFlags& flags, Stores accepted = Stores::kServerOnly);

// `path` is a data directory or a file that holds a database URL.
absl::StatusOr<std::unique_ptr<engine::Engine>> OpenStoreAt(const std::string& path,
                                                            bool insecure_tls = false,
                                                            Stores accepted = Stores::kServerOnly);

// Replays a data directory, and returns its state without the audit.
absl::StatusOr<engine::ViewPtr> ViewOfDataDirectory(const std::string& dir);

// Changes whenever the store may have more than before: what a reader that follows looks at before
// it reads everything again. Always the same for a database, which is asked instead.
std::string WrittenMark(const StorageFlags& flags);

// Rows that are read at once.
inline constexpr int kRowsAtOnce = 1000;

}  // namespace api::cli
