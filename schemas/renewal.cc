#include "schemas/renewal.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "schemas/status_generated.h"

namespace schemas {
namespace {

constexpr std::uint64_t kRenewsReport = 1;
constexpr std::uint64_t kRenewsConditions = 2;

// Positions and times are differences from the last one of their sort, modulo 2^64.
class RenewalWriter {
 public:
  void Number(std::uint64_t number) {
    for (; number >= 0x80; number >>= 7) {
      bytes_.push_back(static_cast<char>(number | 0x80));
    }
    bytes_.push_back(static_cast<char>(number));
  }
  void Position(engine::Position position) { Difference(engine::Raw(position), position_); }
  void Time(std::int64_t time) { Difference(static_cast<std::uint64_t>(time), time_); }
  const std::string& bytes() const { return bytes_; }

 private:
  void Difference(std::uint64_t value, std::uint64_t& last) {
    const std::uint64_t difference = value - std::exchange(last, value);
    Number((difference << 1) ^ (0 - (difference >> 63)));
  }

  std::string bytes_;
  std::uint64_t position_ = 0;
  std::uint64_t time_ = 0;
};

// A number that is cut off or too large reads as zero, and IsAtEnd is false from then on.
class RenewalReader {
 public:
  explicit RenewalReader(std::string_view bytes) : rest_(bytes) {}

  std::uint64_t Number(std::uint64_t max) {
    std::uint64_t number = 0;
    for (int shift = 0; shift < 64 && !rest_.empty(); shift += 7) {
      const std::uint64_t byte = static_cast<std::uint8_t>(rest_.front());
      rest_.remove_prefix(1);
      number |= (byte & 0x7f) << shift;
      if (byte < 0x80 && number <= max) {
        return number;
      }
    }
    is_good_ = false;
    return 0;
  }
  // Each item takes a byte at least.
  std::size_t Count() { return Number(rest_.size()); }
  engine::Position Position() { return engine::Position{Difference(position_)}; }
  std::int64_t Time() { return static_cast<std::int64_t>(Difference(time_)); }
  bool IsAtEnd() const { return is_good_ && rest_.empty(); }

 private:
  std::uint64_t Difference(std::uint64_t& last) {
    const std::uint64_t number = Number(UINT64_MAX);
    last += (number >> 1) ^ (0 - (number & 1));
    return last;
  }

  std::string_view rest_;
  std::uint64_t position_ = 0;
  std::uint64_t time_ = 0;
  bool is_good_ = true;
};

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
