#include "api/server/core_metrics.h"

#include "api/common/replica_name.h"
#include "engine/runtime/metrics.h"

namespace api {

void AddStore(const Host& host, Samples& samples) {
  Store& store = host.store;
  engine::AddRuntimeMetrics(store.runtime(), samples);
  for (const auto& [version, count] : CountByVersion(store.heartbeat().counters().names)) {
    samples.Gauge("halo_replica_versions", "Live replicas by version.", count,
                  {{"version", version}});
  }
  samples.Counter("halo_stale_answers_total",
                  "Reads answered from an old view because the store was unreachable.",
                  host.routes.stale_answers());
  samples.Counter("halo_unproven_reads_total",
                  "Reads refused because the server could not prove that its view was current.",
                  host.routes.unproven());
}

void AddTransport(const TransportStats& stats, Samples& samples) {
  samples.Gauge("halo_http_connections", "Open connections.", stats.connections);
  samples.Gauge("halo_http_parked", "Requests that wait for their answer.", stats.parked);
  samples.Counter("halo_http_connections_total", "Connections accepted.", stats.accepted);
  samples.Counter("halo_http_turned_away_total", "Connections closed because there were too many.",
                  stats.turned_away);
  samples.Counter("halo_http_requests_total", "Requests answered.", stats.requests);
  samples.Gauge("halo_http_unsent_bytes", "Response bytes not yet sent to clients.", stats.unsent);
  samples.Gauge("halo_http_held_bytes", "Memory of requests, and of responses not yet sent.",
                stats.held);
  samples.Counter("halo_http_cut_off_total",
                  "Connections closed because --max-client-memory was used up.", stats.cut_off);
  samples.Counter("halo_http_refused_total", "Requests refused because too many were waiting.",
                  stats.refused);
}

}  // namespace api
