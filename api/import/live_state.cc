#include "api/import/live_state.h"

#include "api/import/checker.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/all.h"

namespace api::importing {

absl::StatusOr<Report> LiveState::Read(const Source& store) {
  Report report;
  Checker checker(projections::MainProjections(), this);
  RETURN_IF_ERROR(store(checker, engine::SystemClock().Now(), report));
  RETURN_IF_ERROR(checker.Finish());
  report.audit_head = checker.audit().head;
  report.digests = checker.StateDigests();
  return report;
}

absl::Status LiveState::SetFloor(engine::StreamId /*stream*/, const engine::Floor& /*floor*/) {
  return absl::OkStatus();
}

absl::Status LiveState::AddRecords(const std::vector<engine::Record>& records) {
  for (const engine::Record& record : records) {
    if (record.key.empty()) {
      take_unkeyed(record);
    } else if ((record.flags & engine::RecordFlag::kTombstone) == 0) {
      newest[record.stream][record.key] = record.payload;
    } else if (!GUARD("export.tombstones", false)) {
      newest[record.stream].erase(record.key);
    }
  }
  return absl::OkStatus();
}

absl::Status LiveState::AddRows(const engine::SideTable& table,
                                std::span<const engine::SideRow> rows) {
  if (&table == &engine::BudgetBucketsTable()) {
    budget_buckets.insert(budget_buckets.end(), rows.begin(), rows.end());
  }
  return absl::OkStatus();
}

}  // namespace api::importing
