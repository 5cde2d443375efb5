#include "schemas/renewal.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "schemas/renewal_bytes.h"
#include "schemas/status_generated.h"

namespace schemas {
namespace {

constexpr std::uint64_t kRenewsReport = 1;
constexpr std::uint64_t kRenewsConditions = 2;

}  // namespace

std::string PackRenewal(const Renewal& renewal) {
  RenewalWriter out;
  out.Number((renewal.renews_report ? kRenewsReport : 0) |
             (renewal.renews_conditions ? kRenewsConditions : 0));
  out.Number(renewal.reports.size());
  for (const Renewal::Report& report : renewal.reports) {
    out.Position(report.position);
    out.Time(report.last_report_time);
  }
  out.Number(renewal.last_updated_times.size());
  if (!renewal.last_updated_times.empty()) {
    out.Position(renewal.conditions);
  }
  for (const std::int64_t time : renewal.last_updated_times) {
    const auto same = std::ranges::find(renewal.reports, time, &Renewal::Report::last_report_time);
    out.Number(static_cast<std::uint64_t>(same - renewal.reports.begin()));
    if (same == renewal.reports.end()) {
      out.Time(time);
    }
  }
  return out.bytes();
}

absl::StatusOr<Renewal> UnpackRenewal(std::string_view packed) {
  RenewalReader in(packed);
  const std::uint64_t flags = in.Number(kRenewsReport | kRenewsConditions);
  Renewal renewal{.renews_report = (flags & kRenewsReport) != 0,
                  .renews_conditions = (flags & kRenewsConditions) != 0};
  renewal.reports.resize(in.Count());
  for (Renewal::Report& report : renewal.reports) {
    report = {in.Position(), in.Time()};
  }
  renewal.last_updated_times.resize(in.Count());
  if (!renewal.last_updated_times.empty()) {
    renewal.conditions = in.Position();
  }
  for (std::int64_t& time : renewal.last_updated_times) {
    const std::size_t same = in.Number(renewal.reports.size());
    time = same < renewal.reports.size() ? renewal.reports[same].last_report_time : in.Time();
  }
  if (!GUARD("renewal.well-formed", in.IsAtEnd()) || flags == 0 ||
      (renewal.renews_report && renewal.reports.empty()) ||
      (renewal.renews_conditions && renewal.last_updated_times.empty())) {
    return absl::DataLossError("the record is not a valid status renewal");
  }
  return renewal;
}

std::string EncodeRenewal(std::string_view packed) {
  flatbuffers::FlatBufferBuilder body;
  const auto bytes =
      body.CreateVector(reinterpret_cast<const std::uint8_t*>(packed.data()), packed.size());
  return Encode(body, CreateStatusRenewal(body, bytes));
}

std::string_view PackedIn(const StatusRenewal& table) {
  return {reinterpret_cast<const char*>(table.packed()->data()), table.packed()->size()};
}

absl::StatusOr<Renewal> DecodeRenewal(const engine::Payload& payload) {
  ASSIGN_OR_RETURN(const auto* table, DecodeAs<StatusRenewal>(payload));
  return UnpackRenewal(PackedIn(*table));
}

std::string RenewalJson(const Renewal& renewal) {
  const char* const one = renewal.renews_report ? "report" : "conditions";
  std::string out = absl::StrFormat(
      R"({"renews":"%s","reports":[)",
      renewal.renews_report && renewal.renews_conditions ? "report and conditions" : one);
  for (const Renewal::Report& report : renewal.reports) {
    out +=
        absl::StrFormat(R"(%s{"position":%d,"last_report_time":%d})", out.back() == '[' ? "" : ",",
                        engine::Raw(report.position), report.last_report_time);
  }
  if (renewal.last_updated_times.empty()) {
    return out + "]}";
  }
  out += absl::StrFormat(R"(],"conditions":{"position":%d,"last_updated_times":[)",
                         engine::Raw(renewal.conditions));
  for (const std::int64_t time : renewal.last_updated_times) {
    out += (out.back() == '[' ? "" : ",") + std::to_string(time);
  }
  return out + "]}}";
}

}  // namespace schemas
