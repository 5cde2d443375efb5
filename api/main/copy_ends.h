// What `halo-server import` and `export` share: opening their ends, and reporting. Calls block.

#pragma once

#include "api/import/import.h"
#include "api/main/settings.h"
#include "engine/backend/sql.h"
#include "engine/postgres/postgres.h"

namespace api {

// Opens the database of a URL file that `flag` names.
absl::StatusOr<std::unique_ptr<engine::SqlTransaction>> OpenForeignDatabase(
    const Settings& settings, const char* flag, bool writes);
// Returns the kinds of the configuration file, or else the stock ones.
absl::StatusOr<projections::Registry> ConfiguredKinds(const Settings& settings);

importing::Source DataDirectorySource(const std::string& dir);
// These two refuse the store of a program that uses the library.
absl::Status CheckServerDatabase(engine::postgres::Options options);
absl::Status CheckServerDirectory(const std::string& dir);
absl::Status CheckIsDirectory(const std::string& dir);
absl::Status CheckOutside(const std::string& target, const std::string& source);

// Runs `copy` and returns its report in the format of --output. Errors start with `command`.
absl::StatusOr<std::string> ReportOfCopy(
    const Settings& settings, const std::string& command,
    const std::function<absl::StatusOr<importing::Report>(bool is_dry_run)>& copy);

}  // namespace api
