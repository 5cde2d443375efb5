// The file of --verdicts-file is a JSON array of up to 16 MiB with one report for each experiment.
// A missing or empty file has no rows. Thread-safe; both functions block on the disk.

#pragma once

#include <map>

#include "api/policy/evidence/report.h"
#include "engine/base/deadline.h"

namespace api::evidence {

using ReportsByName = std::map<std::string, Report>;

// Leaves out rows that are not reports, and logs the first. An empty path has no rows.
absl::StatusOr<ReportsByName> ReadVerdicts(const std::string& path);

// Replaces or appends the rows of `reports` in one atomic write, and keeps all other rows. Writers
// take turns on the lock file `<path>.lock` until the deadline. A failure changes nothing.
absl::Status UpsertVerdicts(
    const std::string& path, const std::vector<Report>& reports,
    engine::Deadline deadline = engine::Deadline::After(std::chrono::seconds(10)));

}  // namespace api::evidence
