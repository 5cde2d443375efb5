// The member `features` of /api/v1/me: which capabilities this server uses. The console leaves the
// others out of its menu.

#pragma once

#include "api/common/json.h"
#include "api/console/capability.h"

namespace api {

// Thread-safe; never waits for the store.
struct ServerFeatures {
  Store& store;
  const SharedParts& shared;
  ConsoleSetup setup;

  void Write(const Call& call, const engine::View& view, JsonWriter& json) const;
};

}  // namespace api
