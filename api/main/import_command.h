// `halo-server import` chooses a source and a target from the settings.

#pragma once

#include "api/main/settings.h"

namespace api {

inline constexpr char kImportUsage[] =
    "usage: halo-server import (--from-data-dir DIR | --from-halos-url-file FILE | "
    "--from-hyperfleet-url-file FILE) (--database-url-file FILE [--auto-migrate] | --data-dir NEW) "
    "[--dry-run]";

// Returns the report to print. Only wrong use fails with kInvalidArgument. Blocks.
absl::StatusOr<std::string> RunImport(const Settings& settings);

}  // namespace api
