// What wake-ups gain and cost.
//
// WatchLatency: from a write that one server process acknowledged to the event of a watch on an
// idle other one, directly and behind PgBouncer.
// CommitRate: 64 writers with and without wake-ups, while a server process listens and catches up.

#include <absl/strings/str_format.h>
#include <benchmark/benchmark.h>

#include "bench/support/kills.h"
#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "bench/support/report.h"
#include "bench/support/stores.h"
#include "engine/base/check.h"
#include "engine/base/random.h"
#include "tests/e2e/watcher.h"
#include "tests/support/halo_server.h"
#include "tests/support/poll.h"

namespace bench {
namespace {

using support::HaloServer;

constexpr std::size_t kWatchedWrites = 300;
constexpr int kWriters = 64;
// A run has to span the slow timer, by which the other replica folds the rows without wake-ups.
constexpr std::size_t kCommands = 60'000;

engine::Deadline Patience() {
  return engine::Deadline::After(std::chrono::seconds(30));
}

std::unique_ptr<HaloServer> StartReplica(const support::TestStore& store, const char* mode) {
  auto server = OrDie(HaloServer::Start(store));
  support::HttpClient client(server->url());
  const std::string line = absl::StrFormat("halo_db_wakeup_mode{mode=\"%s\"} 1", mode);
  const auto is_in_mode = [&] {
    return OrDie(client.Get("/metrics", HaloServer::Admin())).body.find(line) != std::string::npos;
  };
  ENGINE_CHECK(support::WaitFor(is_in_mode, Patience()));
  return server;
}

void WatchLatency(benchmark::State& state, bool pooled) {
  const auto store = OrDie(support::TestStore::OnPostgres(pooled));
  const auto writer = OrDie(HaloServer::Start(*store));
  const auto reader = StartReplica(*store, pooled ? "poll" : "listen");
  const e2e::Watcher watcher({.url = [&] { return reader->url(); },
                              .query = "streams=killswitch",
                              .headers = HaloServer::Admin()});
  ENGINE_CHECK(support::WaitFor([&] { return watcher.streams() == 1; }, Patience()));
  support::HttpClient client(writer->url());
  for (auto _ : state) {
    Laps laps(kWatchedWrites);
    const engine::Duration began = Now();
    for (std::size_t write = 1; laps.Take(); ++write) {
      // Random pauses meet every phase of the polling, and sometimes the notifier's interval.
      Pause(std::chrono::microseconds(engine::SystemRandom().Below(40'000)));
      const auto answer = OrDie(client.Post(absl::StrFormat("/api/v1/experiments/e%d/kill", write),
                                            R"({"reason":"bench"})", HaloServer::Admin()));
      const engine::Duration acknowledged = Now();
      ENGINE_CHECK(answer.status == 200 && watcher.WaitForRecords(write, Patience()));
      laps.Done(acknowledged);
    }
    laps.Report(state, began);
    state.counters.erase("rate");  // The pauses set it.
  }
}

void CommitRate(benchmark::State& state, bool wake_ups) {
  const auto store = OrDie(support::TestStore::OnPostgres());
  const auto reader = StartReplica(*store, "listen");
  Workbench bench(store->owner_url(), wake_ups);
  // A server also receives its own notifications.
  const auto subscription =
      bench.store().SubscribeToWakeUps({.catch_up = [] {}, .has_watchers = [] { return false; }});
  const auto committer = bench.NewCommitter();
  OrDie(support::Sql(store->owner_url(), "checkpoint"));  // Keeps one out of the measured time.
  for (auto _ : state) {
    Laps laps(kCommands);
    const engine::Duration began = Now();
    RunWriters(*committer, kWriters, laps);
    laps.Report(state, began);
  }
}

BENCHMARK_CAPTURE(WatchLatency, direct, false)->UseManualTime()->Iterations(1);
BENCHMARK_CAPTURE(WatchLatency, pooler, true)->UseManualTime()->Iterations(1);
BENCHMARK_CAPTURE(CommitRate, with, true)->UseManualTime()->Iterations(1)->Repetitions(7);
BENCHMARK_CAPTURE(CommitRate, without, false)->UseManualTime()->Iterations(1)->Repetitions(7);

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  return bench::RunAll(argc, argv, {{"CommitRate/with", "CommitRate/without"}});
}
