#include <map>

#include "api/fleet/handlers.h"
#include "api/fleet/view.h"

namespace api {
namespace {

using HostCounts = std::map<std::string_view, int>;

struct RingSummary {
  int hosts = 0;
  int drifting = 0;
  HostCounts digests;
  std::map<std::string_view, HostCounts> versions;

  void Add(const schemas::HostReport& report) {
    ++hosts;
    drifting += report.drift()->size() > 0 ? 1 : 0;
    if (report.digest() != nullptr) {
      ++digests[schemas::Text(report.digest())];
    }
    for (const schemas::HarnessVersions* harness : *report.harnesses()) {
      ++versions[schemas::Text(harness->name())][schemas::Text(harness->installed())];
    }
  }
};

void WriteHostCounts(const HostCounts& counts, JsonWriter& json) {
  json.BeginObject();
  for (const auto& [name, count] : counts) {
    json.Key(name).Int(count);
  }
  json.EndObject();
}

// Writes the members `rings`, `total` and `driftHosts`.
void WriteFleetSummary(const std::vector<const schemas::HostReport*>& hosts, JsonWriter& json) {
  std::map<std::string_view, RingSummary> rings;
  for (const schemas::HostReport* host : hosts) {
    rings[schemas::Text(host->ring())].Add(*host);
  }
  int drifting = 0;
  json.Key("rings").BeginArray();
  for (const auto& [name, ring] : rings) {
    drifting += ring.drifting;
    json.BeginObject();
    json.Key("ring").String(name);
    json.Key("hosts").Int(ring.hosts);
    json.Key("percent").Double(100.0 * ring.hosts / static_cast<double>(hosts.size()));
    json.Key("driftHosts").Int(ring.drifting);
    WriteHostCounts(ring.digests, json.Key("digests"));
    json.Key("versions").BeginObject();
    for (const auto& [harness, counts] : ring.versions) {
      WriteHostCounts(counts, json.Key(harness));
    }
    json.EndObject().EndObject();
  }
  json.EndArray();
  json.Key("total").Uint(hosts.size());
  json.Key("driftHosts").Int(drifting);
}

}  // namespace

ReadAnswer ShowFleet(const Call& call, const LatestView& view) {
  const absl::StatusOr<FleetView> fleet = FleetView::Of(view.ptr());
  if (!fleet.ok()) {
    return StoreFailure(*call.request, fleet.status());
  }
  return LongRead([fleet = *fleet](const auto& /*gone*/) {
    std::vector<const schemas::HostReport*> hosts = fleet.reports->Newest();
    std::ranges::stable_sort(hosts, {},
                             [](const auto* host) { return schemas::Text(host->hostname()); });
    Response response;
    JsonWriter json(response.body);
    json.BeginObject().Key("hosts").BeginArray();
    for (const schemas::HostReport* host : hosts) {
      WriteHostReport(*host, json);
    }
    WriteFleetSummary(hosts, json.EndArray());
    json.EndObject();
    return response;
  });
}

}  // namespace api
