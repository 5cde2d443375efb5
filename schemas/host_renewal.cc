#include "schemas/host_renewal.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "engine/base/json/text.h"
#include "engine/base/status_macros.h"
#include "schemas/renewal.h"
#include "schemas/renewal_bytes.h"
#include "schemas/status_generated.h"

namespace schemas {

std::string EncodeHostRenewal(const HostRenewal& renewal) {
  RenewalWriter out;
  out.Number(renewal.number);
  out.Number(renewal.repeats.size());
  std::string_view last;
  for (const HostRepeat& repeat : renewal.repeats) {
    const auto shared =
        static_cast<std::size_t>(std::ranges::mismatch(last, repeat.time).in1 - last.begin());
    last = repeat.time;
    out.Number(repeat.report);
    out.Time(repeat.received_at);
    out.Number(shared);
    out.Text(last.substr(shared));
  }
  return EncodeRenewal(out.bytes());
}

absl::StatusOr<HostRenewal> DecodeHostRenewal(const engine::Payload& payload) {
  // Texts share their beginnings, so without a bound few bytes could fill the memory.
  constexpr std::uint64_t kMostRepeats = 64;
  ASSIGN_OR_RETURN(const auto* table, DecodeAs<StatusRenewal>(payload));
  RenewalReader in(PackedIn(*table));
  HostRenewal renewal{.number = in.Number(UINT64_MAX)};
  renewal.repeats.resize(in.Number(kMostRepeats));
  std::string_view last;
  for (HostRepeat& repeat : renewal.repeats) {
    repeat.report = in.Number(UINT64_MAX);
    repeat.received_at = in.Time();
    repeat.time = last.substr(0, in.Number(last.size()));
    repeat.time += in.Text();
    last = repeat.time;
  }
  if (!in.IsAtEnd() || renewal.repeats.empty()) {
    return absl::DataLossError("the record is not a valid renewal of a host's report");
  }
  return renewal;
}

std::string RenewalJson(const HostRenewal& renewal) {
  std::string out = absl::StrFormat(R"({"number":%d,"repeats":[)", renewal.number);
  for (const HostRepeat& repeat : renewal.repeats) {
    out += absl::StrFormat(R"(%s{"report":%d,"received_at":%d,"time":)",
                           out.back() == '[' ? "" : ",", repeat.report, repeat.received_at);
    engine::AppendJsonString(repeat.time, out);
    out += '}';
  }
  return out + "]}";
}

}  // namespace schemas
