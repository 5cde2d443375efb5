#include "tests/simulation/report_times.h"

#include "projections/statuses/renewal.h"

namespace simulation {

bool ReportTimes::Take(const engine::Record& row) {
  if (row.stream != schemas::kStatusesStream) {
    return true;
  }
  times_.erase(row.previous);
  const schemas::RecordView record = schemas::Decode(row.payload).value();
  if (const auto* report = record.As<schemas::AdapterReport>()) {
    times_[row.position] = {report->last_report_time()};
  } else if (const auto* status = record.As<schemas::ResourceStatus>()) {
    times_[row.position] = projections::UpdatedTimesOf(*status);
  } else if (const auto renewal = schemas::DecodeRenewal(row.payload); renewal.ok()) {
    const std::size_t live = times_.size();
    if (renewal->renews_report) {
      times_[renewal->reports.front().position] = {renewal->reports.front().last_report_time};
    }
    if (renewal->renews_conditions) {
      times_[renewal->conditions] = renewal->last_updated_times;
    }
    return times_.size() == live;
  }
  return true;
}

bool ReportTimes::AreShownBy(const engine::View& view) const {
  const auto& image =
      static_cast<const projections::StatusesImage&>(*view.Find(schemas::kStatusesStream)->image);
  decltype(times_) shown;
  for (const projections::ReportEntry* report : image.AllReports()) {
    shown[report->position()] = {report->table().last_report_time()};
  }
  for (const projections::StatusEntry* status : image.AllConditions()) {
    shown[status->position()] = projections::UpdatedTimesOf(status->table());
  }
  return shown == times_;
}

}  // namespace simulation
