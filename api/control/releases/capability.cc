#include "api/control/releases/capability.h"

#include "api/control/releases/cache.h"
#include "api/control/releases/list.h"
#include "api/control/releases/tracker.h"
#include "api/dispatch/store_response.h"
#include "api/policy/policy.h"
#include "projections/devices/current_hosts.h"

namespace api {
namespace {

// `cache` is null without a registry.
Response ListReleases(const Portal& portal, ReleaseCache* cache, const Call& call,
                      const LatestView& view) {
  const auto reports = view.Get<projections::Reports>();
  const auto devices = view.Get<projections::Devices>();
  if (!reports.ok() || !devices.ok()) {
    return StoreFailure(*call.request, reports.ok() ? devices.status() : reports.status());
  }
  const policy::Policy& policy = *call.policy.good;
  std::vector<std::string> rings;
  rings.reserve(policy.rings.size());
  for (const policy::Ring& ring : policy.rings) {
    rings.push_back(ring.name);
  }
  releases::RingState unconfigured;
  unconfigured.ring.error = "the registry is not configured in --portal-config";
  const std::vector<releases::RingState> states =
      cache == nullptr ? std::vector(rings.size(), unconfigured)
                       : cache->List(policy.org, rings, call.request->deadline());
  const auto hosts = projections::CurrentHosts(**reports, **devices, engine::SystemClock().Now());
  return JsonResponse(200, releases::ListJson(portal.registry, rings, states, hosts));
}

}  // namespace

std::vector<Flag> ReleasesCapability::Flags() {
  return {{{"release-cache-ttl", "", "halo.release_cache_ttl", "DURATION",
            "how long a ring's release is used before the registry is asked again (30s)"},
           DurationIn(cache_ttl, "0", "1h")}};
}

ReleaseCache* ReleasesCapability::Install(Host& host, const Portal& portal) const {
  ReleaseCache* cache = nullptr;
  if (!portal.registry.empty()) {
    auto& tracker = host.Keep<releases::Tracker>(portal, host.store.engine().key_value());
    cache =
        &host.Keep<ReleaseCache>(std::bind_front(&releases::Tracker::Refresh, &tracker), cache_ttl);
  }
  const auto list = [&portal, cache](const Call& call, const LatestView& view) -> ReadAnswer {
    if (call.policy.good == nullptr) {
      return PolicyNotLoaded();
    }
    return LongRead([&portal, cache, call, view](const std::function<bool()>& /*gone*/) {
      return ListReleases(portal, cache, call, view);
    });
  };
  host.routes.Add({{Method::kGet, "/api/v1/releases", Access::kRead, Read{list}}});
  return cache;
}

}  // namespace api
