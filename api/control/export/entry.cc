#include "api/control/export/entry.h"

#include <absl/strings/str_format.h>

#include "engine/audit_text.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

// A line ends with the digits of its hash, a quote and a brace.
constexpr std::size_t kEntryHashDigits = 64;
constexpr std::size_t kBytesAfterHash = 2;

}  // namespace

absl::StatusOr<ExportedEntry> ExportedEntry::FromPayload(std::string_view payload) {
  ASSIGN_OR_RETURN(engine::AuditEntry stored, engine::DecodeAuditEntry(payload));
  ExportedEntry entry{.seq = Raw(stored.seq),
                      .time = stored.time,
                      .what = std::move(stored.what),
                      .prev = std::move(stored.prev),
                      .hash = engine::AuditHash(payload),
                      .line = std::string(payload)};
  entry.line.insert(payload.size() - kBytesAfterHash, entry.hash);
  return entry;
}

absl::StatusOr<ExportedEntry> ExportedEntry::FromLine(std::string_view line) {
  std::string payload(line);
  if (payload.size() > kEntryHashDigits + kBytesAfterHash) {
    payload.erase(payload.size() - kEntryHashDigits - kBytesAfterHash, kEntryHashDigits);
  }
  ASSIGN_OR_RETURN(ExportedEntry entry, FromPayload(payload));
  if (!GUARD("export.line-hash", entry.line == line)) {
    return absl::DataLossError(
        absl::StrFormat("audit entry %d: the hash does not match the entry", entry.seq));
  }
  return entry;
}

std::string ExportedEntry::Ocsf() const {
  std::string out;
  const auto add = [&out](std::string_view before, std::string_view text,
                          std::string_view after = "") {
    out += before;
    engine::AppendAuditText(text, out);
    out += after;
  };
  add(R"({"activity_id":99,"activity_name":)", what.action,
      R"(,"category_uid":6,"category_name":"Application Activity","class_uid":6003,)"
      R"("class_name":"API Activity","type_uid":600399,"severity_id":1,)"
      R"("severity":"Informational","status_id":1,"status":"Success","time":)");
  out += std::to_string(time.micros / 1000);
  add(R"(,"actor":{"user":{"uid":)", what.actor);
  add(R"(,"name":)", what.actor, "}}");
  add(R"(,"api":{"operation":)", what.action);
  if (!what.request_id.empty()) {
    add(R"(,"request":{"uid":)", what.request_id, "}");
  }
  out += '}';
  if (!what.ip.empty()) {
    add(R"(,"src_endpoint":{"ip":)", what.ip, "}");
  }
  if (!what.target.empty()) {
    add(R"(,"resources":[{"name":)", what.target, "}]");
  }
  out += absl::StrFormat(
      R"(,"metadata":{"version":"1.3.0","product":{"name":"Halos","vendor_name":"Halos"},)"
      R"("log_name":"audit","sequence":%d,"uid":"%s"},"unmapped":{"prev":"%s","hash":"%s")",
      seq, hash, prev, hash);
  std::string_view separator = R"(,"details":{)";
  for (const auto& [key, value] : what.details) {
    add(separator, key);
    add(":", value);
    separator = ",";
  }
  out += what.details.empty() ? "}" : "}}";
  add(R"(,"raw_data":)", line, "}");
  return out;
}

std::string ExportedEntry::TimeText() const {
  constexpr std::string_view kKey = R"("time":")";
  const std::size_t begin = line.find(kKey) + kKey.size();
  return line.substr(begin, line.find('"', begin) - begin);
}

}  // namespace api
