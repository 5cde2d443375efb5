// What a fleet of 100,000 devices costs (1,000 and seconds with BENCH_SMOKE=1).
//
// EnrollAndRevoke: both operations, in turn on this fleet and on one that starts with ten devices.
// AuthenticatedGet: the ring with each device's token in turn, against the same handler after the
// same catch-up without a credential.
// SteadyLoad: for ten minutes, each device asks for its ring every minute and reports every 15.

#include <cstdlib>
#include <fstream>
#include <iterator>

#include <absl/strings/str_format.h>
#include <unistd.h>

#include "api/control/devices/handlers.h"
#include "api/server/server.h"
#include "bench/devices/site.h"
#include "bench/support/figures.h"
#include "bench/support/fleet.h"
#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "bench/support/report.h"
#include "bench/support/stores.h"
#include "bench/support/wrk.h"
#include "engine/base/logging.h"

namespace bench {
namespace {

bool IsSmoke() {
  return std::getenv("BENCH_SMOKE") != nullptr;
}

const Site& LargeSite() {
  static const Site site(IsSmoke() ? 1000 : 100'000);
  return site;
}

void EnrollAndRevoke(benchmark::State& state) {
  const Site small(10);
  support::HttpClient clients[] = {support::HttpClient(small.replicas[0]->url()),
                                   support::HttpClient(LargeSite().replicas[0]->url())};
  std::map<std::string, std::vector<double>> micros;
  for (auto _ : state) {
    for (int round = 0; round < 200; ++round) {
      const std::string side = round % 2 == 0 ? "small" : "large";
      engine::Duration began = Now();
      const EnrolledDevice device = EnrollDevice(clients[round % 2]);
      micros["enroll_us_" + side].push_back(MicrosSince(began));
      began = Now();
      RevokeDevice(clients[round % 2], device);
      micros["revoke_us_" + side].push_back(MicrosSince(began));
    }
  }
  for (const auto& [name, values] : micros) {
    state.counters[name] = Median(values);
  }
}

void AuthenticatedGet(benchmark::State& state) {
  const Site& site = LargeSite();
  Workbench bench(site.store->owner_url());
  api::ServerOptions options{.listen = "127.0.0.1:0"};
  options.of<api::PolicyCapability>().directory = SitePolicy();
  const auto server = OrDie(api::Server::Start(bench.store(), options));
  // No request has come yet, so the table of routes may still grow.
  const auto show = [](const api::Call& call, const auto&) { return api::ShowRing(call); };
  server->host().routes.Add(
      {{api::Method::kGet, "/api/v1/fleet/open", api::Access::kPublic, api::ProvenRead{show}}});
  WrkOptions open{
      .url = "http://" + server->address(), .paths = {"/api/v1/fleet/open"}, .connections = 64};
  WrkOptions with_token = open;
  with_token.paths.clear();
  for (const EnrolledDevice& device : site.devices) {
    with_token.paths.push_back("/api/v1/fleet/ring " + device.token);
  }
  // The first use of each token writes a sighting, which happens once in ten minutes.
  with_token.seconds = IsSmoke() ? 1 : 8;
  RunWrk(with_token, site.store->directory());
  with_token.seconds = open.seconds = IsSmoke() ? 1 : 2;
  std::vector<double> rates;
  std::vector<double> ratios;
  for (auto _ : state) {
    for (int pair = 0; pair < (IsSmoke() ? 1 : 9); ++pair) {
      rates.push_back(RunWrk(with_token, site.store->directory()).rate);
      ratios.push_back(rates.back() / RunWrk(open, site.store->directory()).rate);
    }
  }
  state.counters["rate"] = Median(rates);
  state.SetLabel(absl::StrFormat("with/without a token: median %.2f, from %.2f to %.2f",
                                 Median(ratios), std::ranges::min(ratios),
                                 std::ranges::max(ratios)));
}

std::vector<std::string> WordsOfProcess(const std::string& pid, const std::string& file) {
  std::ifstream input("/proc/" + pid + "/" + file);
  return {std::istream_iterator<std::string>(input), {}};
}

// Includes the children, dead or alive.
double CpuSeconds(const std::string& pid) {
  const std::vector<std::string> stat = WordsOfProcess(pid, "stat");
  double seconds = 0;
  for (std::size_t field = 13; field <= 16 && field < stat.size(); ++field) {
    seconds += std::stod(stat[field]) / static_cast<double>(sysconf(_SC_CLK_TCK));
  }
  for (const std::string& child : WordsOfProcess(pid, "task/" + pid + "/children")) {
    seconds += CpuSeconds(child);
  }
  return seconds;
}

std::map<std::string, double> Usage(const Site& site) {
  const auto sql = [&site](const std::string& query) {
    return std::stod(OrDie(support::SqlValue(site.store->owner_url(), query)));
  };
  std::map<std::string, double> usage = {
      {"cpu_s_postgres", CpuSeconds(std::to_string(support::SharedCluster().postmaster_pid()))},
      {"rows", sql("select count(*) from halo_journal")},
      {"rows_removed",
       sql("select sum(n_tup_del) from pg_stat_user_tables where relname like 'halo_journal%'")},
      {"database_mb", sql("select pg_database_size(current_database()) / 1e6")},
      {"wal_mb", sql("select (pg_current_wal_lsn() - '0/0') / 1e6")}};
  for (const auto& replica : site.replicas) {
    const std::string pid = std::to_string(replica->process().pid());
    usage["cpu_s_replicas"] += CpuSeconds(pid);
    usage["memory_mb_replicas"] += std::stod(WordsOfProcess(pid, "statm")[1]) * getpagesize() / 1e6;
  }
  return usage;
}

void SteadyLoad(benchmark::State& state) {
  const Site& site = LargeSite();
  const std::size_t count = site.devices.size();
  // Every device has reported, and one in 20 has a full history, so that compaction removes rows.
  site.InParallel(count + count / 20 * 49, [&](auto& client, std::size_t i) {
    SendHostReport(client, site.devices[i < count ? i : i % (count / 20)]);
  });
  const std::map<std::string, double> before = Usage(site);
  const std::size_t requests = IsSmoke() ? count / 20 : count * 10;
  Laps laps(requests);
  for (auto _ : state) {
    const engine::Duration began = Now();
    const engine::Duration gap =
        engine::Duration(std::chrono::minutes(1)) / std::ssize(site.devices);
    site.InParallel(requests, [&](auto& client, std::size_t i) {
      const engine::Duration due = began + gap * static_cast<std::int64_t>(i);
      Pause(due - Now());
      AskForRing(client, site.devices[i % count]);
      laps.Done(due);
      if (i % count % 15 == i / count) {
        SendHostReport(client, site.devices[i % count]);
      }
    });
    laps.Report(state, began);
  }
  for (const auto& [name, value] : Usage(site)) {
    absl::PrintF("%-20s %12.1f before %+12.1f\n", name, before.at(name), value - before.at(name));
  }
}

BENCHMARK(EnrollAndRevoke)->Iterations(1);
BENCHMARK(AuthenticatedGet)->Iterations(1);
BENCHMARK(SteadyLoad)->UseManualTime()->Iterations(1);

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  unsetenv(bench::kFleetVariable);  // The servers would refuse it.
  engine::SetLogLevel(engine::Severity::kWarning);
  return bench::RunAll(argc, argv, {});
}
