// Writes resources and reports as the rows of a HyperFleet database.

#include <absl/strings/str_format.h>

#include "api/import/hyperfleet.h"
#include "api/import/hyperfleet_rows.h"
#include "api/import/hyperfleet_tables.h"
#include "api/import/live_state.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/resources/state.h"
#include "projections/statuses/empty_text.h"
#include "projections/statuses/keys.h"
#include "schemas/streams.h"

namespace api::importing {
namespace {

std::string WithoutNul(std::string text) {
  for (std::size_t at = text.find('\0'); at != std::string::npos; at = text.find('\0', at)) {
    text.replace(at, 1, "\xEF\xBF\xBD");
  }
  return text;
}

// These return what the tables must hold. Bodies cannot have U+0000, but the configuration and the
// name of an imported credential can.
projections::ResourceState ExportedState(const schemas::Resource& resource) {
  projections::ResourceState state = projections::StateOf(resource);
  state.created_by = WithoutNul(state.created_by);
  state.updated_by = WithoutNul(state.updated_by);
  if (state.deletion) {
    state.deletion->by = WithoutNul(state.deletion->by);
  }
  for (const auto& [key, value] : std::exchange(state.tenancy, {})) {
    state.tenancy[WithoutNul(key)] = value;
  }
  return state;
}

projections::ConditionStates ExportedState(const schemas::ResourceStatus& status) {
  projections::ConditionStates conditions = projections::StateOf(status);
  for (projections::ConditionState& condition : conditions) {
    for (std::string* text : {&condition.reason, &condition.message}) {
      if (*text != projections::kEmptyText) {
        *text = WithoutNul(*text);
      }
    }
  }
  return conditions;
}

// Inserts the rows of one table a few MiB at a time, and keeps the first failure.
class RowBatch {
 public:
  RowBatch(engine::SqlTransaction& database, HyperFleetTable table)
      : database_(database), table_(table) {}

  void Add(const std::string& row) {
    const std::string storable = WithoutNulEscapes(row);
    rows_.append(rows_.empty() ? "[" : ",").append(storable);
    changed_ += storable == row ? 0 : 1;
    ++count_;
    if (rows_.size() > engine::kMaxTransactionBytes) {
      Flush();
    }
  }

  void AddAll(const std::vector<std::string>& rows) {
    for (const std::string& row : rows) {
      Add(row);
    }
  }

  absl::Status Finish(Report& report) {
    Flush();
    report.copied.emplace_back(kHyperFleetTables[table_], count_);
    if (changed_ > 0) {
      report.notes.push_back(
          absl::StrFormat("%d rows of %s have U+FFFD for U+0000, which Postgres cannot store",
                          changed_, kHyperFleetTables[table_]));
    }
    return At(kHyperFleetTables[table_], status_);
  }

 private:
  void Flush() {
    if (status_.ok() && !rows_.empty()) {
      status_ = InsertHyperFleetRows(database_, table_, rows_ + "]");
    }
    rows_.clear();
  }

  engine::SqlTransaction& database_;
  const HyperFleetTable table_;
  std::string rows_;
  std::uint64_t count_ = 0;
  std::uint64_t changed_ = 0;
  absl::Status status_;
};

class HyperFleetWriter {
 public:
  HyperFleetWriter(LiveState& state, engine::SqlTransaction& database)
      : state_(state), database_(database) {}

  absl::Status Write(Report& report) {
    RETURN_IF_ERROR(Fill(kResourceRows, report, [this](const auto& resource, RowBatch& rows) {
      kinds_[resource.id] = resource.kind;
      rows.Add(ResourceRowOf(resource));
    }));
    RETURN_IF_ERROR(Fill(kLabelRows, report, [](const auto& resource, RowBatch& rows) {
      rows.AddAll(LabelRowsOf(resource));
    }));
    RowBatch conditions(database_, kConditionRows);
    state_.ForEach<schemas::ResourceStatus>(schemas::kStatusesStream, [&](const auto& status) {
      conditions.AddAll(ConditionRowsOf(status));
    });
    RETURN_IF_ERROR(conditions.Finish(report));
    RETURN_IF_ERROR(Fill(kReferenceRows, report, [](const auto& resource, RowBatch& rows) {
      rows.AddAll(ReferenceRowsOf(resource));
    }));
    RowBatch reports(database_, kReportRows);
    state_.ForEach<schemas::AdapterReport>(schemas::kStatusesStream, [&](const auto& one) {
      reports.Add(ReportRowOf(one, kinds_[one.resource_id()->str()]));
    });
    return reports.Finish(report);
  }

  // Compares the records that an import of the tables would make with those of the store.
  absl::Status Verify(const projections::Registry& registry) {
    LiveState copy;
    RETURN_IF_ERROR(copy.Read(HyperFleetSource(database_, registry, Orphans::kAccept)).status());
    std::string differing;
    const auto expect = [&](engine::StreamId stream, const std::string& key,
                            std::string_view bytes) {
      const auto found = copy.newest[stream].extract(key);
      differing = !found.empty() && found.mapped().view() == bytes ? differing : key;
    };
    state_.ForEach<schemas::Resource>(schemas::kResourcesStream, [&](const auto& resource) {
      expect(schemas::kResourcesStream, resource.id()->str(),
             EncodeResource(ExportedState(resource)));
    });
    state_.ForEach<schemas::ResourceStatus>(schemas::kStatusesStream, [&](const auto& status) {
      const std::string id = status.resource_id()->str();
      projections::ConditionStates conditions = ExportedState(status);
      SortConditions(registry.FindKind(kinds_[id]), conditions);
      if (!conditions.empty()) {
        expect(schemas::kStatusesStream, id, EncodeStatus(id, conditions));
      }
    });
    state_.ForEach<schemas::AdapterReport>(schemas::kStatusesStream, [&](const auto& stored) {
      const projections::ReportState one = projections::StateOf(stored);
      expect(schemas::kStatusesStream, projections::ReportKey(one.resource_id, one.adapter),
             EncodeReport(one));
    });
    for (const auto& [stream, rest] : copy.newest) {
      differing = rest.empty() ? differing : rest.begin()->first;
    }
    return GUARD("export.same-rows", differing.empty())
               ? absl::OkStatus()
               : absl::DataLossError("the rows of " + differing + " differ from its records");
  }

 private:
  absl::Status Fill(HyperFleetTable table, Report& report,
                    const std::function<void(const projections::ResourceState&, RowBatch&)>& add) {
    RowBatch rows(database_, table);
    state_.ForEach<schemas::Resource>(schemas::kResourcesStream, [&](const auto& resource) {
      add(projections::StateOf(resource), rows);
    });
    return rows.Finish(report);
  }

  LiveState& state_;
  engine::SqlTransaction& database_;
  std::map<std::string, std::string> kinds_;
};

}  // namespace

absl::StatusOr<Report> ExportToHyperFleet(const Source& store, engine::SqlTransaction& database,
                                          const projections::Registry& registry, bool is_dry_run) {
  RETURN_IF_ERROR(LockHyperFleetTables(database));
  ASSIGN_OR_RETURN(const TableCounts before, CountHyperFleetRows(database));
  if (!GUARD("export.empty-tables", before == TableCounts())) {
    return engine::TargetNotEmptyError("its tables of resources or reports have rows");
  }
  LiveState state;
  std::map<engine::StreamId, std::uint64_t> unkeyed;
  state.take_unkeyed = [&unkeyed](const engine::Record& record) { ++unkeyed[record.stream]; };
  ASSIGN_OR_RETURN(Report report, state.Read(store));
  HyperFleetWriter writer(state, database);
  RETURN_IF_ERROR(writer.Write(report));
  RETURN_IF_ERROR(At("verify", writer.Verify(registry)));
  report.shows_digests = true;
  for (const engine::StreamSpec& spec : schemas::Streams()) {
    if (spec.id != schemas::kResourcesStream && spec.id != schemas::kStatusesStream &&
        spec.id != schemas::kLineageStream) {
      report.LeaveOut(unkeyed[spec.id] + state.newest[spec.id].size(), "records of " + spec.name);
      std::erase_if(report.digests,
                    [&spec](const auto& digest) { return digest.first == spec.name; });
    }
  }
  RETURN_IF_ERROR(GUARD("export.dry-run", !is_dry_run) ? database.Commit() : absl::OkStatus());
  return report;
}

}  // namespace api::importing
