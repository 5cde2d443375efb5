#include "api/server/core_metrics.h"

#include <algorithm>

#include "api/common/replica_name.h"

namespace api {
namespace {

void AddLane(const char* name, Lane& lane, const engine::Catalogue& catalogue, Samples& samples) {
  const MetricLabels labels = {{"lane", name}};
  const engine::Coalescer::Counters counters = lane.coalescer().counters();
  samples.Counter("halo_flights_total", "Catch-up queries sent.", counters.flights, labels);
  samples.Counter("halo_flights_failed_total", "Catch-up queries that failed.", counters.failed,
                  labels);
  samples.Counter("halo_flight_readers_total", "Readers that a catch-up answered.",
                  counters.readers, labels);
  samples.Counter("halo_flight_rows_total", "Rows that catch-ups fetched.", counters.rows, labels);
  const engine::ViewPtr view = lane.Last();
  for (const engine::StreamView& stream : view->streams) {
    const auto spec = std::ranges::find(catalogue, stream.stream, &engine::StreamSpec::id);
    samples.Gauge(
        "halo_journal_position", "The newest record of the stream that this replica has applied.",
        engine::Raw(stream.position), {{"stream", spec == catalogue.end() ? "" : spec->name}});
  }
}

void AddCommitter(const engine::Committer::Counters& counters, Samples& samples) {
  samples.Counter("halo_commit_batches_total", "Transactions that committed.", counters.batches);
  samples.Counter("halo_commit_commands_total", "Mutations evaluated.", counters.commands);
  samples.Counter("halo_commit_records_total", "Records committed, audit entries included.",
                  counters.records);
  samples.Counter("halo_commit_deferred_total", "Mutations moved to a later batch.",
                  counters.deferred);
  samples.Counter("halo_commit_optimistic_total",
                  "Transactions that committed without reading under the lock first.",
                  counters.optimistic);
  samples.Counter(
      "halo_commit_missed_total",
      "Transactions that were tried again, because another writer or a retry came first.",
      counters.missed);
  samples.Counter("halo_commit_failed_total", "Transactions that failed.", counters.failed);
  samples.Counter("halo_commit_unknown_total",
                  "Transactions whose commit outcome was unknown at first.", counters.unknown);
  samples.Counter("halo_idempotency_repeated_total",
                  "Mutations answered with the response stored under their idempotency key.",
                  counters.repeated);
  samples.Counter("halo_idempotency_reused_total",
                  "Mutations refused because another request had used their idempotency key.",
                  counters.key_reused);
}

void AddHeartbeat(const engine::Heartbeat::Counters& counters, std::uint32_t feature_level,
                  Samples& samples) {
  samples.Counter("halo_heartbeats_total", "Heartbeats that the store acknowledged.",
                  counters.beats);
  samples.Counter("halo_heartbeats_failed_total", "Heartbeats that failed.", counters.failed);
  samples.Gauge("halo_replicas", "Replicas that were alive at the last heartbeat.",
                counters.replicas);
  for (const auto& [version, count] : CountByVersion(counters.names)) {
    samples.Gauge("halo_replica_versions", "Those replicas by version.", count,
                  {{"version", version}});
  }
  samples.Gauge("halo_epoch",
                "The epoch of the store incarnation that acknowledged the last heartbeat.",
                counters.epoch);
  samples.Gauge("halo_feature_level", "The newest record types that every replica can read.",
                feature_level);
  samples.Gauge("halo_replica_digest_mismatch",
                "Streams whose state on another replica differs from this replica's.",
                counters.differing);
  samples.Counter("halo_replica_digest_mismatch_total", "State mismatches between replicas.",
                  counters.mismatches);
}

}  // namespace

void AddStore(const Host& host, Samples& samples) {
  Store& store = host.store;
  AddLane("main", store.main(), store.journal().catalogue(), samples);
  AddLane("audit", store.audit(), store.journal().catalogue(), samples);
  AddCommitter(store.committer().counters(), samples);
  AddHeartbeat(store.heartbeat().counters(), store.feature_level(), samples);
  samples.Counter("halo_history_changes_total",
                  "Times that a stream's history in the store diverged from the known one.",
                  store.runtime().history_changes());
  samples.Counter("halo_stale_answers_total",
                  "Reads answered from an old view because the store was unreachable.",
                  host.routes.stale_answers());
  samples.Counter("halo_unproven_reads_total",
                  "Reads refused because the server could not prove that its view was current.",
                  host.routes.unproven());
}

void AddIdleCounters(Samples& samples) {
  samples.Counter("halo_server_audit_rotate_errors_total", "Audit rotations that failed.", 0);
}

void AddTransport(const TransportStats& stats, Samples& samples) {
  samples.Gauge("halo_http_connections", "Open connections.", stats.connections);
  samples.Gauge("halo_http_parked", "Requests that wait for their answer.", stats.parked);
  samples.Counter("halo_http_connections_total", "Connections accepted.", stats.accepted);
  samples.Counter("halo_http_turned_away_total", "Connections closed because there were too many.",
                  stats.turned_away);
  samples.Counter("halo_http_requests_total", "Requests answered.", stats.requests);
  samples.Gauge("halo_http_unsent_bytes", "Response bytes not yet sent to clients.", stats.unsent);
  samples.Counter("halo_http_cut_off_total",
                  "Connections closed because their clients were too slow.", stats.cut_off);
  samples.Counter("halo_http_refused_total", "Requests refused because too many were waiting.",
                  stats.refused);
}

}  // namespace api
