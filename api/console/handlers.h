// The routes of the console (docs/openapi/control-plane.json).

#pragma once

#include "api/control/devices/handlers.h"
#include "api/dispatch/listing.h"
#include "api/policy/assign.h"
#include "api/policy/views.h"

namespace api {

// A read that runs on a worker.
struct ConsoleCall {
  const Host& host;
  const Fleet& fleet_parts;
  const Call& admitted;
  const Request& request;
  const policy::Policy& policy;  // It is empty if the server has none.
  const FleetView& fleet;
  const engine::View& view;
  engine::Timestamp now = engine::SystemClock().Now();
};

// Writes the members of the answer. It fails as FleetRead describes.
using ConsoleWriter = absl::Status(const ConsoleCall& call, JsonWriter& json);

// pages.cc
void AddConsolePages(Host& host, const Portal& portal);
// summary.cc
ConsoleWriter WriteConsoleSummary;
// search.cc
ConsoleWriter WriteSearchResults;
// kinds.cc
ConsoleWriter WriteKindSummaries;
ConsoleWriter WritePendingResources;
// backlog.cc. It blocks on the store.
absl::Status WriteBacklog(engine::Duration stuck_threshold, const ConsoleCall& call,
                          JsonWriter& json);
// tenants.cc
ConsoleWriter WriteTenants;
// users.cc
ConsoleWriter WriteUserList;
absl::Status WriteUserDetail(std::chrono::seconds session_ttl, const ConsoleCall& call,
                             JsonWriter& json);
// reach.cc. The writer remembers its last count.
std::function<ConsoleWriter> MakeReachWriter();

}  // namespace api
