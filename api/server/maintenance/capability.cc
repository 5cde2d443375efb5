#include "api/server/maintenance/capability.h"

#include "api/dispatch/commit.h"
#include "api/replica/leader_job.h"
#include "api/server/maintenance/compaction_lag.h"
#include "api/server/maintenance/order_time.h"
#include "engine/runtime/checkpoint_monitor.h"
#include "projections/expiry.h"

namespace api {
namespace {

// The leader of compaction removes lapsed keys once an hour, one transaction at each call.
void RemoveLapsedKeys(Store& store, const engine::Elector& elector, engine::Deadline& due) {
  if (!due.HasPassed() || !elector.state().leading) {
    return;
  }
  const absl::StatusOr<engine::Timestamp> now = store.clock().Now();
  if (!now.ok()) {
    due = engine::Deadline::After(std::chrono::seconds(10));
    return;
  }
  // A small jump goes unnoticed, and must not end a revocation early.
  const auto propose = std::bind_front(
      projections::ProposeExpiry, engine::Timestamp{now->micros - engine::kClockTolerance.count()});
  // A look at the last view spares the journal's lock when there is nothing to do.
  engine::Footprint unused;
  const engine::ViewPtr view = store.main().Last();
  if (propose(engine::DecideContext{*view, *now, unused}).records.empty()) {
    due = engine::Deadline::After(std::chrono::hours(1));
    return;
  }
  Commit(store.committer(), propose, engine::Deadline::After(std::chrono::seconds(2)))
      .IgnoreError();
}

}  // namespace

void AddClockSkew(const engine::ClockSkew& skew, Samples& samples) {
  if (const std::optional<double> seconds = skew.seconds()) {
    samples.Gauge("halo_clock_skew_seconds",
                  "How far the store's clock is ahead of this machine's.", *seconds);
  }
}

std::vector<Flag> MaintenanceCapability::Flags() {
  const auto set_retentions = [this](const std::string& text) -> absl::Status {
    ASSIGN_OR_RETURN(compaction.named, engine::ParseRetentions(schemas::Streams(), text));
    return absl::OkStatus();
  };
  return {
      {{"retention", "", "", "STREAM=AGE,...",
        "how long all replicas keep replaced records (as last set, or resources=30d)"},
       set_retentions},
      {{"lease-ttl", "", "", "DURATION",
        "how long replicas wait before replacing a lost leader; the same on all replicas (15s)"},
       DurationIn(compaction.lease_ttl, "1s", "1h")},
      {{"confirm-time", "", "", "TIME", kConfirmTimeHelp}, ConfirmedTimeTo(confirmed_time)},
      {{"checkpoints", "", "", "BOOL",
        "false: write no checkpoints, and read every record before serving (true)"},
       SwitchTo(checkpoints.enabled)},
  };
}

void MaintenanceCapability::Install(Host& host) const {
  engine::TrustedClock& clock = host.store.clock();
  const auto& compactor = host.store.runtime().StartMaintenance(compaction);
  host.Keep<Ticker>("expiry", std::chrono::seconds(1),
                    std::bind_front(RemoveLapsedKeys, std::ref(host.store),
                                    std::cref(compactor.elector()), engine::Deadline::After({})));
  const auto& order_time =
      host.Keep<OrderTimeMonitor>(host.store.main().follower(), compactor.clock_skew());
  const auto& lag = host.Keep<CompactionLagMonitor>(host.store.journal(), compactor.retentions());
  host.metrics.emplace_back([&compactor, &order_time, &clock, &lag](Samples& samples) {
    lag.AddSamples(samples);
    samples.Gauge("halo_removal_paused", "1 while a doubtful clock stops all removal by age.",
                  clock.is_paused());
    samples.Counter("halo_compacted_rows_total", "Replaced records that this process removed.",
                    compactor.counters().removed);
    samples.Gauge("halo_order_time_ahead_seconds",
                  "How far the newest row lies ahead of the store's clock.",
                  order_time.SecondsAhead());
    AddLeader(compactor.elector(), samples);
    AddClockSkew(compactor.clock_skew(), samples);
  });
  if (const engine::CheckpointMonitor* monitor = host.store.runtime().checkpoints()) {
    host.metrics.emplace_back([monitor](Samples& samples) {
      samples.Gauge("halo_checkpoint_faults",
                    "Streams in which a damaged old row or a wrong checkpoint was found.",
                    static_cast<double>(monitor->faults()));
    });
  }
}

}  // namespace api
