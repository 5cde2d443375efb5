#include "projections/statuses/image.h"

namespace projections {

const ReportEntry* StatusesImage::FindReport(std::string_view resource_id,
                                             std::string_view adapter) const {
  const OwnedReport* found = tree<ByReport>().Find(ReportProbe(resource_id, adapter));
  return found == nullptr ? nullptr : found->entry.get();
}

std::vector<const ReportEntry*> StatusesImage::Reports(std::string_view resource_id) const {
  const IdProbe probe(resource_id);
  std::vector<const ReportEntry*> reports;
  const auto behind = tree<ByReport>().UpperBound(probe);
  for (auto at = tree<ByReport>().LowerBound(probe); at != behind; ++at) {
    reports.push_back(at->entry.get());
  }
  return reports;
}

std::vector<const StatusEntry*> StatusesImage::AllConditions() const {
  std::vector<const StatusEntry*> all;
  all.reserve(size());
  for (const auto& owned : tree<ByStatusId>()) {
    all.push_back(owned.entry.get());
  }
  return all;
}

std::vector<const ReportEntry*> StatusesImage::AllReports() const {
  std::vector<const ReportEntry*> all;
  all.reserve(reports());
  for (const OwnedReport& owned : tree<ByReport>()) {
    all.push_back(owned.entry.get());
  }
  return all;
}

ConditionRange StatusesImage::WithCondition(std::string_view type,
                                            schemas::ConditionStatus status) const {
  const ConditionProbe probe{type, status};
  return {tree<ByCondition>().LowerBound(probe), tree<ByCondition>().UpperBound(probe)};
}

ConditionRange StatusesImage::WithCondition(std::string_view type, schemas::ConditionStatus status,
                                            engine::Timestamp before) const {
  const ConditionProbe probe{type, status};
  return {tree<ByCondition>().LowerBound(probe),
          tree<ByCondition>().LowerBound(ConditionTimeProbe{probe, before.micros})};
}

}  // namespace projections
