#include "engine/runtime/metrics.h"

#include <algorithm>
#include <map>

#include <absl/strings/str_format.h>

#include "engine/runtime/runtime.h"

namespace engine::inline libhalo {
namespace {

void AddLane(const char* name, Lane& lane, const Catalogue& catalogue, Samples& metrics) {
  const MetricLabels labels = {{"lane", name}};
  const Coalescer::Counters counters = lane.coalescer().counters();
  metrics.Counter("halo_flights_total", "Catch-up queries sent.", counters.flights, labels);
  metrics.Counter("halo_flights_failed_total", "Catch-up queries that failed.", counters.failed,
                  labels);
  metrics.Counter("halo_flight_readers_total", "Readers that a catch-up answered.",
                  counters.readers, labels);
  metrics.Counter("halo_flight_rows_total", "Rows that catch-ups fetched.", counters.rows, labels);
  const ViewPtr view = lane.Last();
  for (const StreamView& stream : view->streams) {
    const auto spec = std::ranges::find(catalogue, stream.stream, &StreamSpec::id);
    metrics.Gauge("halo_journal_position",
                  "The newest record of the stream that this replica has applied.",
                  Raw(stream.position), {{"stream", spec == catalogue.end() ? "" : spec->name}});
  }
}

void AddCommitter(const Committer::Counters& counters, Samples& metrics) {
  metrics.Counter("halo_commit_batches_total", "Transactions that committed.", counters.batches);
  metrics.Counter("halo_commit_commands_total", "Mutations evaluated.", counters.commands);
  metrics.Counter("halo_commit_records_total", "Records committed, audit entries included.",
                  counters.records);
  metrics.Counter("halo_commit_deferred_total", "Mutations moved to a later batch.",
                  counters.deferred);
  metrics.Counter("halo_commit_too_late_total",
                  "Mutations refused because they had waited too long to commit in time.",
                  counters.too_late);
  metrics.Counter("halo_commit_timed_batches_total",
                  "Batches that ended by time while mutations were waiting.",
                  counters.timed_batches);
  metrics.Counter("halo_commit_optimistic_total",
                  "Transactions that committed without reading under the lock first.",
                  counters.optimistic);
  metrics.Counter(
      "halo_commit_missed_total",
      "Transactions that were tried again, because another writer or a retry came first.",
      counters.missed);
  metrics.Counter("halo_commit_failed_total", "Transactions that failed.", counters.failed);
  metrics.Counter("halo_commit_unknown_total",
                  "Transactions whose commit outcome was unknown at first.", counters.unknown);
  metrics.Counter("halo_idempotency_repeated_total",
                  "Mutations answered with the response stored under their idempotency key.",
                  counters.repeated);
  metrics.Counter("halo_idempotency_reused_total",
                  "Mutations refused because another request had used their idempotency key.",
                  counters.key_reused);
}

void AddHeartbeat(const Heartbeat::Counters& counters, Samples& metrics) {
  metrics.Counter("halo_heartbeats_total", "Heartbeats that the store acknowledged.",
                  counters.beats);
  metrics.Counter("halo_heartbeats_failed_total", "Heartbeats that failed.", counters.failed);
  metrics.Gauge("halo_replicas", "Replicas that were alive at the last heartbeat.",
                counters.replicas);
  metrics.Gauge("halo_epoch",
                "The epoch of the store incarnation that acknowledged the last heartbeat.",
                counters.epoch);
  metrics.Gauge("halo_replica_digest_mismatch",
                "Streams whose state on another replica differs from this replica's.",
                counters.differing);
  metrics.Counter("halo_replica_digest_mismatch_total", "State mismatches between replicas.",
                  counters.mismatches);
}

std::string LabelsText(const MetricLabels& labels) {
  std::string text;
  for (const auto& [name, value] : labels) {
    text += (text.empty() ? "{" : ",") + name + "=\"";
    for (const char c : value) {
      text += c == '"' || c == '\\' || c == '\n' ? "\\" : "";
      text += c == '\n' ? 'n' : c;
    }
    text += '"';
  }
  return text.empty() ? text : text + "}";
}

}  // namespace

std::string MetricsText(const Samples& samples) {
  std::map<std::string, std::string> families;
  for (const Sample& metric : samples) {
    std::string& family = families[metric.name];
    if (family.empty()) {
      family =
          absl::StrFormat("# HELP %s %s\n# TYPE %s %s\n", metric.name, metric.help, metric.name,
                          metric.type == MetricType::kGauge ? "gauge" : "counter");
    }
    absl::StrAppendFormat(&family, "%s%s %.16g\n", metric.name, LabelsText(metric.labels),
                          metric.value);
  }
  std::string text;
  for (const auto& [name, family] : families) {
    text += family;
  }
  return text;
}

void AddRuntimeMetrics(Runtime& runtime, Samples& metrics) {
  AddLane("main", runtime.main(), runtime.journal().catalogue(), metrics);
  AddLane("audit", runtime.audit(), runtime.journal().catalogue(), metrics);
  AddCommitter(runtime.committer().counters(), metrics);
  Heartbeat::Counters beats = runtime.heartbeat().counters();
  if (const StateComparer* comparer = runtime.state_comparer()) {
    beats.differing += comparer->differences().size();
    beats.mismatches += comparer->differences_found();
  }
  AddHeartbeat(beats, metrics);
  metrics.Gauge("halo_snapshot_failing",
                "Whether the last snapshot could not be saved, or their directory cannot be used.",
                runtime.is_snapshot_failing() ? 1 : 0);
  metrics.Counter("halo_history_changes_total",
                  "Times that a stream's history in the store diverged from the known one.",
                  runtime.history_changes());
}

}  // namespace engine::inline libhalo
