// Measures a tick over 500 experiments and 100 rollouts, and what it costs 16 writers on the
// leader. The writers make 1,000 writes a second together. Rounds alternate between a second in
// which the tick waits for ClickHouse, and the tick itself. Each metric has 200 users in each arm.

#include <algorithm>
#include <filesystem>

#include <absl/strings/str_format.h>

#include "bench/support/loop.h"
#include "bench/support/report.h"
#include "bench/support/stores.h"
#include "bench/support/writers.h"
#include "engine/base/check.h"
#include "tests/control_plane/controller/clickhouse.h"
#include "tests/control_plane/controller/documents.h"

namespace bench {
namespace {

constexpr int kRounds = 7;

// Returns the policy's directory. The writers kill `e0` to `e15`, which are drafts.
std::string WritePolicy(const support::PrivateDirectory& files, plane::FakeEvidence& evidence) {
  std::string documents;
  for (int i = 0; i < 600; ++i) {
    const std::string name = absl::StrFormat("subject-%d", i);
    const bool is_rollout = i >= 500;
    documents +=
        is_rollout ? plane::CanaryRollout(name, ", bake: 1d") : plane::GuardedExperiment(name);
    const std::string experiment = is_rollout ? name + "-exp" : name;
    evidence.Set(experiment, plane::kSitePrimary, "cli", plane::EqualSamples());
    evidence.Set(experiment, plane::kSiteGuardrail, "gateway", plane::EqualSamples());
  }
  for (int i = 0; i < 16; ++i) {
    std::string draft = plane::GuardedExperiment(absl::StrFormat("e%d", i));
    documents += draft.replace(draft.find("running"), 7, "draft");
  }
  const std::filesystem::path directory = files.path() + "/policy";
  std::filesystem::create_directory(directory);
  for (const std::string name : {"halos.yaml", "policy.yaml"}) {
    std::filesystem::copy(HALO_SOURCE_ROOT "/tests/control_plane/" + name, directory / name);
  }
  ENGINE_CHECK(files.Write("policy/subjects.yaml", documents).ok());
  return directory;
}

void TickBesideWriters(benchmark::State& state, Backend backend) {
  using support::TestStore;
  const auto store =
      (backend == Backend::kFile ? TestStore::OnFiles() : TestStore::OnPostgres()).value();
  plane::FakeClickHouse clickhouse;
  const support::PrivateDirectory& files = store->directory();
  const std::string key =
      support::RunProcess({{"openssl", "genpkey", "-algorithm", "ed25519"}}, StepDeadline())->out;
  const std::vector<std::string> flags = {
      "--controller", "--clickhouse-url=" + clickhouse.url(),
      "--policy-dir=" + WritePolicy(files, clickhouse),
      "--killswitch-key-file=" + files.Write("kill.pem", key).value(),
      "--gateway-token-file=" + files.Write("gateway", "7c1e9b04d2a85f36e0b7491ac8d35f62").value()};
  std::vector<double> ticks;
  std::vector<double> without;
  std::vector<double> with;
  while (state.KeepRunning()) {
    for (int round = 0; round < kRounds; ++round) {
      clickhouse.Hold(true);
      const auto server = support::HaloServer::Start(*store, flags).value();
      const auto tick = [&] {
        const engine::Duration began = Now();
        clickhouse.Hold(false);
        while (ServerMetric(*server, "halo_controller_ticks_total") == 0) {
          Pause(std::chrono::milliseconds(100));
        }
        ticks.push_back(MicrosSince(began));
      };
      WriteWhile(*server, std::chrono::milliseconds(16), ForASecond(), without);
      WriteWhile(*server, std::chrono::milliseconds(16), tick, with);
      ENGINE_CHECK(ServerMetric(*server, "halo_controller_errors_total") == 0);
      ENGINE_CHECK(server->Stop().ok());
    }
  }
  const LoopSummary tick = Summarize({}, ticks);
  state.counters["tick_p50_s"] = tick.p50_us / 1e6;
  state.counters["tick_max_s"] = tick.max_us / 1e6;
  for (const auto& [side, micros] : {std::pair{"without", &without}, {"with", &with}}) {
    const LoopSummary writes = Summarize({}, *micros);
    state.counters[side + std::string("_p50_us")] = writes.p50_us;
    state.counters[side + std::string("_p99_us")] = writes.p99_us;
  }
}

BENCHMARK_CAPTURE(TickBesideWriters, file, Backend::kFile)->Iterations(1);
BENCHMARK_CAPTURE(TickBesideWriters, postgres, Backend::kPostgres)->Iterations(1);

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  return bench::RunAll(argc, argv, {});
}
