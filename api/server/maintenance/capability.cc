#include "api/server/maintenance/capability.h"

#include "api/dispatch/commit.h"
#include "api/dispatch/leader_job.h"
#include "api/server/maintenance/order_time.h"
#include "api/server/maintenance/sweeper.h"
#include "projections/expiry.h"

namespace api {
namespace {

// The leader of compaction removes lapsed keys once an hour, one transaction at each call.
void RemoveLapsedKeys(Store& store, const engine::Elector& elector, engine::Deadline& due) {
  if (!due.HasPassed() || !elector.state().leading) {
    return;
  }
  // A look at the last view spares the journal's lock when there is nothing to do.
  engine::Footprint unused;
  const engine::ViewPtr view = store.main().Last();
  if (projections::ProposeExpiry({*view, engine::SystemClock().Now(), unused}).records.empty()) {
    due = engine::Deadline::After(std::chrono::hours(1));
    return;
  }
  Commit(store.committer(), projections::ProposeExpiry,
         engine::Deadline::After(std::chrono::seconds(2)))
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
    ASSIGN_OR_RETURN(compaction.retentions, engine::ParseRetentions(schemas::Streams(), text));
    return absl::OkStatus();
  };
  return {
      {{"retention", "", "", "STREAM=AGE,...",
        "how long replaced records are kept (resources=30d)"},
       set_retentions},
      {{"lease-ttl", "", "", "DURATION",
        "how long replicas wait before replacing a lost leader; the same on all replicas (15s)"},
       DurationIn(compaction.lease_ttl, "1s", "1h")},
  };
}

void MaintenanceCapability::Install(Host& host) const {
  host.Keep<Sweeper>(host.store.engine().key_value());
  const auto& compactor = host.Keep<Compaction>(host.store.engine(), compaction);
  host.Keep<Ticker>("expiry", std::chrono::seconds(1),
                    std::bind_front(RemoveLapsedKeys, std::ref(host.store),
                                    std::cref(compactor.elector()), engine::Deadline::After({})));
  const auto& order_time =
      host.Keep<OrderTimeMonitor>(host.store.main().follower(), compactor.clock_skew());
  host.metrics.emplace_back([&compactor, &order_time](Samples& samples) {
    samples.Counter("halo_compacted_rows_total", "Replaced records that this process removed.",
                    compactor.counters().removed);
    samples.Gauge("halo_order_time_ahead_seconds",
                  "How far the newest row lies ahead of the store's clock.",
                  order_time.SecondsAhead());
    AddLeader(compactor.elector(), samples);
    AddClockSkew(compactor.clock_skew(), samples);
  });
}

}  // namespace api
