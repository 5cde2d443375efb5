#include "api/cli/store/state_json.h"

#include <map>

#include <absl/strings/str_format.h>

#include "engine/base/json/writer.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "projections/audit.h"
#include "projections/kill_list.h"
#include "projections/registry.h"
#include "projections/resources/document.h"
#include "projections/resources/image.h"
#include "projections/statuses/document.h"
#include "projections/statuses/image.h"
#include "schemas/json.h"

namespace api::cli {
namespace {

std::string Json(const projections::AuditTrail& trail) {
  return absl::StrFormat("{\"total\":%d,\"head\":\"%s\"}", trail.total(), trail.head());
}

std::string Json(const projections::KillList& list) {
  std::string out = absl::StrFormat("{\"version\":%d,\"killed\":[", list.version());
  const char* separator = "";
  for (const projections::KilledPtr& killed : list.killed()) {
    out += separator;
    out += "{\"experiment\":";
    engine::AppendJsonString(killed->name, out);
    out += ",\"by\":";
    engine::AppendJsonString(killed->by, out);
    out += ",\"reason\":";
    engine::AppendJsonString(killed->reason, out);
    out += ",\"at\":\"" + engine::FormatTimestamp(killed->at) + "\"}";
    separator = ",";
  }
  return out + "]}";
}

std::string Json(const projections::ResourcesImage& image,
                 const schemas::SensitiveWords& sensitive) {
  const projections::Registry registry = projections::Registry::Stock();
  std::string out = "[";
  const char* separator = "";
  for (const projections::ResourceEntry* entry : image) {
    std::string resource;
    projections::AppendResourceState(entry->table(), registry, resource);
    out += separator + schemas::MaskJson(resource, sensitive);
    separator = ",";
  }
  return out + "]";
}

std::string Json(const projections::StatusesImage& image,
                 const schemas::SensitiveWords& sensitive) {
  std::string out = "{\"conditions\":[";
  const char* separator = "{\"resource_id\":";
  for (const projections::StatusEntry* entry : image.AllConditions()) {
    out += separator;
    engine::AppendJsonString(entry->resource_id(), out);
    std::string conditions;
    projections::AppendConditions(entry->table(), conditions);
    out += ",\"conditions\":" + schemas::MaskJson(conditions, sensitive) + "}";
    separator = ",{\"resource_id\":";
  }
  out += "],\"reports\":[";
  separator = "{\"resource_id\":";
  for (const projections::ReportEntry* entry : image.AllReports()) {
    out += separator;
    engine::AppendJsonString(entry->resource_id(), out);
    std::string report;
    projections::AppendReportDocument(entry->table(), report);
    out += ",\"report\":" + schemas::MaskJson(report, sensitive) + "}";
    separator = ",{\"resource_id\":";
  }
  return out + "]}";
}

// Returns an empty text for a stream that has no form of its own.
std::string ImageJson(const engine::StreamView& stream, const schemas::SensitiveWords& sensitive) {
  if (const auto* trail = dynamic_cast<const projections::AuditTrail*>(stream.image.get())) {
    return Json(*trail);
  }
  if (const auto* list = dynamic_cast<const projections::KillList*>(stream.image.get())) {
    return Json(*list);
  }
  if (const auto* image = dynamic_cast<const projections::ResourcesImage*>(stream.image.get())) {
    return Json(*image, sensitive);
  }
  if (const auto* image = dynamic_cast<const projections::StatusesImage*>(stream.image.get())) {
    return Json(*image, sensitive);
  }
  return "";
}

absl::StatusOr<std::string> KeyedJson(engine::Journal& journal, const engine::StreamView& stream,
                                      const schemas::SensitiveWords& sensitive) {
  std::map<std::string, engine::Payload> newest;
  const auto take = [&](std::span<const engine::Record> rows) {
    for (const engine::Record& row : rows) {
      if ((row.flags & engine::kTombstone) != 0) {
        newest.erase(row.key);
      } else if (!row.key.empty()) {
        newest[row.key] = row.payload;
      }
    }
    return absl::OkStatus();
  };
  const engine::ScanOptions options{.after = {{stream.stream, {}, {}}}, .through = stream.tx};
  RETURN_IF_ERROR(journal.Scan(options, take, engine::Deadline::Infinite()));
  std::string out;
  engine::JsonWriter json(out);
  json.BeginObject();
  for (const auto& [key, payload] : newest) {
    ASSIGN_OR_RETURN(const auto record, schemas::RecordJson(stream.stream, payload, sensitive));
    json.Key(key).Raw(record);
  }
  json.EndObject();
  return out;
}

}  // namespace

absl::StatusOr<std::string> StateJson(engine::Journal& journal, const engine::StreamView& stream,
                                      const schemas::SensitiveWords& sensitive) {
  std::string image = ImageJson(stream, sensitive);
  if (image.empty()) {
    return KeyedJson(journal, stream, sensitive);
  }
  return image;
}

}  // namespace api::cli
