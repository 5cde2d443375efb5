// The stream `statuses`: the conditions of each resource, each adapter's report about it, and the
// renewals of both.

#pragma once

#include <algorithm>
#include <string>

#include <absl/container/flat_hash_set.h>

#include "engine/base/guard.h"
#include "projections/keyed/table.h"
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

// A renewal does not repeat its key.
struct RenewalTable : TableSpec<schemas::StatusRenewal, RenewalEntry> {
  using Orders = std::tuple<ByRenewal>;
  static bool IsKey(std::string_view key);
  static const char* FaultOf(const State& renewal);
  static void Save(const Entry& entry, std::string& part);
};

// Gives reports and conditions the times of the renewals that name their positions. It runs once
// for each image, so a replay pays for the last renewal of a resource and not for all.
class RenewalJoin {
 public:
  using Tables =
      std::tuple<KeyedTable<StatusTable>, KeyedTable<ReportTable>, KeyedTable<RenewalTable>>;

  void Note(const engine::Record& record);
  void Run(Tables& tables, SharedNames& types);

 private:
  absl::flat_hash_set<std::string> changed_;  // Ids of resources.
};

struct StatusStream
    : KeyedStreamSpec<schemas::StatusTombstone, StatusTable, ReportTable, RenewalTable> {
  static constexpr std::string_view kNoun = "status";
  using Shared = SharedNames;  // The types of conditions.
  using Join = RenewalJoin;
  static std::string KeyOf(const Tombstone& tombstone);
  static absl::StatusOr<engine::Record> Restore(std::string_view part);
};

}  // namespace projections
