// Keeps a server from serving a new, empty store or an abandoned one in the place of its own
// (docs/internals/store-id.md). Calls block on the disk.

#pragma once

#include <string>

#include "api/main/settings.h"

namespace api {

// A server that signs for its store or expects one cannot tell a first start from a lost volume,
// so it makes no store.
bool MayMakeStore(const Settings& settings);

// Fails with kFailedPrecondition if an import has moved the directory's store, or if there is no
// store and none may be made.
absl::Status CheckDataDirectory(const std::string& dir, bool may_make_store);

// Does for a data directory what `migrate` does for a database, and returns the report.
absl::StatusOr<std::string> MigrateDataDirectory(const std::string& dir, bool is_new_store);

}  // namespace api
