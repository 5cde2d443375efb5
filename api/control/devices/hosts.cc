#include <map>

#include "api/control/devices/handlers.h"
#include "api/control/devices/report_error.h"
#include "api/control/devices/view.h"
#include "api/dispatch/listing.h"
#include "projections/devices/current_hosts.h"

namespace api {
namespace {

using HostCounts = std::map<std::string_view, int>;

struct RingSummary {
  int hosts = 0;
  int drifting = 0;
  HostCounts digests;
  std::map<std::string_view, HostCounts> versions;

  void Add(const schemas::HostReport& report, bool has_drift) {
    ++hosts;
    drifting += has_drift ? 1 : 0;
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
void WriteFleetSummary(const FleetView& state, engine::Timestamp now,
                       const std::vector<const schemas::HostReport*>& hosts, JsonWriter& json) {
  std::map<std::string_view, RingSummary> rings;
  for (const schemas::HostReport* host : hosts) {
    rings[schemas::Text(host->ring())].Add(
        *host, host->drift()->size() > 0 && projections::IsCurrentHost(*host, *state.devices, now));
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

bool HostRuns(const schemas::HostReport& host, std::optional<std::string_view> harness,
              std::optional<std::string_view> version) {
  for (const schemas::HarnessVersions* has : *host.harnesses()) {
    if ((!harness || *harness == schemas::Text(has->name())) &&
        (!version || *version == schemas::Text(has->installed()))) {
      return true;
    }
  }
  return !harness && !version;
}

Listing::Row HostRow(const schemas::HostReport& host, std::string_view sort, std::size_t index) {
  const std::int64_t number = sort == "lastSeen" ? host.received_at()
                              : sort == "drift"  ? host.drift()->size()
                                                 : 0;
  const auto* text = sort == "user"     ? host.user()
                     : sort == "ring"   ? host.ring()
                     : sort == "digest" ? host.digest()
                                        : host.hostname();
  return {number, schemas::Text(text), schemas::Text(host.host()), index};
}

}  // namespace

absl::StatusOr<Response> ShowFleet(const Call& call, const FleetView& state) {
  using schemas::Text;
  Listing listing(*call.request, {"hostname", "user", "ring", "digest", "drift", "lastSeen"});
  const auto ring = listing.Filter("ring");
  const auto harness = listing.Filter("harness");
  const auto version = listing.Filter("version");
  const auto drift = listing.Flag("drift");
  const auto silent = listing.Flag("silent");
  const auto error = listing.Flag("error");
  RETURN_IF_ERROR(listing.status());
  listing.ShowAllUnlessAsked();
  const engine::Timestamp now = engine::SystemClock().Now();
  // A request without parameters gets the whole inventory.
  const std::vector<const schemas::HostReport*> hosts =
      listing.is_asked() ? state.Hosts(now) : state.reports->Newest();
  for (std::size_t i = 0; i < hosts.size(); ++i) {
    const schemas::HostReport& host = *hosts[i];
    if ((!ring || *ring == Text(host.ring())) && HostRuns(host, harness, version) &&
        (!drift || *drift == (host.drift()->size() > 0)) &&
        (!silent || *silent == IsSilent(host, now)) && (!error || *error == ReportsError(host)) &&
        listing.Matches(
            {Text(host.hostname()), Text(host.user()), Text(host.ring()), DeviceOfHost(host)})) {
      listing.Add(HostRow(host, listing.sort(), i));
    }
  }
  Response response;
  JsonWriter json(response.body);
  json.BeginObject().Key("hosts").BeginArray();
  for (const Listing::Row& row : listing.TakePage()) {
    WriteHostReport(*hosts[row.index], json);
  }
  WriteFleetSummary(state, now, hosts, json.EndArray());
  if (listing.is_asked()) {
    listing.WritePlace(json);
  }
  json.EndObject();
  return response;
}

}  // namespace api
