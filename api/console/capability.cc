#include "api/console/capability.h"

#include "api/console/changes.h"
#include "api/console/handlers.h"
#include "api/console/replicas.h"

namespace api {
namespace {

Read ConsoleRead(const Host& host, const Fleet& parts, const std::function<ConsoleWriter>& write,
                 Read::Lanes lanes = Read::Lanes::kMain) {
  Read read = FleetRead(
      [&host, &parts, write](const Call& call, const FleetView& fleet) -> absl::StatusOr<Response> {
        const policy::Policy none;
        const policy::Policy& org = call.policy.good == nullptr ? none : *call.policy.good;
        Response response;
        JsonWriter json(response.body);
        const ConsoleCall console{host, parts, call, *call.request, org, fleet, *fleet.view};
        RETURN_IF_ERROR(write(console, json.BeginObject()));
        json.EndObject();
        return response;
      },
      parts.provisioning);
  read.lanes = lanes;
  return read;
}

}  // namespace

void InstallConsole(Host& host, const Fleet& fleet, policy::Source* policy,
                    engine::Duration stuck_threshold, std::chrono::seconds session_ttl) {
  AddConsolePages(host, fleet.portal);
  InstallReplicas(host);
  ChangeFeed& changes = host.Keep<ChangeFeed>(host, policy, fleet.releases);
  host.Keep<Ticker>("changes", std::chrono::milliseconds(100), [&changes] { changes.Tick(); });
  // The first count of a large company takes seconds.
  Read reach = ConsoleRead(host, fleet, MakeReachWriter());
  reach.pool = &host.Keep<Workers>(1, 256);
  host.routes.Add({
      {Method::kGet, "/api/v1/changes", Access::kSession,
       ProvenRead{std::bind_front(&ChangeFeed::Listen, &changes)}},
      {Method::kGet, "/api/v1/summary", Access::kRead,
       ConsoleRead(host, fleet, WriteConsoleSummary)},
      {Method::kGet, "/api/v1/search", Access::kBrowse,
       ConsoleRead(host, fleet, WriteSearchResults), KnownParameters{.single = {"q"}}},
      {Method::kGet, "/api/v1/reach", Access::kRead, reach},
      {Method::kGet, "/api/v1/kinds", Access::kBrowse, ConsoleRead(host, fleet, WriteKindSummaries),
       KnownParameters{.single = {"search"}}},
      {Method::kGet, "/api/v1/tenants", Access::kBrowse, ConsoleRead(host, fleet, WriteTenants)},
      {Method::kGet, "/api/v1/pending-resources", Access::kBrowse,
       ConsoleRead(host, fleet, WritePendingResources),
       Listing::Parameters({"kind", "adapter", "failed", "search"})},
      {Method::kGet, "/api/v1/backlog", Access::kAdmin,
       ConsoleRead(host, fleet, std::bind_front(WriteBacklog, stuck_threshold))},
      {Method::kGet, "/api/v1/users", Access::kRead, ConsoleRead(host, fleet, WriteUserList),
       Listing::Parameters({"ring"})},
      {Method::kGet, "/api/v1/users/{id}", Access::kRead,
       ConsoleRead(host, fleet, std::bind_front(WriteUserDetail, session_ttl),
                   Read::Lanes::kAuditThenMain),
       KnownParameters{.single = {"posture"}}},
  });
  host.metrics.emplace_back([&changes](Samples& samples) {
    samples.Gauge("halo_change_streams", "Open streams of /api/v1/changes.", changes.streams());
  });
}

}  // namespace api
