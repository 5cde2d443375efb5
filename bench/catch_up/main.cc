// Catch-up latency on Postgres, direct and through PgBouncer; cases.h describes the method.
// The shorter history is also measured with 1 ms more for each round trip to the database.
//
//   BENCH_PLOT=FILE  where the plot goes (catch_up_bench.svg beside the program)
//   BENCH_SMOKE=1    small histories and few samples
//
// The names lack HALO_, because the servers inherit them and refuse unknown HALO_ variables.

#include <cstdlib>
#include <iostream>

#include <absl/strings/str_format.h>

#include "bench/catch_up/cases.h"
#include "bench/catch_up/output.h"
#include "bench/support/figures.h"
#include "bench/support/fleet.h"
#include "bench/support/plot.h"

namespace bench {
namespace {

// The cases must run in this order: the history only grows, and commits end its known backlog.
void RegisterCases(History& history, std::size_t records, const std::vector<Route>& routes,
                   engine::Duration length, std::vector<CaseResult>& results) {
  const auto add = [&](Route route, const std::string& name, auto measure, auto... arguments) {
    const std::string setting = WithCommas(records) + " records, " +
                                (route.is_pooled ? "PgBouncer" : "direct") +
                                (route.is_delayed ? ", 1 ms" : "");
    const auto run = [=, &history, &results](benchmark::State& state) {
      history.GrowTo(records);
      for (auto _ : state) {
        Timings timings = measure(history, route, arguments...);
        const auto reads = static_cast<double>(timings.halo_us.size());
        const std::string queries =
            absl::StrFormat("%.2g (%.2g)", timings.queries / reads, timings.statements / reads);
        results.push_back({setting, name, Summarize(length, timings.halo_us),
                           Summarize(length, timings.floor_us),
                           timings.statements > 0 ? queries : ""});
        state.SetIterationTime(results.back().halo.p50_us / 1e6);
        state.counters["p99_us"] = results.back().halo.p99_us;
        state.counters["floor_p50_us"] = results.back().floor.p50_us;
      }
    };
    benchmark::RegisterBenchmark((setting + "/" + name).c_str(), run)
        ->UseManualTime()
        ->Iterations(1);
  };
  for (const Route route : routes) {
    for (const std::size_t backlog : kBacklogs) {
      const std::string name = WithCommas(backlog) + " behind, ";
      const engine::Duration time = backlog > 100 ? 2 * length : length;
      add(route, name + "1 reader", MeasureReads, backlog, 1U, time);
      add(route, name + "64 readers", MeasureReads, backlog, 64U, time);
    }
  }
  for (const Route route : routes) {
    for (const std::size_t replicas : {2U, 8U}) {
      const std::string among = absl::StrFormat(", %d replicas", replicas);
      add(route, "commit to read" + among, MeasureCommits, replicas, false, 2 * length);
      add(route, "commit to watch" + among, MeasureCommits, replicas, true, 2 * length);
    }
  }
}

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  unsetenv(bench::kFleetVariable);  // The servers would refuse it.
  benchmark::Initialize(&argc, argv);
  if (benchmark::ReportUnrecognizedArguments(argc, argv)) {
    return 2;
  }
  const bool smoke = std::getenv("BENCH_SMOKE") != nullptr;
  const std::chrono::milliseconds length(smoke ? 100 : 1800);
  bench::History history;
  std::vector<bench::CaseResult> results;
  const std::vector<bench::Route> near = {{}, {.is_pooled = true}};
  std::vector<bench::Route> all = near;
  all.insert(all.end(), {{.is_delayed = true}, {.is_pooled = true, .is_delayed = true}});
  bench::RegisterCases(history, smoke ? 15'000 : 100'000, all, length, results);
  bench::RegisterCases(history, smoke ? 30'000 : 1'000'000, near, length, results);
  benchmark::RunSpecifiedBenchmarks();
  if (results.empty()) {
    return 0;
  }
  std::cout << "\nThe records fetched are updates of 1,000 resources with 1 kB specs; the older "
               "history is mostly kills.\n\"Behind\" cases run in process, \"commit\" cases over "
               "HTTP. The floor is one tail query for the same rows.\n"
            << bench::MarkdownTable(results);
  return bench::SavePlot(bench::SvgPlot(results), argv[0]) ? 0 : 1;
}
