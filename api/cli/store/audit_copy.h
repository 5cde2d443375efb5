// Reads an exported copy of the audit log: what any sink delivers, or `halo journal export`.

#pragma once

#include <functional>

#include "api/control/audit/export/entry.h"

namespace api::cli {

using EntryVisitor = std::function<absl::Status(const ExportedEntry&)>;

// Gives each entry of the file to `visit`, repeats included, after checking its own hash. It reads
// gzip, and skips syslog headers and the lines of other programs. Blocks. Errors name the file and
// the line.
absl::Status ReadAuditCopy(const std::string& path, const EntryVisitor& visit);

}  // namespace api::cli
