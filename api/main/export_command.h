// `halo-server export` chooses a source and a target from the settings.

#pragma once

#include "api/main/settings.h"

namespace api {

inline constexpr char kExportUsage[] =
    "usage: halo-server export (--database-url-file FILE | --data-dir DIR) "
    "(--to-data-dir NEW [--format jsonl] | --to-hyperfleet-url-file FILE) [--dry-run]";

// Returns the report to print. Only wrong use fails with kInvalidArgument. Blocks.
absl::StatusOr<std::string> RunExport(const Settings& settings);

}  // namespace api
