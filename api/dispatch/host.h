// Host: what the server offers to a capability.
//
// A capability is a struct whose members are its settings, with two functions:
//
//   std::vector<Flag> Flags();               // binds flags to the members; optional
//   absl::Status Install(Host& host) const;  // adds routes, metrics and background work
//
// api/server/capabilities.h lists them. Install runs after the replay and before the first request.
// The capability outlives its host.

#pragma once

#include <functional>
#include <map>
#include <memory>
#include <typeindex>
#include <vector>

#include "api/dispatch/dispatcher.h"
#include "api/dispatch/flag.h"
#include "api/dispatch/samples.h"
#include "projections/registry.h"

namespace api {

// One thread.
struct Host {
  Store& store;
  Workers& workers;
  Dispatcher& routes;
  Admission& admission;
  const Authenticator& authenticator;
  const projections::Registry& registry;
  // All replicas give their leases this time to live.
  engine::Duration lease_ttl;
  // These run at each scrape and must not block.
  std::vector<std::function<void(Samples&)>> metrics = {};
  // The server destroys these last to first: after requests have ended, and before the store.
  std::vector<std::shared_ptr<void>> parts = {};
  std::map<std::type_index, void*> parts_by_type = {};

  // Makes a part, such as a Ticker, that lives until the server stops.
  template <class Part, class... Args>
  Part& Keep(Args&&... args) {
    const auto part = std::make_shared<Part>(std::forward<Args>(args)...);
    parts.push_back(part);
    parts_by_type[typeid(Part)] = part.get();
    return *part;
  }

  // Returns the part of that type which an earlier capability keeps, or null.
  template <class Part>
  Part* Find() const {
    const auto found = parts_by_type.find(typeid(Part));
    return found == parts_by_type.end() ? nullptr : static_cast<Part*>(found->second);
  }
};

}  // namespace api
