#include "engine/runtime/metrics.h"

#include <algorithm>
#include <cmath>
#include <limits>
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

const char* NameOfType(MetricType type) {
  if (type == MetricType::kHistogram) {
    return "histogram";
  }
  return type == MetricType::kGauge ? "gauge" : "counter";
}

void AppendLines(const Sample& metric, std::string& text) {
  const auto append = [&](const char* suffix, const MetricLabels& labels, double value) {
    absl::StrAppendFormat(&text, "%s%s%s %.16g\n", metric.name, suffix, LabelsText(labels), value);
  };
  if (metric.type != MetricType::kHistogram) {
    return append("", metric.labels, metric.value);
  }
  MetricLabels labels = metric.labels;
  std::string& le = labels.emplace_back("le", "").second;
  for (const auto& [bound, count] : metric.buckets) {
    le = std::isinf(bound) ? "+Inf" : absl::StrFormat("%g", bound);
    append("_bucket", labels, static_cast<double>(count));
  }
  append("_sum", metric.labels, metric.value);
  append("_count", metric.labels, static_cast<double>(metric.buckets.back().second));
}

}  // namespace

void Samples::Histogram(const char* name, const char* help, const LatencyHistogram::Totals& totals,
                        MetricLabels labels) {
  Sample sample{name, help, MetricType::kHistogram, totals.seconds, std::move(labels)};
  for (std::size_t i = 0; i < std::size(kLatencyBounds); ++i) {
    sample.buckets.emplace_back(kLatencyBounds[i], totals.within[i]);
  }
  sample.buckets.emplace_back(std::numeric_limits<double>::infinity(), totals.within.back());
  push_back(std::move(sample));
}

std::string MetricsText(const Samples& samples) {
  std::map<std::string, std::string> families;
  for (const Sample& metric : samples) {
    std::string& family = families[metric.name];
    if (family.empty()) {
      family = absl::StrFormat("# HELP %s %s\n# TYPE %s %s\n", metric.name, metric.help,
                               metric.name, NameOfType(metric.type));
    }
    AppendLines(metric, family);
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
