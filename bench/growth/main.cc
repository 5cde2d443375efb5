// Measures how time and memory grow, prints a table and draws a plot. Exits with 1 if one of them
// outgrows n log n.
//
//   BENCH_PLOT=FILE  where the plot goes (growth_bench.svg beside the program)
//   BENCH_SMOKE=1    small sizes

#include <algorithm>
#include <cstdlib>
#include <iostream>

#include "bench/growth/cases.h"
#include "bench/support/fleet.h"
#include "bench/support/plot.h"
#include "bench/support/replicas.h"
#include "engine/base/logging.h"

namespace bench {
namespace {

struct GrowthCase {
  const char* what_grows;
  const char* what_is_timed;
  Point (*measure)(std::size_t size);
  std::vector<std::size_t> sizes;
};

std::vector<Series> MeasureAll(bool is_smoke) {
  const GrowthCase cases[] = {
      {"records", "a start without a snapshot", GrowRecords, {10'000, 100'000, 1'000'000}},
      {"devices", "enrolling all of them", GrowDevices, {1000, 10'000, 100'000}},
      {"readers", "a GET at latest, p50", GrowReaders, {10, 100, 1000}},
      {"watchers", "a kill, to the last watcher", GrowWatchers, {10, 100, 1000}},
      {"replicas", "a write, then a read on each", GrowReplicas, {2, 4, 8, 16}},
  };
  std::vector<Series> all;
  for (const GrowthCase& one : cases) {
    all.push_back({one.what_grows, one.what_is_timed, {}});
    for (const std::size_t size : is_smoke ? std::vector<std::size_t>{2, 4} : one.sizes) {
      std::cerr << "measuring: " << size << " " << one.what_grows << "\n";
      all.back().points.push_back(one.measure(size));
    }
  }
  return all;
}

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  if (argc > 1) {
    std::cerr << "error: the growth benchmark takes no flags\n";
    return 2;
  }
  unsetenv(bench::kFleetVariable);  // The servers would refuse it.
  engine::SetLogLevel(engine::Severity::kWarning);
  bench::AllowManyConnections();
  const auto all = bench::MeasureAll(std::getenv("BENCH_SMOKE") != nullptr);
  std::cout << "\n" << bench::GrowthTable(all);
  const bool is_saved = bench::SavePlot(bench::GrowthPlot(all), argv[0]);
  return is_saved && std::ranges::none_of(all, bench::GrowsTooFast) ? 0 : 1;
}
