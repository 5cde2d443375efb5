// Keeps a server from starting empty beside the data of the system that it replaces. Blocks.

#pragma once

#include "api/main/settings.h"
#include "engine/backend/engine.h"
#include "engine/postgres/postgres.h"

namespace api {

// Fails if `dir` does not exist yet and its parent holds the kills or devices of Halos' server.
absl::Status CheckNoHalosDataBeside(const std::string& dir);

// Follows --hyperfleet-tables if the journal is empty and its database has HyperFleet's resources.
absl::Status HandleHyperFleetTables(const Settings& settings,
                                    const engine::postgres::Options& database,
                                    engine::Journal& journal);

}  // namespace api
