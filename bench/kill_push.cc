// Measures the time from sending a kill until watching gateways hold the verified list.
//
// 1,000 gateways watch three server processes on one Postgres, directly and behind PgBouncer. There
// are 300 kills (5 with BENCH_SMOKE=1), and each gateway gives one sample for each. One thread
// reads the connections in turn, so a sample is an upper bound. Real gateways verify on their own
// machines; here each distinct envelope is verified once, and its copies are compared with it.

#include <cstdlib>
#include <set>

#include <absl/strings/str_format.h>
#include <benchmark/benchmark.h>

#include "bench/support/fleet.h"
#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "bench/support/replicas.h"
#include "bench/support/report.h"
#include "engine/base/check.h"
#include "tests/control_plane/kill/client.h"

namespace bench {
namespace {

constexpr int kReplicas = 3;
constexpr int kGateways = 1000;

std::string Percentiles(std::vector<double>& micros) {
  const LoopSummary summary = Summarize(std::chrono::seconds(1), micros);
  return absl::StrFormat("p50 %.1f, p99 %.1f, max %.1f ms", summary.p50_us / 1000,
                         summary.p99_us / 1000, summary.max_us / 1000);
}

void KillPush(benchmark::State& state, bool pooled) {
  const auto store = OrDie(support::TestStore::OnPostgres(pooled));
  const std::vector<std::string> flags = {
      "--gateway-token-file", OrDie(store->directory().Write("token", plane::kGatewayToken)),
      "--killswitch-key-file",
      OrDie(store->directory().Write("key", plane::PrivateKeyPem("kill")))};
  plane::Replica replicas[kReplicas];
  for (plane::Replica& replica : replicas) {
    replica.server = OrDie(support::HaloServer::Start(*store, flags));
  }
  std::vector<plane::KillWatch> gateways;
  gateways.reserve(kGateways);
  for (int i = 0; i < kGateways; ++i) {
    plane::Verified(gateways.emplace_back(replicas[i * kReplicas / kGateways]).Next());
  }
  support::HttpClient client(replicas[0].server->url());
  const int kills = std::getenv("BENCH_SMOKE") != nullptr ? 5 : 300;
  std::vector<double> each;
  std::vector<double> last;
  for (auto _ : state) {
    for (int version = 1; version <= kills; ++version) {
      PauseBetweenWrites();
      const engine::Duration sent = Now();
      const auto answer =
          OrDie(client.Post(absl::StrFormat("/api/v1/experiments/e%d/kill", version),
                            plane::kReason, support::HaloServer::Admin()));
      ENGINE_CHECK(answer.status == 200);
      std::set<std::string> verified;
      for (plane::KillWatch& gateway : gateways) {
        const auto [envelope, is_new] = verified.insert(gateway.Next());
        ENGINE_CHECK(!is_new || plane::Verified(*envelope).Count("/experiments") == version);
        each.push_back(MicrosSince(sent));
      }
      last.push_back(each.back());
    }
  }
  state.SetLabel("each gateway: " + Percentiles(each) + "; the last one: " + Percentiles(last));
}

BENCHMARK_CAPTURE(KillPush, direct, false)->UseRealTime()->Iterations(1);
BENCHMARK_CAPTURE(KillPush, pooler, true)->UseRealTime()->Iterations(1);

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  unsetenv(bench::kFleetVariable);  // The servers would refuse it.
  bench::AllowManyConnections();
  return bench::RunAll(argc, argv, {});
}
