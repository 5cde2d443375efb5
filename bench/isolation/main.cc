// Times an operator's kills and a quiet team's calls beside each flood in turn
// (docs/reference/performance.md#isolation). Every flood gets a new store and three new replicas.

#include <iostream>
#include <map>

#include <absl/strings/str_format.h>
#include <sys/resource.h>

#include "bench/isolation/floods.h"
#include "bench/isolation/memory.h"
#include "bench/isolation/probes.h"
#include "bench/support/figures.h"
#include "bench/support/fleet.h"
#include "bench/support/loop.h"
#include "bench/support/plot.h"
#include "bench/support/replicas.h"

namespace bench {
namespace {

constexpr char kIsolationUsage[] = R"(usage: ./dev bench isolation [FLAG...]

  --only NAME     run only the flood of this name, or `memory` for the loads that take memory
  --program PATH  measure this halo-server of another build
  --smoke         run small, short floods, which shows that the benchmark works
)";

struct IsolationFlags {
  std::string only;
  std::string program = support::Program("halo-server");
  bool is_smoke = false;
};

struct FloodResult {
  ProbeCalls calm;
  ProbeCalls flooded;
  FloodEnd end;
};

FloodResult RunFlood(const Flood& flood, const IsolationFlags& flags) {
  const FloodSize size = flags.is_smoke ? FloodSize{std::chrono::seconds(2), 40}
                                        : FloodSize{std::chrono::seconds(8), 1};
  HaloSiteOptions options{.program = flags.program, .flags = flood.flags, .team = "busy"};
  options.flags.emplace_back("--log-level=error");
  HaloSite site(options);
  site.AddReplicas(kFleetServers);
  Probes::Fill(site);
  const std::function<FloodEnd()> run = flood.prepare(site, size);
  site.Settle();
  FloodResult result;
  Probes calm(site);
  Pause(size.length / 2);
  result.calm = calm.Stop();
  Probes flooded(site);
  result.end = run();
  result.flooded = flooded.Stop();
  return result;
}

// Nothing is promised while the store does not answer, so a call counts from the end of a stall.
// Returns the latencies in order. That of a failed call is infinite.
std::vector<double> LatenciesOf(const std::vector<TimedCall>& calls, const FloodEnd& end) {
  std::vector<double> micros;
  for (const TimedCall& call : calls) {
    const std::chrono::duration<double, std::micro> stalled =
        end.stall_end.value_or(call.began) - call.began;
    if (const double counted = call.micros - std::max(stalled.count(), 0.0); counted > 0) {
      micros.push_back(call.is_ok || stalled.count() > 0 ? counted : INFINITY);
    }
  }
  std::ranges::sort(micros);
  return micros.empty() ? std::vector<double>{INFINITY} : micros;
}

double P99Of(const std::vector<double>& micros) {
  return micros[micros.size() * 99 / 100];
}

std::string LatencyText(double micros) {
  return std::isinf(micros) ? "failed" : TimeText(micros);
}

// Each point is the slowest call that began in its quarter of a second.
PlotLine LineOf(const char* label, const std::vector<TimedCall>& calm,
                const std::vector<TimedCall>& flooded) {
  std::map<double, double> slowest;
  for (const auto* calls : {&calm, &flooded}) {
    for (const TimedCall& call : *calls) {
      const auto quarter = (call.began - calm.front().began) / std::chrono::milliseconds(250);
      double& point = slowest[static_cast<double>(quarter) / 4];
      point = std::max(point, call.micros / 1000);
    }
  }
  return {label, {slowest.begin(), slowest.end()}};
}

// Prints the flood's row, and returns whether it meets its musts.
bool ReportFlood(const std::string& name, const FloodResult& result) {
  const double slowest = LatenciesOf(result.flooded.of_operator, result.end).back();
  const double calm = P99Of(LatenciesOf(result.calm.of_team, {}));
  const std::vector<double> of_team = LatenciesOf(result.flooded.of_team, result.end);
  const double p99 = P99Of(of_team);
  const double recovery = std::chrono::duration<double, std::micro>(result.end.recovery).count();
  const bool is_met = slowest <= 1e6 && p99 <= std::max(20 * calm, 5e5) &&
                      !std::isinf(of_team.back()) && recovery <= 2e6;
  std::cout << absl::StrFormat(
                   "| %s | %s%s | %s | %s | %s | %.3g | %s |\n", name, result.end.work,
                   result.end.stall_end ? "; writes are back after " + TimeText(recovery) : "",
                   LatencyText(slowest), LatencyText(calm), LatencyText(p99), p99 / calm,
                   is_met ? "met" : "MISSED")
            << std::flush;
  return is_met;
}

int MeasureIsolation(const IsolationFlags& flags, const std::string& own_path) {
  std::vector<Flood> floods = Floods();
  std::erase_if(
      floods, [&](const Flood& flood) { return !flags.only.empty() && flood.name != flags.only; });
  if (floods.empty()) {
    std::cerr << "error: no flood is called " << flags.only << "\n";
    return 2;
  }
  std::cout << "| flood | its work | slowest kill or proven read | quiet team's p99 before | "
               "beside it | ratio | musts |\n"
               "| --- | --- | --: | --: | --: | --: | --- |\n";
  std::vector<PlotPanel> panels;
  bool meets_all = true;
  for (const Flood& flood : floods) {
    const FloodResult result = RunFlood(flood, flags);
    meets_all = ReportFlood(flood.name, result) && meets_all;
    panels.push_back({flood.name,
                      {LineOf("quiet team ", result.calm.of_team, result.flooded.of_team),
                       LineOf("operator ", result.calm.of_operator, result.flooded.of_operator)}});
  }
  const bool is_saved = SavePlot(
      PlotOverTime(
          "The slowest call of each quarter of a second, in ms, before and during each flood",
          {"second", 4}, panels),
      own_path);
  return is_saved && (meets_all || flags.is_smoke) ? 0 : 1;
}

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  unsetenv(bench::kFleetVariable);  // The servers would refuse it.
  bench::IsolationFlags flags;
  for (int i = 1; i < argc; ++i) {
    const std::string_view word = argv[i];
    if (word == "--smoke") {
      flags.is_smoke = true;
    } else if ((word == "--only" || word == "--program") && i + 1 < argc) {
      (word == "--only" ? flags.only : flags.program) = argv[++i];
    } else {
      std::cerr << bench::kIsolationUsage;
      return word == "--help" ? 0 : 2;
    }
  }
  bench::AllowManyConnections();
  if (rlimit files{};
      !flags.is_smoke && (getrlimit(RLIMIT_NOFILE, &files) != 0 || files.rlim_cur < 14'000)) {
    std::cerr << "error: the limit of open files must be at least 14000\n";
    return 2;
  }
  const int code = flags.only == "memory" ? 0 : bench::MeasureIsolation(flags, argv[0]);
  if (!flags.only.empty() && flags.only != "memory") {
    return code;
  }
  std::cout << "\n";
  const bool is_met = bench::MeasureClientMemory(flags.program, flags.is_smoke ? 40 : 1);
  return is_met || flags.is_smoke ? code : 1;
}
