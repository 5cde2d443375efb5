// Writes a host's repeated reports as renewals, and reads them back as whole reports.

#pragma once

#include <functional>
#include <vector>

#include "projections/devices/reports.h"

namespace projections {

// Drafts a renewal if the report repeats the host's last one, and else the whole report. Tombstones
// follow for the reports that the history no longer needs.
std::vector<engine::RecordDraft> DraftReportOrRenewal(const Reports& reports,
                                                      const NewReport& report,
                                                      engine::Timestamp received_at,
                                                      engine::Footprint& footprint);

// It fails with kOutOfRange if compaction has removed the row.
using ReportRowReader = std::function<absl::StatusOr<engine::Record>(engine::Position)>;

// Gives the host's last kReportsKept reports to `take`, the newest first. It leaves out those that
// have been replaced and compacted since the view was taken.
absl::Status ReadHostHistory(const HostEntry& host, const ReportRowReader& read,
                             const std::function<void(const schemas::HostReport&)>& take);

}  // namespace projections
