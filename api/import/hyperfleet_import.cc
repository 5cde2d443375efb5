// Turns the rows of a HyperFleet database into records.

#include <limits>

#include <absl/strings/str_format.h>

#include "api/common/json_fields.h"
#include "api/import/foreign_tables.h"
#include "api/import/hyperfleet.h"
#include "api/import/hyperfleet_tables.h"
#include "api/import/journal_builder.h"
#include "api/resources/settling.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/resources/document.h"
#include "projections/resources/state.h"
#include "projections/statuses/empty_text.h"
#include "projections/statuses/keys.h"
#include "schemas/streams.h"

namespace api::importing {
namespace {

constexpr std::size_t kMaxNamedFaults = 20;

// jsonb prints 1e30 with all its digits. With an exponent, such a number parses as a double.
std::string WithLongIntegersAsDoubles(std::string_view json) {
  std::string text;
  for (std::size_t at = 0; at < json.size();) {
    std::size_t end = at + 1;
    if (json[at] == '"') {
      while (json[end] != '"') {
        end += json[end] == '\\' ? 2 : 1;
      }
      ++end;
    } else if (json[at] == '-' || std::isdigit(static_cast<unsigned char>(json[at])) != 0) {
      end = std::min(json.find_first_not_of("0123456789.", end), json.size());
    }
    const std::string_view token = json.substr(at, end - at);
    text += token;
    if (token.size() > 18 && token.front() != '"' && !ParseJson(token).ok()) {
      text += "e0";
    }
    at = end;
  }
  return text;
}

engine::Timestamp TimeInRow(const JsonFields& row, const char* column) {
  const auto time = engine::ParseTimestamp(row.Text(column));
  if (!time) {
    row.Fail(absl::StrFormat("%s is not a time from the year 1 to 9999", column));
  }
  return time.value_or(engine::Timestamp());
}

std::int32_t GenerationInRow(const JsonFields& row, const char* column, std::int64_t least) {
  const std::int64_t number = row.Integer(column);
  // A generation must have room to rise.
  if (number < least || GUARD_AGAINST("import.generation-limit",
                                      number > std::numeric_limits<std::int32_t>::max() / 2)) {
    row.Fail(absl::StrFormat("%s is %d", column, number));
  }
  return static_cast<std::int32_t>(number);
}

schemas::ConditionStatus StatusInRow(const JsonFields& condition) {
  const schemas::ConditionStatus status = projections::FindStatus(condition.Text("status"));
  if (status == schemas::ConditionStatus::kInvalid) {
    condition.Fail("a condition's status is not True, False or Unknown");
  }
  return status;
}

std::string TextInCondition(const JsonFields& condition, const char* name) {
  return condition.Has(name) ? std::string(projections::GivenText(condition.Text(name))) : "";
}

void RefuseOrphanRow(const JsonFields& row) {
  if (!row.Text("owner_id").empty() && !row.Bool("owner_exists")) {
    row.Fail(absl::StrFormat("its owner, the %s %s, does not exist", row.Text("owner_kind"),
                             row.Text("owner_id")));
  }
  if (const std::string target = row.Text("lost_target"); !target.empty()) {
    row.Fail("it refers to " + target + ", which does not exist");
  }
}

projections::ResourceState ResourceInRow(const JsonFields& row) {
  projections::ResourceState state{.id = row.RequiredText("id"),
                                   .kind = row.RequiredText("kind"),
                                   .name = row.Text("name"),
                                   .href = row.Text("href"),
                                   .owner = {},
                                   .spec = {},
                                   .labels = row.TextMap("labels"),
                                   .tenancy = row.TextMap("tenancy"),
                                   .references = {},
                                   .generation = GenerationInRow(row, "generation", 1),
                                   .created_time = TimeInRow(row, "created_time"),
                                   .created_by = row.Text("created_by"),
                                   .updated_time = TimeInRow(row, "updated_time"),
                                   .updated_by = row.Text("updated_by"),
                                   .deletion = {}};
  if (state.id.find('/') != std::string::npos) {
    row.Fail("the id has a slash");
  }
  if (!row.Text("owner_id").empty()) {
    state.owner = {row.Text("owner_id"), row.Text("owner_kind"), row.Text("owner_href")};
  }
  if (row.Has("deleted_time")) {
    state.deletion = {TimeInRow(row, "deleted_time"), row.Text("deleted_by")};
  }
  for (const JsonFields& reference : row.Objects("references")) {
    state.references.push_back({reference.RequiredText("ref_type"), reference.Text("target_id"),
                                reference.Text("target_kind")});
  }
  std::ranges::sort(state.references);
  return state;
}

projections::ConditionStates ConditionsInRow(const JsonFields& row) {
  projections::ConditionStates conditions;
  for (const JsonFields& one : row.Objects("conditions")) {
    conditions.push_back({one.Text("type"), StatusInRow(one), TextInCondition(one, "reason"),
                          TextInCondition(one, "message"),
                          GenerationInRow(one, "observed_generation", 0),
                          TimeInRow(one, "created_time"), TimeInRow(one, "last_updated_time"),
                          TimeInRow(one, "last_transition_time")});
  }
  return conditions;
}

// HyperFleet does not show a condition without a valid status. `hidden` counts those.
projections::ReportState ReportInRow(const JsonFields& row, std::uint64_t& hidden) {
  projections::ReportState state{
      .resource_id = row.Text("resource_id"),
      .adapter = row.RequiredText("adapter"),
      .observed_generation = GenerationInRow(row, "observed_generation", 1),
      .metadata = row.Has("metadata") ? CanonicalJson(row.Value("metadata")) : "",
      .created_time = TimeInRow(row, "created_time"),
      .last_report_time = TimeInRow(row, "last_report_time")};
  for (const JsonFields& one : row.Objects("conditions")) {
    constexpr char kTime[] = "last_transition_time";
    const schemas::ConditionStatus status = projections::FindStatus(one.Text("status"));
    if (status == schemas::ConditionStatus::kInvalid) {
      ++hidden;
      continue;
    }
    state.conditions.push_back({one.Text("type"), status, TextInCondition(one, "reason"),
                                TextInCondition(one, "message"),
                                one.Has(kTime) ? TimeInRow(one, kTime) : state.last_report_time});
  }
  return state;
}

class HyperFleetReader {
 public:
  HyperFleetReader(const projections::Registry& registry, Orphans orphans, engine::LoadSink& sink,
                   engine::Timestamp now)
      : registry_(registry), orphans_(orphans), sink_(sink), journal_(sink, now) {}

  absl::Status Read(engine::SqlTransaction& database, Report& report) {
    ASSIGN_OR_RETURN(const TableCounts stored, CountHyperFleetRows(database));
    RETURN_IF_ERROR(
        ForEachResourceRow(database, std::bind_front(&HyperFleetReader::TakeResource, this)));
    RETURN_IF_ERROR(
        ForEachReportRow(database, std::bind_front(&HyperFleetReader::TakeReport, this)));
    if (!GUARD("import.all-rows", faults_ == 0)) {
      return absl::FailedPreconditionError(absl::StrFormat(
          "%d rows cannot be imported; correct or delete them%s", faults_, named_faults_));
    }
    RETURN_IF_ERROR(journal_.Flush());
    RETURN_IF_ERROR(MarkAsSettled());
    report.shows_digests = true;
    for (std::size_t i = 0; i < stored.size(); ++i) {
      report.copied.emplace_back(kHyperFleetTables[i], read_[i]);
      report.LeaveOut(stored[i] - read_[i],
                      absl::StrFormat("rows of %s without a resource", kHyperFleetTables[i]));
    }
    report.LeaveOut(hidden_conditions_,
                    "conditions of reports without a valid status, which HyperFleet hides too");
    return AddNotes(database, report);
  }

 private:
  // Returns an object in canonical JSON. Go writes an absent map as null.
  std::string ObjectInColumn(const JsonFields& row, const char* column, const std::string& text) {
    JsonParse parsed = ParseJson(text.empty() || text == "null" ? "{}" : text, JsonNumbers::kExact);
    if (!parsed.ok()) {
      const std::string doubles = WithLongIntegersAsDoubles(text);
      rounded_ += ParseJson(doubles, JsonNumbers::kExact).ok() ? 0 : 1;
      parsed = ParseJson(doubles);
    }
    if (!parsed.ok() || !parsed.value->is_object()) {
      row.Fail(absl::StrFormat("%s: %s", column,
                               parsed.ok() ? "it is not an object" : parsed.error.message));
      return "{}";
    }
    return CanonicalJson(*parsed.value);
  }

  absl::Status Add(const JsonFields& row, const char* noun, engine::RecordDraft draft) {
    if (draft.payload.size() > engine::kMaxRecordBytes || draft.key.size() > engine::kMaxKeyBytes) {
      row.Fail("it has more than 1 MiB, or its key more than 512 bytes");
    }
    if (row.fault().empty()) {
      return journal_.Add(std::move(draft));
    }
    if (++faults_ <= kMaxNamedFaults) {
      absl::StrAppendFormat(&named_faults_, "; %s %s: %s", noun, draft.key, row.fault());
    }
    return absl::OkStatus();
  }

  absl::Status TakeResource(const ResourceRow& stored) {
    const JsonFields row(stored.row);
    projections::ResourceState state = ResourceInRow(row);
    if (!GUARD("import.no-orphans", orphans_ == Orphans::kAccept)) {
      RefuseOrphanRow(row);
    }
    state.spec = ObjectInColumn(row, "spec", stored.spec);
    const projections::EntityDescriptor* kind = registry_.FindKind(state.kind);
    if (state.href.empty() && kind != nullptr) {
      state.href =
          projections::ResourceHref(state.owner ? state.owner->href : "", kind->plural, state.id);
    }
    projections::ConditionStates conditions = ConditionsInRow(row);
    SortConditions(kind, conditions);
    ++kinds_[state.kind];
    ++read_[kResourceRows];
    read_[kLabelRows] += state.labels.size();
    read_[kReferenceRows] += state.references.size();
    read_[kConditionRows] += conditions.size();
    RETURN_IF_ERROR(Add(
        row, "resource",
        {.stream = schemas::kResourcesStream, .key = state.id, .payload = EncodeResource(state)}));
    return conditions.empty() || !row.fault().empty()
               ? absl::OkStatus()
               : Add(row, "conditions of",
                     {.stream = schemas::kStatusesStream,
                      .key = state.id,
                      .payload = EncodeStatus(state.id, conditions)});
  }

  absl::Status TakeReport(const ReportRow& stored) {
    const JsonFields row(stored.row);
    projections::ReportState state = ReportInRow(row, hidden_conditions_);
    state.data = ObjectInColumn(row, "data", stored.data);
    ++read_[kReportRows];
    return Add(row, "report",
               {.stream = schemas::kStatusesStream,
                .key = projections::ReportKey(state.resource_id, state.adapter),
                .payload = EncodeReport(state)});
  }

  // Otherwise the first server would write all conditions again in its own words.
  absl::Status MarkAsSettled() {
    std::vector<engine::SideRow> rows;
    rows.reserve(kinds_.size());
    for (const auto& [kind, count] : kinds_) {
      rows.push_back({SettledKey(kind), kSettledByImport, std::int64_t{0}, std::monostate()});
    }
    return GUARD("import.keeps-conditions", rows.empty())
               ? absl::OkStatus()
               : sink_.AddRows(engine::KeyValueTable(), rows);
  }

  absl::Status AddNotes(engine::SqlTransaction& database, Report& report) const {
    ASSIGN_OR_RETURN(const auto others, CountOtherTables(database));
    for (const auto& [table, rows] : others) {
      const std::string what = "rows of " + table + ", a table that HyperFleet does not read";
      if (rows < 0) {
        report.notes.push_back("the table " + table +
                               " is not copied, and this role cannot count it");
      } else {
        report.LeaveOut(static_cast<std::uint64_t>(rows), what);
      }
    }
    for (const auto& [kind, count] : kinds_) {
      if (registry_.FindKind(kind) == nullptr) {
        report.notes.push_back(absl::StrFormat(
            "%d resources have the kind %s; the server's --config must define it", count, kind));
      }
    }
    if (rounded_ > 0) {
      report.notes.push_back(absl::StrFormat(
          "%d rows have numbers that were rounded to doubles, as HyperFleet serves them",
          rounded_));
    }
    return absl::OkStatus();
  }

  const projections::Registry& registry_;
  const Orphans orphans_;
  engine::LoadSink& sink_;
  JournalBuilder journal_;
  TableCounts read_ = {};
  std::map<std::string, std::uint64_t> kinds_;
  std::uint64_t rounded_ = 0;
  std::uint64_t hidden_conditions_ = 0;
  std::size_t faults_ = 0;
  std::string named_faults_;
};

}  // namespace

void SortConditions(const projections::EntityDescriptor* kind,
                    projections::ConditionStates& conditions) {
  std::vector<std::string> first = {"Reconciled", "LastKnownReconciled"};
  if (kind != nullptr) {
    std::ranges::transform(kind->required_adapters, std::back_inserter(first),
                           projections::AdapterConditionType);
  }
  std::ranges::sort(conditions, {}, [&first](const projections::ConditionState& condition) {
    return std::tuple(std::ranges::find(first, condition.type),
                      !condition.type.ends_with("Successful"), std::string_view(condition.type));
  });
}

Source HyperFleetSource(engine::SqlTransaction& database, const projections::Registry& registry,
                        Orphans orphans) {
  return [&, orphans](engine::LoadSink& sink, engine::Timestamp now, Report& report) {
    report.is_new_store = true;
    return HyperFleetReader(registry, orphans, sink, now).Read(database, report);
  };
}

}  // namespace api::importing
