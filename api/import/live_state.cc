#include "api/import/live_state.h"

#include "api/import/checker.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/all.h"
#include "projections/devices/reports.h"
#include "projections/statuses/image.h"

namespace api::importing {
namespace {

// Other formats know no renewals. The fold has put their times into the records that they renew.
void TakeRenewedStatuses(engine::Projection& fold, std::map<std::string, engine::Payload>& newest) {
  const auto image = std::static_pointer_cast<const projections::StatusesImage>(fold.Publish());
  newest.clear();
  for (const projections::StatusEntry* status : image->AllConditions()) {
    newest.emplace(status->resource_id(), status->payload());
  }
  for (const projections::ReportEntry* report : image->AllReports()) {
    newest.emplace(projections::ReportTable::KeyOf(report->table()), report->payload());
  }
}

void TakeRenewedReports(engine::Projection& fold, std::map<std::string, engine::Payload>& newest) {
  const auto image = std::static_pointer_cast<const projections::Reports>(fold.Publish());
  for (const schemas::HostReport* report : image->Newest()) {
    const std::string_view host = schemas::Text(report->host());
    newest[projections::ReportKey(host, report->number())] = image->Find(host)->payload();
  }
}

}  // namespace

absl::StatusOr<Report> LiveState::Read(const Source& store) {
  Report report;
  Checker checker(projections::MainProjections(), this);
  RETURN_IF_ERROR(store(checker, engine::SystemClock().Now(), report));
  RETURN_IF_ERROR(checker.Finish());
  if (GUARD_AGAINST("export.renewals", newest.contains(schemas::kStatusesStream))) {
    TakeRenewedStatuses(*checker.stream(schemas::kStatusesStream).projection,
                        newest[schemas::kStatusesStream]);
  }
  if (GUARD_AGAINST("export.host-renewals", newest.contains(schemas::kReportsStream))) {
    TakeRenewedReports(*checker.stream(schemas::kReportsStream).projection,
                       newest[schemas::kReportsStream]);
  }
  report.audit_head = checker.audit().head;
  report.digests = checker.StateDigests();
  return report;
}

absl::Status LiveState::SetFloor(engine::StreamId /*stream*/, const engine::Floor& /*floor*/) {
  return absl::OkStatus();
}

absl::Status LiveState::AddRecords(std::span<const engine::Record> records) {
  for (const engine::Record& record : records) {
    if (record.key.empty()) {
      take_unkeyed(record);
    } else if ((record.flags & engine::RecordFlag::kTombstone) == 0) {
      newest[record.stream][record.key] = record.payload;
    } else {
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
