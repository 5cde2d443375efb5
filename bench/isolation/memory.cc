#include "bench/isolation/memory.h"

#include <csignal>
#include <fstream>
#include <iostream>

#include <absl/strings/str_format.h>

#include "bench/isolation/crowd.h"
#include "bench/load/halo_site.h"
#include "bench/support/figures.h"
#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "tests/support/paths.h"

namespace bench {
namespace {

constexpr double kChartLimitMiB = 512;
constexpr engine::Duration kLoadLength = std::chrono::seconds(12);
constexpr std::chrono::seconds kStallLength(4);

double PeakMiBOf(const support::Process& process) {
  std::ifstream status(absl::StrFormat("/proc/%d/status", process.pid()));
  std::string word;
  while (status >> word && word != "VmHWM:") {
  }
  double kibibytes = INFINITY;
  status >> kibibytes;
  return kibibytes / 1024;
}

std::string SpecOfBytes(std::size_t bytes) {
  return R"({"text":")" + std::string(bytes, 'x') + "\"}";
}

std::string SpecOfNumbers(std::size_t bytes, const std::string& number) {
  std::string spec = R"({"numbers":[0)";
  while (spec.size() < bytes) {
    spec += "," + number;
  }
  return spec + "]}";
}

support::HttpRequest NewClusterWith(const std::string& spec) {
  static std::size_t names = 0;
  return {"POST", support::kClusters,
          absl::StrFormat(R"({"kind":"Cluster","name":"held-%d","spec":%s})", ++names, spec)};
}

// Stores the resources, and returns the path of a watch from before them.
std::string StoreAndWatch(const HaloSite& site, std::size_t count, std::size_t spec_bytes) {
  constexpr std::string_view kCursor = "X-Halo-Cursor: ";
  const std::string head =
      CallOnce(site.target(), 0, {"GET", std::string(support::kClusters) + "?size=1"}).head;
  const std::size_t start = head.find(kCursor) + kCursor.size();
  HttpLoad(site.target(), 4).RunCount(count, [spec_bytes](std::size_t /*server*/) {
    return LoadCall{NewClusterWith(SpecOfBytes(spec_bytes)), Expecting(201)};
  });
  return "/api/v1/watch?cursor=" + head.substr(start, head.find('\r', start) - start);
}

struct NamedCrowd {
  const char* name;
  std::unique_ptr<ClientCrowd> crowd;
  engine::Duration ramp = {};
};

// The replica restarts, so that the watches are behind what it has in memory.
std::vector<NamedCrowd> GatherCrowds(HaloSite& site, std::size_t divisor) {
  const std::string large_watch = StoreAndWatch(site, 4, 900'000);
  const std::string small_watch = StoreAndWatch(site, 2000 / divisor, 1000);
  StoreAndWatch(site, 100, 20'000);
  site.RemoveLastReplica();
  site.AddReplicas(1);
  const std::string clusters = support::kClusters;
  const std::string id =
      CallOnce(site.target(), 0, NewClusterWith("{}")).body.substr(sizeof(R"({"id":)"), 36);
  const auto crowd = [&](std::size_t count, const support::HttpRequest& request,
                         ClientCrowd::Reading reading = ClientCrowd::Reading::kEverything) {
    return std::make_unique<ClientCrowd>(site.target(), std::max<std::size_t>(count / divisor, 1),
                                         request, reading);
  };
  std::vector<NamedCrowd> crowds;
  crowds.push_back({"lists of 2 MB", crowd(300, {"GET", clusters + "?size=100"}), kStallLength});
  crowds.push_back({"", crowd(450, {"GET", small_watch}, ClientCrowd::Reading::kNothing)});
  crowds.push_back({"", crowd(450, {"GET", large_watch}, ClientCrowd::Reading::kNothing)});
  crowds.push_back({"watches that read", crowd(100, {"GET", small_watch})});
  crowds.push_back(
      {"patches of 206 kB",
       crowd(2000, {"PATCH", clusters + "/" + id, R"({"spec":)" + SpecOfBytes(206'000) + "}"}),
       kStallLength});
  crowds.push_back({"8 MB of numbers", crowd(20, NewClusterWith(SpecOfNumbers(8'000'000, "0")))});
  crowds.push_back({"7 MB of longer numbers",
                    crowd(200, NewClusterWith(SpecOfNumbers(7'000'000, "1234567"))),
                    kLoadLength / 2});
  return crowds;
}

// Returns the slowest kill, counted from the end of the stall if it began before that.
double KillBesideStall(const HaloSite& site) {
  std::atomic<engine::Duration> stall_end;
  engine::Thread locker("locker", [&] {
    OrDie(support::Sql(
        site.database_url(),
        absl::StrFormat(
            "begin; select pg_advisory_xact_lock('halo_journal'::regclass::oid::int4, 0);"
            " select pg_sleep(%d); commit",
            kStallLength.count())));
    stall_end = Now();
  });
  std::vector<std::pair<engine::Duration, engine::Duration>> kills;
  for (const engine::Duration end = Now() + kLoadLength; Now() < end;) {
    const engine::Duration began = Now();
    const std::string path = absl::StrFormat("/api/v1/experiments/trial-%d/kill", kills.size());
    ExpectStatus(site.CallAsOperator(0, {"POST", path, R"({"reason":"load"})"}), 200);
    kills.emplace_back(began, Now());
    Pause(std::chrono::milliseconds(50));
  }
  locker.Join();
  engine::Duration slowest = {};
  for (const auto& [began, ended] : kills) {
    slowest = std::max(slowest, ended - std::max(began, stall_end.load()));
  }
  return std::chrono::duration<double, std::micro>(slowest).count();
}

bool MeasureReplica(const std::string& program, bool has_tls, std::size_t divisor) {
  HaloSite site({.program = program, .is_secure = has_tls, .flags = {"--log-level=error"}});
  site.AddReplicas(1);
  const std::vector<NamedCrowd> crowds = GatherCrowds(site, divisor);
  const double before = PeakMiBOf(site.replica(0));
  for (const NamedCrowd& one : crowds) {
    one.crowd->Start(one.ramp);
  }
  const double slowest = KillBesideStall(site);
  std::string answers;
  for (const NamedCrowd& one : crowds) {
    if (const std::string outcomes = one.crowd->Stop(); *one.name != '\0') {
      absl::StrAppendFormat(&answers, "%s%s: %s", answers.empty() ? "" : "; ", one.name, outcomes);
    }
  }
  const double peak = PeakMiBOf(site.replica(0));
  const bool is_met = peak < kChartLimitMiB && slowest <= 1e6;
  std::cout << absl::StrFormat("| %s | %.0f MiB | %.0f MiB | %s | %s | %s |\n",
                               has_tls ? "with TLS" : "without TLS", before, peak,
                               TimeText(slowest), answers, is_met ? "met" : "MISSED")
            << std::flush;
  return is_met;
}

}  // namespace

bool MeasureClientMemory(const std::string& program, std::size_t divisor) {
  std::signal(SIGPIPE, SIG_IGN);  // The replica closes connections while they send.
  std::cout << "| replica | memory before | its peak | slowest kill | responses | musts |\n"
               "| --- | --: | --: | --: | --- | --- |\n";
  const bool meets_plain = MeasureReplica(program, /*has_tls=*/false, divisor);
  return MeasureReplica(program, /*has_tls=*/true, divisor) && meets_plain;
}

}  // namespace bench
