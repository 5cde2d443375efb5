// Measures the SQL mirror's lag, and what it costs writers.
//
// Two servers have a database each in one Postgres, and one of them keeps a mirror in a second
// Postgres. In each of BENCH_ROUNDS rounds (16), 16 clients create clusters for a second on
// each server in turn: first 1,000 a second together, then as fast as they can. The ratios are the
// medians over the rounds, with the mirror to without.
//
// A write's lag runs from the time of its audit entry, which is before its commit, to the last
// statement of the mirror's transaction that brings it. A trigger notes that time.
//
// The mirror's Postgres has the last core to itself, which stands for a machine of its own. The
// clients, Halo and the store have the other cores.

#include <atomic>
#include <cstdlib>
#include <fstream>
#include <map>

#include <absl/strings/str_format.h>
#include <sched.h>

#include "bench/support/figures.h"
#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "bench/support/report.h"
#include "engine/base/check.h"
#include "engine/base/thread.h"
#include "tests/support/halo_server.h"

namespace bench {
namespace {

using support::HaloServer;

constexpr int kClients = 16;

constexpr char kNoteArrivalsSql[] = R"sql(
create table arrivals (after bigint, through bigint, at timestamptz);
create function note() returns trigger language plpgsql as $$ begin
  insert into public.arrivals values (old.tx, new.tx, clock_timestamp());
  return null;
end $$;
create trigger note after update on halo_mirror.position for each row when (new.tx > old.tx)
  execute function note())sql";

constexpr char kLagSql[] = R"sql(
select percentile_disc(0.5) within group (order by ms),
  percentile_disc(0.99) within group (order by ms), max(ms)
from (select 1000 * extract(epoch from at - time) as ms
      from halo_mirror.audit join arrivals on tx > after and tx <= through
      where target in (select 'clusters/' || id from halo_mirror.resources
                                             where name like '%s-%%')) lags)sql";

// Each client sends once a `period`, or without a pause if that is zero.
LoopSummary CreateForASecond(const HaloServer& server, const std::string& load,
                             engine::Duration period) {
  static std::atomic<int> number = 0;
  const engine::Duration began = Now();
  std::vector<double> micros;
  engine::Mutex mutex;
  std::vector<engine::Thread> clients(kClients);
  for (int i = 0; i < kClients; ++i) {
    clients[i] = engine::Thread("writer", [&, i] {
      support::HttpClient client(server.url());
      for (int n = i; Now() - began < std::chrono::seconds(1); n += kClients) {
        Pause(began + period * n / kClients - Now());
        const std::string body = absl::StrFormat(
            R"({"kind":"Cluster","name":"%s-%d","labels":{"env":"prod","region":"eu"},)"
            R"("spec":{"notes":"%0500d"}})",
            load, ++number, n);
        const engine::Duration sent = Now();
        const auto answer =
            client.Call({"POST", "/api/hyperfleet/v1/clusters", body, HaloServer::Admin()});
        ENGINE_CHECK(answer.value().status == 201);
        const engine::MutexLock lock(mutex);
        micros.push_back(MicrosSince(sent));
      }
    });
  }
  clients.clear();
  return Summarize(Now() - began, micros);
}

// Waits until the mirror has that many resources, so that its work slows no other run.
void AwaitMirror(const std::string& url, std::size_t resources) {
  const engine::Deadline deadline = StepDeadline();
  while (support::SqlValue(url, "select count(*) from halo_mirror.resources").value_or("") !=
         std::to_string(resources)) {
    ENGINE_CHECK(!deadline.HasPassed());
    Pause(std::chrono::milliseconds(100));
  }
}

// Processes and threads that start later inherit the cores. The id 0 is the caller.
void RunOn(const cpu_set_t& cores, int pid) {
  ENGINE_CHECK(sched_setaffinity(pid, sizeof(cores), &cores) == 0);
}

std::unique_ptr<support::PostgresCluster> StartOnLastCore() {
  cpu_set_t others;
  ENGINE_CHECK(sched_getaffinity(0, sizeof(others), &others) == 0 && CPU_COUNT(&others) > 1);
  int last = CPU_SETSIZE - 1;
  while (!CPU_ISSET(last, &others)) {
    --last;
  }
  CPU_CLR(last, &others);
  cpu_set_t own;
  CPU_ZERO(&own);
  CPU_SET(last, &own);
  RunOn(others, 0);
  auto postgres = OrDie(support::PostgresCluster::Start());
  int pid = postgres->postmaster_pid();
  RunOn(own, pid);
  for (std::ifstream children(absl::StrFormat("/proc/%1$d/task/%1$d/children", pid));
       children >> pid;) {
    sched_setaffinity(pid, sizeof(own), &own);  // It may have ended.
  }
  return postgres;
}

void Mirror(benchmark::State& state) {
  const char* const wanted = std::getenv("BENCH_ROUNDS");
  const std::int64_t rounds = wanted == nullptr ? 16 : std::strtol(wanted, nullptr, 10);
  const auto postgres = StartOnLastCore();
  const std::string url = OrDie(postgres->CreateDatabase("mirror"));
  const auto plain_store = OrDie(support::TestStore::OnPostgres());
  const auto store = OrDie(support::TestStore::OnPostgres());
  const auto plain = OrDie(HaloServer::Start(*plain_store, {"--log-level=warn"}));
  const auto mirrored =
      OrDie(HaloServer::Start(*store, {"--log-level=warn", "--mirror-url-file",
                                       OrDie(store->directory().Write("mirror", url))}));
  std::size_t created = 0;
  AwaitMirror(url, created);
  OrDie(support::Sql(url, kNoteArrivalsSql));
  while (state.KeepRunning()) {
    for (const auto& [load, period_ms] : {std::pair{"paced", kClients}, {"saturated", 0}}) {
      const std::chrono::milliseconds period(period_ms);
      std::map<std::string, std::vector<double>> figures;
      for (std::int64_t round = 0; round < rounds; ++round) {
        const LoopSummary without = CreateForASecond(*plain, load, period);
        const LoopSummary with = CreateForASecond(*mirrored, load, period);
        AwaitMirror(url, created += with.samples);
        figures["rate"].push_back(with.rate);
        figures["rate_ratio"].push_back(with.rate / without.rate);
        figures["p50_ratio"].push_back(with.p50_us / without.p50_us);
        figures["p99_ratio"].push_back(with.p99_us / without.p99_us);
      }
      const support::Rows lag = OrDie(support::Sql(url, absl::StrFormat(kLagSql, load)));
      std::size_t column = 0;
      for (const char* name : {"lag_p50_ms", "lag_p99_ms", "lag_max_ms"}) {
        ENGINE_CHECK(!lag[0][column].empty());
        figures[name] = {std::strtod(lag[0][column++].c_str(), nullptr)};
      }
      for (const auto& [name, values] : figures) {
        state.counters[absl::StrFormat("%s_%s", load, name)] = Median(values);
      }
    }
  }
}

BENCHMARK(Mirror)->Iterations(1)->Repetitions(1);

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  return bench::RunAll(argc, argv, {});
}
