// Reads a whole data directory, and loads a new one. Calls block on the disk.

#pragma once

#include "engine/backend/load.h"

namespace engine::sqlite::inline libhalo {

class Connection;
class Directory;

// Says whether the directory has files of a store, in the current or an earlier format.
bool HoldsStore(const std::string& dir);

// Returns the directory's streams. Like DumpStore, it leaves every file as it is.
absl::StatusOr<Catalogue> ReadStoppedCatalogue(const std::string& dir);

// Gives `sink` all that the directory holds, and changes nothing. Fails with kFailedPrecondition if
// a server has it open, or if it has data in a table or stream that this release does not know.
absl::Status DumpStore(const std::string& dir, const Catalogue& known, LoadSink& sink);
// Does the same for a caller that keeps the writers out for longer.
absl::Status DumpStore(const Directory& directory, const Catalogue& known, LoadSink& sink);
absl::Status DumpJournal(Connection& connection, LoadSink& sink);

// Fails with TargetNotEmptyError unless `dir` is missing or empty. The remains of an interrupted
// load do not count.
absl::Status CheckLoadable(const std::string& dir);

// A missing directory is filled as `dir`.importing and gets its name at the commit. An existing one
// may be a mount point, so only its database file is renamed.
absl::StatusOr<std::unique_ptr<Loader>> BeginLoad(const Catalogue& catalogue,
                                                  const std::string& dir);

}  // namespace engine::sqlite::inline libhalo
