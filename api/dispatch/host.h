// Host: what the server offers to a capability.
//
// A capability adds routes, metrics and background work in one function, which gets the host and
// the parts of other capabilities as arguments. If it has settings, they are the members of a
// struct whose `Flags()` binds flags to them; that struct outlives the host.
//
// api/server/capabilities.cc installs them all, after the replay and before the first request.

#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "api/common/flag.h"
#include "api/common/samples.h"
#include "api/dispatch/dispatcher.h"
#include "projections/registry.h"
#include "projections/resources/tenant_bytes.h"

namespace api {

// One thread.
struct Host {
  Store& store;
  Workers& workers;
  Dispatcher& routes;
  Admission& admission;
  const Authenticator& authenticator;
  KindCatalog& kinds;
  // All replicas give their leases this time to live.
  engine::Duration lease_ttl;
  projections::TenantCap tenant_cap = {};
  // These run at each scrape and must not block.
  std::vector<std::function<void(Samples&)>> metrics = {};
  // The server destroys these last to first: after requests have ended, and before the store.
  std::vector<std::shared_ptr<void>> parts = {};

  // Makes a part, such as a Ticker, that lives until the server stops.
  template <class Part, class... Args>
  Part& Keep(Args&&... args) {
    const auto part = std::make_shared<Part>(std::forward<Args>(args)...);
    parts.push_back(part);
    return *part;
  }
};

}  // namespace api
