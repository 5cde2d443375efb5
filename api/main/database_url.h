// Which database, and how to reach it.

#pragma once

#include <absl/status/statusor.h>

#include "api/main/settings.h"
#include "engine/postgres/postgres.h"

namespace api {

// Whether a database is configured: by --database-url-file, or by database.host, .name and so on.
// Fails with kFailedPrecondition when both are.
absl::StatusOr<bool> HasDatabase(const Settings& settings);

// The options read the files of the URL or of its parts again before each connect.
// REQUIRES: HasDatabase. Fails as ReadServeConfig does.
absl::StatusOr<engine::postgres::Options> ReadDatabase(const Settings& settings);
// The same, past a pooler where --direct-database-url-file says how.
absl::StatusOr<engine::postgres::Options> ReadDirectDatabase(const Settings& settings);
// Returns the hosts and the database, and the role and options that choose the schema.
std::string AddressOfDatabase(const engine::postgres::Options& options);
// The options of the database of --mirror-url-file. REQUIRES: that flag is given.
absl::StatusOr<engine::postgres::Options> ReadMirrorDatabase(const Settings& settings);

}  // namespace api
