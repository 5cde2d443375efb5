// Writes resources and reports as the rows of a HyperFleet database.

#include <absl/strings/str_format.h>

#include "api/common/json_fields.h"
#include "api/import/hyperfleet.h"
#include "api/import/hyperfleet_tables.h"
#include "api/import/live_state.h"
#include "engine/base/guard.h"
#include "engine/base/random.h"
#include "engine/base/status_macros.h"
#include "projections/resources/state.h"
#include "projections/statuses/document.h"
#include "projections/statuses/empty_text.h"
#include "projections/statuses/keys.h"
#include "schemas/streams.h"

namespace api::importing {
namespace {

using engine::FormatTimestamp;

// Inserts the rows of one table a few MiB at a time, and keeps the first failure.
class RowBatch {
 public:
  RowBatch(engine::SqlTransaction& database, HyperFleetTable table)
      : database_(database), table_(table) {}

  void Add(const std::string& row) {
    rows_.append(rows_.empty() ? "[" : ",").append(row);
    ++count_;
    if (rows_.size() > engine::kMaxTransactionBytes) {
      Flush();
    }
  }

  absl::Status Finish(Report& report) {
    Flush();
    report.copied.emplace_back(kHyperFleetTables[table_], count_);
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
  absl::Status status_;
};

// Adds a member whose value is JSON already.
std::string WithMember(const JsonObject& row, const char* name, std::string_view json) {
  return absl::StrFormat(R"({"%s":%s,%s)", name, json, CanonicalJson(row).substr(1));
}

std::string ResourceRowOf(const projections::ResourceState& state) {
  JsonObject row{{"id", state.id},
                 {"kind", state.kind},
                 {"name", state.name},
                 {"href", state.href},
                 {"tenancy", JsonObjectOf(state.tenancy)},
                 {"generation", state.generation},
                 {"created_time", FormatTimestamp(state.created_time)},
                 {"created_by", state.created_by},
                 {"updated_time", FormatTimestamp(state.updated_time)},
                 {"updated_by", state.updated_by}};
  if (state.owner) {
    row.insert({{"owner_id", state.owner->id},
                {"owner_kind", state.owner->kind},
                {"owner_href", state.owner->href}});
  }
  if (state.deletion) {
    row["deleted_time"] = FormatTimestamp(state.deletion->time);
    row["deleted_by"] = state.deletion->by;
  }
  return WithMember(row, "spec", state.spec);
}

std::string ConditionRowOf(const std::string& id, const projections::ConditionState& condition) {
  JsonObject row{{"resource_id", id},
                 {"type", condition.type},
                 {"status", projections::StatusName(condition.status)},
                 {"observed_generation", condition.observed_generation},
                 {"created_time", FormatTimestamp(condition.created_time)},
                 {"last_updated_time", FormatTimestamp(condition.last_updated_time)},
                 {"last_transition_time", FormatTimestamp(condition.last_transition_time)}};
  const auto text_or_null = [](const std::string& text) {
    return text.empty() ? JsonValue() : JsonValue(projections::ShownText(text));
  };
  row["reason"] = text_or_null(condition.reason);
  row["message"] = text_or_null(condition.message);
  return CanonicalJson(row);
}

// The members of a report's document have the names of the columns.
std::string ReportRowOf(const schemas::AdapterReport& report, const std::string& kind) {
  std::string document;
  projections::AppendReportDocument(report, document);
  const JsonObject more{
      {"id", engine::NewUuidV7(engine::SystemClock().Now(), engine::SystemRandom())},
      {"resource_type", kind},
      {"resource_id", schemas::Text(report.resource_id())},
      {"updated_time", "0001-01-01T00:00:00Z"}};
  document.back() = ',';
  return document + CanonicalJson(more).substr(1);
}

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
      for (const auto& [key, value] : resource.labels) {
        rows.Add(CanonicalJson(
            JsonObject{{"resource_id", resource.id}, {"key", key}, {"value", value}}));
      }
    }));
    RowBatch conditions(database_, kConditionRows);
    state_.ForEach<schemas::ResourceStatus>(schemas::kStatusesStream, [&](const auto& status) {
      for (const projections::ConditionState& condition : projections::StateOf(status)) {
        conditions.Add(ConditionRowOf(status.resource_id()->str(), condition));
      }
    });
    RETURN_IF_ERROR(conditions.Finish(report));
    RETURN_IF_ERROR(Fill(kReferenceRows, report, [](const auto& resource, RowBatch& rows) {
      for (const auto& [type, target, kind] : resource.references) {
        rows.Add(CanonicalJson(JsonObject{{"source_id", resource.id},
                                          {"ref_type", type},
                                          {"target_id", target},
                                          {"target_kind", kind}}));
      }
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
             EncodeResource(projections::StateOf(resource)));
    });
    state_.ForEach<schemas::ResourceStatus>(schemas::kStatusesStream, [&](const auto& status) {
      const std::string id = status.resource_id()->str();
      projections::ConditionStates conditions = projections::StateOf(status);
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
    if (spec.id != schemas::kResourcesStream && spec.id != schemas::kStatusesStream) {
      report.LeaveOut(unkeyed[spec.id] + state.newest[spec.id].size(), "records of " + spec.name);
      std::erase_if(report.digests,
                    [&spec](const auto& digest) { return digest.first == spec.name; });
    }
  }
  RETURN_IF_ERROR(GUARD("export.dry-run", !is_dry_run) ? database.Commit() : absl::OkStatus());
  return report;
}

}  // namespace api::importing
