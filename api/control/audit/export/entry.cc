#include "api/control/audit/export/entry.h"

#include <absl/strings/str_format.h>
#include <arpa/inet.h>

#include "engine/audit/audit_text.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/audit_redaction.h"

namespace api {
namespace {

// A line ends with the digits of its hash, a quote and a brace.
constexpr std::size_t kEntryHashDigits = 64;
constexpr std::size_t kBytesAfterHash = 2;

constexpr std::size_t kMaxOcsfStringBytes = 65535;
constexpr std::size_t kMaxOcsfAddressBytes = 40;
constexpr char kOcsfSuccess[] = R"("status_id":1,"status":"Success")";

const char* OcsfStatusOf(const engine::AuditDraft& what) {
  const std::string verb = what.action.substr(what.action.rfind('.') + 1);
  // A person who denies a request has done what they set out to do.
  const bool is_refusal = verb == "deny" && what.action != "request.deny";
  if (!is_refusal && verb != "denied" && verb != "refused" && verb != "failed") {
    return kOcsfSuccess;
  }
  const auto outcome = what.details.find("outcome");
  return outcome != what.details.end() && outcome->second == "unknown"
             ? R"("status_id":0,"status":"Unknown")"
             : R"("status_id":2,"status":"Failure")";
}

// An imported entry can have any text as its address.
bool IsOcsfAddress(const std::string& text) {
  in6_addr bytes{};
  return text.size() <= kMaxOcsfAddressBytes &&
         (inet_pton(AF_INET, text.c_str(), &bytes) == 1 ||
          inet_pton(AF_INET6, text.substr(0, text.find('%')).c_str(), &bytes) == 1);
}

std::string OcsfEventOf(const ExportedEntry& entry, bool is_earlier) {
  const engine::AuditDraft& what = entry.what;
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
      R"("severity":"Informational",)");
  out += is_earlier ? kOcsfSuccess : OcsfStatusOf(what);
  out += R"(,"time":)" + std::to_string(entry.time.micros / 1000);
  add(R"(,"actor":{"user":{"uid":)", what.actor);
  add(R"(,"name":)", what.actor, "}}");
  add(R"(,"api":{"operation":)", what.action);
  if (!what.request_id.empty()) {
    add(R"(,"request":{"uid":)", what.request_id, "}");
  }
  out += '}';
  if (is_earlier ? !what.ip.empty() : IsOcsfAddress(what.ip)) {
    add(R"(,"src_endpoint":{"ip":)", what.ip, "}");
  } else if (!is_earlier) {
    // The class requires an endpoint, for which a name is enough.
    add(R"(,"src_endpoint":{"name":)", what.ip.empty() ? "unknown" : what.ip, "}");
  }
  if (!what.target.empty()) {
    add(R"(,"resources":[{"name":)", what.target, "}]");
  }
  out += absl::StrFormat(
      R"(,"metadata":{"version":"1.3.0","product":{"name":"Halos","vendor_name":"Halos"},)"
      R"("log_name":"audit","sequence":%d,"uid":"%s"},"unmapped":{"prev":"%s","hash":"%s")",
      entry.seq, entry.hash, entry.prev, entry.hash);
  std::string_view separator = R"(,"details":{)";
  for (const auto& [key, value] : what.details) {
    add(separator, key);
    add(":", value);
    separator = ",";
  }
  out += what.details.empty() ? "" : "}";
  if (is_earlier || entry.line.size() <= kMaxOcsfStringBytes) {
    add(R"(},"raw_data":)", entry.line, "}");
  } else {
    add(R"(,"raw_data":)", entry.line, "}}");
  }
  return out;
}

}  // namespace

absl::StatusOr<ExportedEntry> ExportedEntry::FromPayload(std::string_view payload) {
  ASSIGN_OR_RETURN(engine::AuditEntry stored, engine::DecodeAuditEntry(payload));
  return ExportedEntry{.seq = Raw(stored.seq),
                       .time = stored.time,
                       .what = std::move(stored.what),
                       .prev = std::move(stored.prev),
                       .hash = projections::AuditLink(payload),
                       .is_redacted = projections::IsRedacted(payload),
                       .line = projections::AuditLine(payload)};
}

absl::StatusOr<ExportedEntry> ExportedEntry::FromLine(std::string_view line) {
  std::string payload(line);
  // Quotes in texts are escaped, so only the entry's own member can be spelled like this.
  const bool is_redacted = line.find(R"(,"redacted":true,"prev":")") != std::string_view::npos;
  if (!is_redacted && payload.size() > kEntryHashDigits + kBytesAfterHash) {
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
  return OcsfEventOf(*this, /*is_earlier=*/false);
}

std::string ExportedEntry::EarlierOcsf() const {
  return OcsfEventOf(*this, /*is_earlier=*/true);
}

std::string ExportedEntry::TimeText() const {
  constexpr std::string_view kKey = R"("time":")";
  const std::size_t begin = line.find(kKey) + kKey.size();
  return line.substr(begin, line.find('"', begin) - begin);
}

}  // namespace api
