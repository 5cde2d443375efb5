// Reads the data directory or the database of Halos' own server (docs/operate/import.md). Blocks.

#pragma once

#include "api/import/import.h"
#include "engine/backend/sql.h"

namespace api::importing {

// An audit entry that Halo wrote covers records of its journal, which Halos' files do not have. A
// store with such an entry would not verify, so only a reader that builds no store accepts it.
enum class Covers { kRefuse, kAccept };

// Fails if the directory holds data that cannot be imported, and names the files.
absl::StatusOr<Source> OpenHalosDirectory(const std::string& dir, Covers covers = Covers::kRefuse);

// Fails if the directory has none of Halos' files. A server of Halos creates some at its start.
absl::Status CheckHasHalosFiles(const std::string& dir);

// Fails if a directory of our own also holds files of Halos, which its import would leave behind.
absl::Status CheckNoHalosFiles(const std::string& dir);

// Fails if the database is not one of Halos, or holds data that cannot be imported. It must outlive
// the source.
absl::StatusOr<Source> OpenHalosDatabase(engine::SqlTransaction& database);

}  // namespace api::importing
