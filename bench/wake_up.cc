// What wake-ups gain and cost.
//
// WatchLatency: from a write that one server process acknowledged to the event of a watch on an
// idle other one, directly and behind PgBouncer.
// CommitRate: 64 writers with and without wake-ups, while a server process listens and catches up.
// It runs short pairs for 50 s (2 s with BENCH_SMOKE=1) and reports the median of their
// ratios.

#include <algorithm>
#include <cmath>
#include <cstdlib>

#include <absl/strings/str_format.h>
#include <benchmark/benchmark.h>

#include "bench/support/fleet.h"
#include "bench/support/kills.h"
#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "bench/support/replicas.h"
#include "bench/support/report.h"
#include "bench/support/stores.h"
#include "engine/base/check.h"

namespace bench {
namespace {

using support::HaloServer;

constexpr std::size_t kWatchedWrites = 300;
constexpr int kWriters = 64;
constexpr std::size_t kCommandsPerSlice = 640;

void WatchLatency(benchmark::State& state, bool pooled) {
  const auto store = OrDie(support::TestStore::OnPostgres(pooled));
  const auto writer = OrDie(HaloServer::Start(*store));
  const auto reader = StartReplica(*store, pooled);
  const auto watcher = StartWatch(reader->url(), "killswitch");
  support::HttpClient client(writer->url());
  for (auto _ : state) {
    Laps laps(kWatchedWrites);
    const engine::Duration began = Now();
    for (std::size_t write = 1; laps.Take(); ++write) {
      PauseBetweenWrites();
      const auto answer = OrDie(client.Post(absl::StrFormat("/api/v1/experiments/e%d/kill", write),
                                            R"({"reason":"bench"})", HaloServer::Admin()));
      const engine::Duration acknowledged = Now();
      ENGINE_CHECK(answer.status == 200 && watcher->WaitForRecords(write, StepDeadline()));
      laps.Done(acknowledged);
    }
    laps.Report(state, began);
    state.counters.erase("rate");  // The pauses set it.
  }
}

// One side of the comparison: a database, its writers and another replica.
class CommitSide {
 public:
  explicit CommitSide(bool wake_ups) : bench_(store_->owner_url(), wake_ups) {}

  // Runs one slice and returns its commands per second.
  double MeasureRate() {
    // A slice is shorter than the replica's catch-up timer. These reads take the timer's place, so
    // that each side pays for folding its own rows.
    const engine::Thread timer("timer", [this] {
      for (const char* path : {kChannelsPath, "/api/v1/audit?limit=1"}) {
        ENGINE_CHECK(OrDie(client_.Get(path, HaloServer::Admin())).status == 200);
      }
    });
    Laps laps(kCommandsPerSlice);
    const engine::Duration began = Now();
    RunWriters(*committer_, kWriters, laps);
    return kCommandsPerSlice * 1e6 / MicrosSince(began);
  }

 private:
  std::unique_ptr<support::TestStore> store_ = OrDie(support::TestStore::OnPostgres());
  std::unique_ptr<HaloServer> reader_ = StartReplica(*store_, /*pooled=*/false);
  support::HttpClient client_{reader_->url()};
  Workbench bench_;
  // A server also receives its own notifications.
  std::unique_ptr<engine::WakeUpSubscription> subscription_ =
      bench_.store().SubscribeToWakeUps({.catch_up = [] {}, .has_watchers = [] { return false; }});
  std::unique_ptr<engine::Committer> committer_ = bench_.NewCommitter();
};

double Quantile(std::vector<double> values, double share) {
  std::ranges::sort(values);
  const double rank = std::clamp(share, 0.0, 1.0) * static_cast<double>(values.size() - 1);
  return values[static_cast<std::size_t>(std::lround(rank))];
}

void CommitRate(benchmark::State& state) {
  const std::chrono::seconds length(std::getenv("BENCH_SMOKE") != nullptr ? 2 : 50);
  CommitSide sides[] = {CommitSide(false), CommitSide(true)};
  std::vector<double> rates[2];
  std::vector<double> ratios;
  for (auto _ : state) {
    for (Rounds rounds(1, length); rounds.Next();) {
      const std::size_t first = ratios.size() % 2;
      for (const std::size_t side : {first, 1 - first}) {
        rates[side].push_back(sides[side].MeasureRate());
        Pause(std::chrono::milliseconds(12));  // Keeps the last wake-up out of the next slice.
      }
      ratios.push_back(rates[1].back() / rates[0].back());
    }
  }
  state.counters["rate_without"] = Quantile(rates[0], 0.5);
  state.counters["rate_with"] = Quantile(rates[1], 0.5);
  // The median's rank is binomial; this is 1.96 standard deviations of it.
  const double margin = 0.98 / std::sqrt(static_cast<double>(ratios.size()));
  state.SetLabel(absl::StrFormat(
      "with/without: median %.3f, 95%% interval %.3f to %.3f, quartiles %.3f and %.3f, %d pairs",
      Quantile(ratios, 0.5), Quantile(ratios, 0.5 - margin), Quantile(ratios, 0.5 + margin),
      Quantile(ratios, 0.25), Quantile(ratios, 0.75), ratios.size()));
}

BENCHMARK_CAPTURE(WatchLatency, direct, false)->UseManualTime()->Iterations(1);
BENCHMARK_CAPTURE(WatchLatency, pooler, true)->UseManualTime()->Iterations(1);
BENCHMARK(CommitRate)->UseRealTime()->Iterations(1);

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  unsetenv(bench::kFleetVariable);  // The servers would refuse it.
  return bench::RunAll(argc, argv, {});
}
