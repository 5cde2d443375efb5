// Store::Health and Store::Metrics report what this process knows, and ask nobody.

#include <set>

#include "engine/base/guard.h"
#include "engine/base/status_message.h"
#include "engine/runtime/metrics.h"
#include "engine/store/call.h"
#include "engine/store/core.h"
#include "engine/store/jobs/event_marks.h"
#include "engine/store/jobs/job_pause.h"
#include "engine/store/jobs/stored_checkpoint.h"
#include "engine/store/own_streams.h"
#include "engine/tables/disk/disk_tables.h"
#include "engine/tables/disk/folder_status.h"
#include "engine/tables/reserved.h"
#include "engine/tables/table_image.h"

namespace engine::inline libhalo {
namespace {

constexpr Duration kMaxHeartbeatAge = std::chrono::seconds(3);
constexpr std::size_t kMaxShown = 100;

absl::Status Readiness(StoreCore& core, const View& view) {
  if (core.timers().is_stopped()) {
    return StoppedError();
  }
  if (!GUARD("library.ready", core.runtime().heartbeat().CanWrite(kMaxHeartbeatAge).ok())) {
    // libpq gives advice on further lines.
    const std::string why = MessageOf(core.runtime().heartbeat().last_failure());
    return absl::UnavailableError("the database has acknowledged no heartbeat for 3 s" +
                                  (why.empty() ? "" : ": " + why.substr(0, why.find('\n'))));
  }
  return CheckHealthy(view);
}

// A checkpoint or a pause that belongs to no listed job becomes a job that nobody leads.
void AddLagsAndPauses(const StoreCore& core, const View& view,
                      std::map<std::string, JobHealth>& jobs) {
  const Catalogue catalogue = core.declared().catalogue();
  const TableTree::Snapshots& checkpoints =
      TableImage::In(view, CheckpointTable()).rows_in_memory();
  std::set<std::string> listed;
  for (const auto& [lease, job] : jobs) {
    for (const auto& [key, stream] : StreamsOfLease(catalogue, lease)) {
      listed.insert(key);
    }
  }
  for (const TableRowPtr& row : checkpoints) {
    if (IsEventMark(row->key)) {
      break;
    }
    if (!listed.contains(row->key) && !IsMarkOfRenaming(row->state.get()) &&
        !StreamsOfLease(catalogue, row->key).empty()) {
      jobs.try_emplace(row->key);
    }
    if (const auto name = PausedNameIn(row->key); name && !listed.contains(*name)) {
      jobs.try_emplace(*name);
    }
  }
  for (auto& [lease, job] : jobs) {
    std::uint64_t lag = 0;
    bool is_subscriber = job.lag.has_value();
    std::vector<std::string> names = {lease};
    for (const auto& [key, stream] : StreamsOfLease(catalogue, lease)) {
      const TableRow* row = FindRowIn(checkpoints, key);
      const auto* done =
          static_cast<const Checkpoint*>(row == nullptr ? nullptr : row->state.get());
      const std::uint64_t end = Raw(view.Find(stream)->position);
      lag += end - std::min(end, done == nullptr ? 0 : Raw(done->position()));
      is_subscriber = is_subscriber || done != nullptr;
      job.parked += CountParked(view, key);
      names.push_back(key);
    }
    job.is_paused = job.is_paused || HasPause(view, names);
    job.lag = is_subscriber ? std::optional(lag) : std::nullopt;
  }
}

void AddStoppedKeys(const TableImage& image, std::vector<StoppedKey>& stopped) {
  const auto shown = image.stopped.Select(kMaxShown);
  for (auto row = image.stopped.begin(); row != shown; ++row) {
    stopped.push_back({image.table->stream.name(), (*row)->key, (*row)->fault});
  }
  for (std::size_t i = 0; i < image.index_faults.size(); ++i) {
    std::size_t left = std::min(image.index_faults[i].refused, kMaxShown);
    const auto add = [&](const TableRow& row, const absl::Status& why) {
      stopped.push_back({image.table->indexes[i].name(), row.key, why});
      return --left > 0;
    };
    if (left > 0) {
      VisitRefusedRows(image.layer, i, add).IgnoreError();
    }
  }
  for (std::size_t i = 0; i < image.derived_faults.size(); ++i) {
    if (!image.derived_faults[i].ok()) {
      stopped.push_back({image.table->derived[i].name(), "", image.derived_faults[i]});
    }
  }
}

// If the disk fails, rows are missing from these lists, and the store is soon not ready.
void AddClashes(const TableImage& image, std::size_t slot, std::vector<Clash>& clashes) {
  const SharedKeyTree::Snapshots& all = image.index_faults[slot].clashes;
  const auto shown = all.Select(kMaxShown);
  for (auto shared = all.begin(); shared != shown; ++shared) {
    Clash& clash = clashes.emplace_back(Clash{image.table->indexes[slot].name(), shared->key, {}});
    const auto add = [&clash](const VisitedRow& entry) {
      clash.rows.emplace_back(entry.key);
      return clash.rows.size() < kMaxShown;
    };
    image.layer.Walk({true, slot}, shared->key, {}, add).IgnoreError();
  }
}

void AddLeaders(const Roster& roster, std::map<std::string, JobHealth>& jobs) {
  const auto heard = roster.heard();
  for (const Roster::Member& member : heard ? heard->Members() : std::vector<Roster::Member>()) {
    for (const std::string& lease : member.leases) {
      if (!lease.starts_with("halo/")) {
        jobs[lease].leader = member.host;
      }
    }
  }
}

std::vector<JobHealth> HealthOfJobs(StoreCore& core, const View& view) {
  std::map<std::string, JobHealth> by_lease;
  core.jobs().List(view, by_lease);
  AddLeaders(core.runtime().roster(), by_lease);
  AddLagsAndPauses(core, view, by_lease);
  core.jobs().Describe(by_lease);
  std::vector<JobHealth> jobs;
  std::vector<std::string> led_elsewhere;
  for (auto& [lease, job] : by_lease) {
    if (!job.is_leading) {
      led_elsewhere.push_back(lease);
    }
    jobs.push_back(std::move(job));
  }
  core.jobs().FetchErrors(std::move(led_elsewhere), core.runtime().engine().key_value(),
                          core.readers());
  return jobs;
}

void AddWriteMetrics(const Committer::Counters& counters, Samples& metrics) {
  metrics.Counter("halo_writes_placed_total",
                  "Writes whose rows the database has numbered and dated.",
                  counters.writes.front());
  for (std::size_t pin = 1; pin < kPinNames.size(); ++pin) {
    metrics.Counter("halo_writes_pinned_total",
                    "Writes that were not placed, by the reason of their batch.",
                    counters.writes[pin], {{"reason", std::string(kPinNames[pin])}});
  }
}

void AddDiskMetrics(const FolderStatus& folder, const MetricLabels& labels, Samples& metrics) {
  metrics.Gauge("halo_disk_file_bytes", "The size of the stream's files after the last flush.",
                folder.file_bytes.load(), labels);
  metrics.Gauge("halo_disk_unflushed_bytes", "An estimate of the rows that wait for a flush.",
                folder.layer_bytes.load(), labels);
  metrics.Counter("halo_disk_flushes_total", "Flushes of changed rows to the local disk.",
                  folder.flushes.load(), labels);
  metrics.Counter("halo_disk_flush_seconds_total", "The time that those flushes have taken.",
                  folder.flush_seconds.load(), labels);
  metrics.Counter("halo_disk_reads_total", "Look-ups, counts and pages from the disk or its cache.",
                  folder.reads.load(), labels);
  metrics.Counter("halo_disk_faults_total", "Times that the stream's folder has failed.",
                  folder.faults.load(), labels);
}

// A table on disk keeps the numbers of its rows in memory, so this reads no disk.
void AddRowCounts(const TableImage& image, Samples& metrics) {
  const Stream& stream = image.table->stream;
  if (Raw(stream.id()) >= kFirstOwnStream) {
    return;
  }
  for (std::size_t slot = stream.definition().spec.keyed ? 0 : 1;
       slot <= image.table->derived.size(); ++slot) {
    if (const auto rows = image.layer.Count({.slot = slot}, std::nullopt, ""); rows.ok()) {
      metrics.Gauge("halo_table_rows", "The rows of the table or derived table.", *rows,
                    {{"table", image.table->TableIn(slot).name()}});
    }
  }
}

void AddOwnMetrics(StoreCore& core, const StoreHealth& health, Samples& metrics) {
  metrics.Gauge("halo_ready", "Whether this process can read and write.",
                health.ready.ok() ? 1 : 0);
  metrics.Gauge("halo_awaits_confirmation",
                "Whether jobs or timers wait after a restore or a loss.",
                health.history.state == HistoryState::kWhole ? 0 : 1);
  metrics.Gauge("halo_view_age_seconds", "The time since the last catch-up.",
                std::chrono::duration<double>(health.view_age).count());
  metrics.Gauge("halo_calls_in_flight", "Async calls whose callbacks have not begun.",
                core.callbacks().in_flight());
  const ViewPtr view = core.runtime().main().Last();
  for (const Stream& stream : core.streams()) {
    const TableImage& image = TableImage::In(*view, stream);
    metrics.Gauge("halo_stopped_keys", "Keys whose record the table's function has refused.",
                  image.stopped.size(), {{"stream", stream.name()}});
    const auto add_stopped = [&metrics](const Stream& model, bool is_stopped) {
      metrics.Gauge("halo_read_model_stopped", "Whether reads of the index or derived table fail.",
                    is_stopped ? 1 : 0, {{"name", model.name()}});
    };
    for (std::size_t i = 0; i < image.derived_faults.size(); ++i) {
      add_stopped(image.table->derived[i], !image.derived_faults[i].ok());
    }
    for (std::size_t i = 0; i < image.index_faults.size(); ++i) {
      const Stream& index = image.table->indexes[i];
      add_stopped(index, !image.stopped.empty() || image.index_faults[i].refused > 0);
      if (index.definition().is_unique) {
        metrics.Gauge("halo_index_clashes", "Keys of the unique index that several rows have.",
                      image.index_faults[i].clashes.size(), {{"index", index.name()}});
      }
    }
    AddRowCounts(image, metrics);
    if (image.folder != nullptr) {
      AddDiskMetrics(*image.folder, {{"stream", stream.name()}}, metrics);
    }
  }
  if (const auto& disk = core.options().on_disk) {
    metrics.Gauge("halo_disk_cache_bytes", "The memory that the cache of the tables on disk uses.",
                  disk->cached_bytes());
  }
  for (const JobHealth& job : health.jobs) {
    const MetricLabels labels = {{"lease", job.lease}};
    metrics.Gauge("halo_job_leading", "Whether this process leads the job.", job.is_leading ? 1 : 0,
                  labels);
    metrics.Gauge("halo_job_failing", "Whether the job's last attempt failed.",
                  job.last_error.ok() ? 0 : 1, labels);
    metrics.Gauge("halo_job_paused", "Whether an operator has paused the job.",
                  job.is_paused ? 1 : 0, labels);
    if (job.lag) {
      metrics.Gauge("halo_job_lag_events", "Events after the job's checkpoint.", *job.lag, labels);
      metrics.Gauge("halo_job_parked_events", "Events that the job has parked.", job.parked,
                    labels);
    }
    if (job.overdue) {
      metrics.Gauge("halo_job_overdue_seconds", "For how long the oldest due row has been due.",
                    std::chrono::duration<double>(*job.overdue).count(), labels);
    }
  }
}

}  // namespace

StoreHealth Store::Health() const {
  const ViewPtr view = core_->runtime().main().Last();
  StoreHealth health{.ready = Readiness(*core_, *view),
                     .view_age = core_->runtime().main().coalescer().Age(),
                     .jobs = HealthOfJobs(*core_, *view),
                     .lost_writes = core_->lost_histories().Compare(*view, core_->streams()),
                     .history = core_->restore_watch().Health()};
  for (const Stream& stream : core_->streams()) {
    const TableImage& image = TableImage::In(*view, stream);
    AddStoppedKeys(image, health.stopped_keys);
    for (std::size_t i = 0; i < image.index_faults.size(); ++i) {
      AddClashes(image, i, health.clashes);
    }
  }
  if (const StateComparer* comparer = core_->runtime().state_comparer()) {
    health.differing_tables = comparer->differences();
  }
  return health;
}

std::string Store::Metrics() const {
  Samples metrics;
  AddRuntimeMetrics(core_->runtime(), metrics);
  AddOwnMetrics(*core_, Health(), metrics);
  AddWriteMetrics(core_->runtime().committer().counters(), metrics);
  metrics.Histogram("halo_commit_duration_seconds",
                    "The time of a transaction, which several writes can share.",
                    core_->runtime().committer().durations());
  core_->watch().AddMetrics(metrics);
  return MetricsText(metrics);
}

}  // namespace engine::inline libhalo
