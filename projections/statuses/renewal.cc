#include "projections/statuses/renewal.h"

#include <algorithm>
#include <cstring>
#include <string>
#include <utility>

#include "engine/base/guard.h"
#include "projections/statuses/state.h"

namespace projections {
namespace {

// `table` lies in `original`. Returns false if it lacks the field, as it does for the time 0.
bool OverwriteTime(std::string_view original, const void* table, flatbuffers::voffset_t field,
                   std::int64_t time, std::string& copy) {
  const std::uint8_t* at = static_cast<const flatbuffers::Table*>(table)->GetAddressOf(field);
  if (at != nullptr) {
    const std::int64_t stored = flatbuffers::EndianScalar(time);
    std::memcpy(copy.data() + (reinterpret_cast<const char*>(at) - original.data()), &stored,
                sizeof(stored));
  }
  return at != nullptr;
}

// Returns a renewal with the times of those drafts that change nothing else.
schemas::Renewal RenewalOfDrafts(const StatusesImage& image,
                                 const std::vector<engine::RecordDraft>& drafts) {
  schemas::Renewal renewal;
  if (const ReportEntry* report = image.Lookup<ReportTable>(drafts.front().key)) {
    const std::string& next = drafts.front().payload;
    const std::int64_t time = ReportIn(next).last_report_time();
    if (GUARD("renewal.same-report", WithReportTime(report->payload(), time).view() == next)) {
      renewal.renews_report = true;
      renewal.reports = {{report->position(), time}};
    }
  }
  if (const StatusEntry* status = drafts.size() > 1 ? image.Find(drafts.back().key) : nullptr) {
    const std::string& next = drafts.back().payload;
    std::vector<std::int64_t> times = UpdatedTimesOf(StatusIn(next));
    if (GUARD("renewal.same-conditions",
              WithUpdatedTimes(status->payload(), times).view() == next)) {
      renewal.renews_conditions = true;
      renewal.conditions = status->position();
      renewal.last_updated_times = std::move(times);
    }
  }
  return renewal;
}

// Returns the shared renewal without the records that have been replaced since.
schemas::Renewal LiveSharedRenewal(const StatusesImage& image, std::string_view id) {
  const RenewalEntry* entry = image.FindRenewal(id);
  if (entry == nullptr) {
    return {};
  }
  schemas::Renewal shared = entry->Unpack();
  const std::vector<const ReportEntry*> reports = image.Reports(id);
  std::erase_if(shared.reports, [&reports](const schemas::Renewal::Report& report) {
    return std::ranges::find(reports, report.position, &ReportEntry::position) == reports.end();
  });
  const StatusEntry* status = image.Find(id);
  if (status == nullptr || status->position() != shared.conditions) {
    shared.conditions = engine::Position::kBeforeFirst;
    shared.last_updated_times.clear();
  }
  return shared;
}

}  // namespace

std::vector<std::int64_t> UpdatedTimesOf(const schemas::ResourceStatus& status) {
  std::vector<std::int64_t> times;
  times.reserve(status.conditions()->size());
  for (const schemas::ResourceCondition* condition : *status.conditions()) {
    times.push_back(condition->last_updated_time());
  }
  return times;
}

engine::Payload WithReportTime(const engine::Payload& report, std::int64_t time) {
  std::string copy(report.view());
  return OverwriteTime(report.view(), &ReportIn(report.view()),
                       schemas::AdapterReport::VT_LAST_REPORT_TIME, time, copy)
             ? engine::Payload(copy)
             : engine::Payload();
}

engine::Payload WithUpdatedTimes(const engine::Payload& conditions,
                                 std::span<const std::int64_t> times) {
  const auto& list = *StatusIn(conditions.view()).conditions();
  std::string copy(conditions.view());
  bool fits = list.size() == times.size();
  for (flatbuffers::uoffset_t i = 0; fits && i < list.size(); ++i) {
    fits = OverwriteTime(conditions.view(), list[i],
                         schemas::ResourceCondition::VT_LAST_UPDATED_TIME, times[i], copy);
  }
  return fits ? engine::Payload(copy) : engine::Payload();
}

void RenewRepeated(const StatusesImage& image, std::vector<engine::RecordDraft>& drafts) {
  schemas::Renewal renewal = RenewalOfDrafts(image, drafts);
  const engine::RecordDraft& report = drafts.front();
  if ((!renewal.renews_report && !renewal.renews_conditions) ||
      report.key.size() >= engine::kMaxKeyBytes) {
    return;
  }
  const StatusKey key(report.key);
  schemas::Renewal shared = LiveSharedRenewal(image, key.resource_id);
  const bool was_shared = std::erase_if(shared.reports, [&report](const auto& one) {
                            return one.position == report.previous;
                          }) > 0;
  const bool is_shared = was_shared || renewal.renews_conditions ||
                         GUARD("renewal.small", shared.reports.size() < kSharedRenewalReports);
  if (GUARD_AGAINST("renewal.whole-times", is_shared)) {
    renewal.reports.insert(renewal.reports.end(), shared.reports.begin(), shared.reports.end());
    if (drafts.size() == 1) {
      renewal.conditions = shared.conditions;
      renewal.last_updated_times = std::move(shared.last_updated_times);
    }
  }
  const std::string_view adapter = is_shared ? std::string_view() : key.adapter;
  const RenewalEntry* last = image.FindRenewal(key.resource_id, adapter);
  engine::RecordDraft draft{
      .stream = StatusesImage::kStream,
      .key = RenewalKey(key.resource_id, adapter),
      .previous = last == nullptr ? engine::Position::kBeforeFirst : last->position(),
      .flags = 0,
      .payload = schemas::EncodeRenewal(schemas::PackRenewal(renewal))};
  if (renewal.renews_report && renewal.renews_conditions) {
    drafts.pop_back();
  }
  (renewal.renews_report ? drafts.front() : drafts.back()) = std::move(draft);
}

}  // namespace projections
