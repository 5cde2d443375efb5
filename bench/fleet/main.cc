// Three days of a fleet in compressed time. It prints and plots the size of the database, the
// server's memory, and how long a replica without a cache takes to start beside the load.
// docs/fleet-sizing.md has the method. It exits with 1 if the server cannot keep the pace.
//
//   BENCH_PLOT=FILE           where the plot goes (fleet_bench.svg beside the program)
//   BENCH_PAYLOADS=FOLDER     takes the bodies from cluster.json and nodepool.json there
//   HALO_BENCH_CLUSTERS=N     the number of clusters, each with one node pool (500)
//   HALO_BENCH_DAY_SECONDS=N  how long a simulated day takes (600)
//   HALO_BENCH_HOURS=N        the simulated time (72)

#include <fstream>
#include <iostream>

#include <unistd.h>

#include "bench/fleet/workload.h"
#include "bench/support/figures.h"
#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "bench/support/plot.h"
#include "bench/support/size.h"
#include "engine/base/logging.h"
#include "engine/base/text.h"

namespace bench {
namespace {

constexpr int kHoursPerSample = 6;

struct FleetSample {
  int hour = 0;
  std::uint64_t reports = 0;
  double database_mb = 0;
  double memory_mb = 0;
  double start_seconds = 0;
};
using FleetSamples = std::vector<FleetSample>;

// The default bodies are about as large as those with which HyperFleet tests its API.
std::string LoadPayload(const char* kind, int default_fields) {
  if (const char* const folder = std::getenv("BENCH_PAYLOADS")) {
    const std::string path = absl::StrFormat("%s/%s.json", folder, engine::LowerCase(kind));
    std::ifstream input(path);
    std::string body(std::istreambuf_iterator<char>(input), {});
    if (body.find("NAME") == std::string::npos) {
      OrDie(absl::InvalidArgumentError(path + " is unreadable, or has no NAME to replace"));
    }
    return body.starts_with("\xEF\xBB\xBF") ? body.substr(3) : body;
  }
  std::string spec = R"("version":"1.30")";
  for (int i = 0; i < default_fields; ++i) {
    absl::StrAppendFormat(&spec, R"(,"network-%1$d":{"cidr":"10.%1$d.0.0/16"})", i);
  }
  return absl::StrFormat(R"({"kind":"%s","name":"fleet-NAME","spec":{%s},
                             "labels":{"env":"prod","shard":"1","team":"core"}})",
                         kind, spec);
}

double ResidentMegabytes(support::HaloServer& server) {
  double pages = 0;
  std::ifstream(absl::StrFormat("/proc/%d/statm", server.process().pid())) >> pages >> pages;
  return pages * getpagesize() / 1e6;
}

FleetSample TakeSample(const FleetWorkload& fleet, int hour) {
  FleetSample sample{hour, fleet.reports(), fleet.DatabaseBytes() / 1e6,
                     ResidentMegabytes(fleet.server())};
  const engine::Duration began = Now();
  const auto replica = fleet.StartServer();
  sample.start_seconds = MicrosSince(began) / 1e6;
  OrDie(replica->Stop());
  std::cout << absl::StrFormat("| %d | %s | %s | %s | %s |\n", hour, WithCommas(sample.reports),
                               Rounded(sample.database_mb), Rounded(sample.memory_mb),
                               Rounded(sample.start_seconds))
            << std::flush;
  return sample;
}

void PrintRatios(const FleetSamples& samples) {
  const auto day = [&samples](int number) { return samples.at(number * 24 / kHoursPerSample); };
  // Compaction removes nothing on the first day.
  const FleetSample grown = samples.back().hour >= 24 ? day(1) : samples.back();
  const double bytes = (grown.database_mb - day(0).database_mb) * 1e6;
  std::cout << "bytes stored for a repeated report: "
            << Rounded(bytes / static_cast<double>(grown.reports - day(0).reports)) << "\n";
  if (samples.back().hour >= 24) {
    std::cout << "start after a day, against day 0: "
              << Rounded(day(1).start_seconds / day(0).start_seconds) << "x\n";
  }
  if (samples.back().hour >= 72) {
    std::cout << "database on day 3, against day 2: "
              << Rounded(day(3).database_mb / day(2).database_mb) << "x\n";
  }
}

std::string FleetPlot(int clusters, const FleetSamples& samples) {
  std::vector<PlotPanel> panels;
  for (const auto& [title, figure] :
       {std::pair{"Database, MB", &FleetSample::database_mb},
        {"Resident memory, MB", &FleetSample::memory_mb},
        {"Start without a cache, seconds", &FleetSample::start_seconds}}) {
    PlotLine line;
    for (const FleetSample& sample : samples) {
      line.points.emplace_back(sample.hour / 24.0, sample.*figure);
    }
    panels.push_back({title, {line}});
  }
  return PlotOverDays(WithCommas(clusters) + " clusters with a node pool each; one in fifty fails",
                      1, panels);
}

int RunFleet(const std::string& program) {
  const int hours = TakeSize("HALO_BENCH_HOURS", 72);
  const FleetOptions options{TakeSize("HALO_BENCH_CLUSTERS", 500),
                             std::chrono::seconds(TakeSize("HALO_BENCH_DAY_SECONDS", 600)),
                             LoadPayload("Cluster", 20), LoadPayload("NodePool", 5)};
  FleetWorkload fleet(options);
  std::cout << "| hour | reports | database, MB | memory, MB | start, s |\n"
               "| --: | --: | --: | --: | --: |\n";
  const engine::Duration began = Now();
  const auto time_of = [&](int hour) { return began + fleet.RealTimeOf(std::chrono::hours(hour)); };
  FleetSamples samples;
  engine::Thread load("load", [&] { fleet.Run(std::chrono::hours(hours)); });
  for (int hour = 0; hour < hours; hour += kHoursPerSample) {
    Pause(time_of(hour) - Now());
    samples.push_back(TakeSample(fleet, hour));
  }
  load.Join();
  const bool is_late = Now() > time_of(hours + 1);
  samples.push_back(TakeSample(fleet, hours));
  std::cout << absl::StrFormat("\n%s searches, %s watch events\n", WithCommas(fleet.searches()),
                               WithCommas(fleet.watch_events()));
  PrintRatios(samples);
  if (is_late) {
    std::cerr << "error: the server fell over a simulated hour behind, so the figures are too "
                 "low; raise HALO_BENCH_DAY_SECONDS\n";
  }
  return SavePlot(FleetPlot(options.clusters, samples), program) && !is_late ? 0 : 1;
}

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  if (argc > 1) {
    std::cerr
        << "error: the fleet benchmark takes no flags; docs/fleet-sizing.md has its variables\n";
    return 2;
  }
  unsetenv("HALO_BENCH_RESOURCES");  // The servers would refuse it.
  engine::SetLogLevel(engine::Severity::kWarning);
  return bench::RunFleet(argv[0]);
}
