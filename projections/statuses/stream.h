// The stream `statuses`: the conditions of each resource, and each adapter's report about it.

#pragma once

#include <algorithm>
#include <string>

#include "engine/base/guard.h"
#include "projections/statuses/indexes.h"
#include "projections/statuses/keys.h"

namespace projections {

const char* FaultOfConditions(const auto& state) {
  const bool lacks_status = std::ranges::any_of(*state.conditions(), [](const auto* condition) {
    return condition->status() == schemas::ConditionStatus::kInvalid;
  });
  return GUARD("statuses.condition", !lacks_status) ? nullptr : "a condition has no status";
}

struct StatusTable : TableSpec<schemas::ResourceStatus, StatusEntry> {
  using Orders = std::tuple<ByStatusId, ByCondition>;
  static std::string_view KeyOf(const State& status) { return schemas::Text(status.resource_id()); }
  static const char* FaultOf(const State& status) { return FaultOfConditions(status); }
};

struct ReportTable : TableSpec<schemas::AdapterReport, ReportEntry> {
  using Orders = std::tuple<ByReport>;
  static std::string KeyOf(const State& report) {
    return ReportKey(schemas::Text(report.resource_id()), schemas::Text(report.adapter()));
  }
  static const char* FaultOf(const State& report) {
    return GUARD("statuses.generation", report.observed_generation() > 0)
               ? FaultOfConditions(report)
               : "its generation is not positive";
  }
};

struct StatusStream : KeyedStreamSpec<schemas::StatusTombstone, StatusTable, ReportTable> {
  static constexpr std::string_view kNoun = "status";
  using Shared = SharedNames;  // The types of conditions.
  static std::string KeyOf(const Tombstone& tombstone) {
    const std::string_view id = schemas::Text(tombstone.resource_id());
    return tombstone.adapter() == nullptr ? std::string(id)
                                          : ReportKey(id, schemas::Text(tombstone.adapter()));
  }
};

}  // namespace projections
