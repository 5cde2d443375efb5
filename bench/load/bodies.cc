#include "bench/load/bodies.h"

#include <absl/strings/str_replace.h>

#include "api/common/json.h"
#include "bench/fleet/common.h"

namespace bench {
namespace {

std::string Compact(const std::string& json) {
  return api::CanonicalJson(api::ParseJson(json).value.value());
}

}  // namespace

FleetBodies::FleetBodies()
    : cluster_(Compact(LoadPayload("Cluster", 20))),
      report_(Compact(ReportBody("$adapter", "$id", true))) {}

FleetReport FleetBodies::NextReport(FleetWork work, std::size_t server,
                                    const std::vector<std::string>& ids) {
  const std::size_t number = sent_.at(server)++;
  const std::size_t cluster =
      number / kClusterAdapters.size() + server * ids.size() / kFleetServers;
  FleetReport report = {ids[work == FleetWork::kHotReports ? 0 : cluster % ids.size()],
                        kClusterAdapters[number % kClusterAdapters.size()],
                        work == FleetWork::kChangingReports ? ++attempts_ : 1};
  report.body = absl::StrReplaceAll(
      report_, {{"$adapter", report.adapter},
                {"$id", report.id},
                {R"("attempts":1)", R"("attempts":)" + std::to_string(report.attempts)}});
  return report;
}

}  // namespace bench
