#include "api/import/hyperfleet_rows.h"

#include <absl/strings/str_format.h>

#include "api/common/json_fields.h"
#include "engine/base/random.h"
#include "engine/base/sha256.h"
#include "projections/statuses/document.h"
#include "projections/statuses/empty_text.h"
#include "projections/statuses/keys.h"
#include "projections/statuses/state.h"

namespace api::importing {
namespace {

using engine::FormatTimestamp;

// Adds a member whose value is JSON already.
std::string WithMember(const JsonObject& row, const char* name, std::string_view json) {
  return absl::StrFormat(R"({"%s":%s,%s)", name, json, CanonicalJson(row).substr(1));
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

// Halo keeps no id for a report. This one stays the same for as long as the report exists.
std::string ReportIdOf(const schemas::AdapterReport& report) {
  struct HashedBits final : engine::Random {
    void Fill(char* out, std::size_t size) override {
      seed = engine::Sha256Of(seed);
      seed.copy(out, size);
    }
    std::string seed;
  } bits;
  bits.seed =
      projections::ReportKey(schemas::Text(report.resource_id()), schemas::Text(report.adapter()));
  return engine::NewUuidV7({report.created_time()}, bits);
}

}  // namespace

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

std::vector<std::string> LabelRowsOf(const projections::ResourceState& state) {
  std::vector<std::string> rows;
  rows.reserve(state.labels.size());
  for (const auto& [key, value] : state.labels) {
    rows.push_back(
        CanonicalJson(JsonObject{{"resource_id", state.id}, {"key", key}, {"value", value}}));
  }
  return rows;
}

std::vector<std::string> ReferenceRowsOf(const projections::ResourceState& state) {
  std::vector<std::string> rows;
  rows.reserve(state.references.size());
  for (const auto& [type, target, kind] : state.references) {
    rows.push_back(CanonicalJson(JsonObject{{"source_id", state.id},
                                            {"ref_type", type},
                                            {"target_id", target},
                                            {"target_kind", kind}}));
  }
  return rows;
}

std::vector<std::string> ConditionRowsOf(const schemas::ResourceStatus& status) {
  std::vector<std::string> rows;
  rows.reserve(status.conditions()->size());
  for (const projections::ConditionState& condition : projections::StateOf(status)) {
    rows.push_back(ConditionRowOf(status.resource_id()->str(), condition));
  }
  return rows;
}

// The members of a report's document have the names of the columns.
std::string ReportRowOf(const schemas::AdapterReport& report, std::string_view kind) {
  std::string document;
  projections::AppendReportDocument(report, document);
  const JsonObject more{{"id", ReportIdOf(report)},
                        {"resource_type", kind},
                        {"resource_id", schemas::Text(report.resource_id())},
                        {"updated_time", "0001-01-01T00:00:00Z"}};
  document.back() = ',';
  return document + CanonicalJson(more).substr(1);
}

std::string WithoutNulEscapes(std::string json) {
  for (std::size_t at = json.find('\\'); at != std::string::npos; at = json.find('\\', at + 2)) {
    if (json.compare(at, 6, "\\u0000") == 0) {
      json.replace(at, 6, "\\ufffd");
    }
  }
  return json;
}

}  // namespace api::importing
