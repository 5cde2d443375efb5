// Measures how a webhook over TLS catches up with HALO_BENCH_ROWS audit entries (1,000,000): first
// alone, then beside 16 writers while the receiver alternates between answering and hanging.
// The writers either saturate the server, or make 1,000 writes a second together.

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <map>

#include <absl/strings/str_format.h>

#include "bench/support/kills.h"
#include "bench/support/loop.h"
#include "bench/support/report.h"
#include "bench/support/stores.h"
#include "bench/support/writers.h"
#include "engine/base/check.h"
#include "tests/control_plane/export/receiver.h"
#include "tests/support/certificate.h"
#include "tests/support/halo_server.h"

namespace bench {
namespace {

using support::HaloServer;
using support::TestStore;

std::unique_ptr<TestStore> StoreWithEntries(Backend backend) {
  const bool is_file = backend == Backend::kFile;
  auto store = (is_file ? TestStore::OnFiles() : TestStore::OnPostgres()).value();
  Workbench bench = is_file ? Workbench(backend) : Workbench(store->owner_url());
  const char* const rows = std::getenv("HALO_BENCH_ROWS");
  Laps laps(rows == nullptr ? 1'000'000 : std::strtoull(rows, nullptr, 10));
  RunWriters(*bench.NewCommitter(), 512, laps);
  if (is_file) {
    std::filesystem::create_directories(store->data_dir());
    const auto copied =
        support::RunHalo({"backup", "--data-dir", bench.dir(), store->data_dir() + "/halo.db"});
    ENGINE_CHECK(copied.value().exit.code == 0);
  }
  return store;
}

double SinkLag(const HaloServer& server) {
  return ServerMetric(server, "halo_server_audit_forward_lag_entries");
}

double ResidentMebibytes(const HaloServer& server) {
  return ServerMetric(server, "process_resident_memory_bytes") / (1 << 20);
}

void MeasureAlone(benchmark::State& state, const HaloServer& server, plane::Receiver& receiver) {
  double peak = ResidentMebibytes(server);
  state.counters["rss_before_mib"] = peak;
  const engine::Duration began = Now();
  receiver.Hold(false);
  while (SinkLag(server) > 0) {
    Pause(std::chrono::milliseconds(100));
    peak = std::max(peak, ResidentMebibytes(server));
  }
  state.counters["catch_up_s"] = MicrosSince(began) / 1e6;
  state.counters["rss_peak_mib"] = peak;
}

void MeasureBesideWriters(benchmark::State& state, const HaloServer& server,
                          plane::Receiver& receiver) {
  constexpr int kRounds = 10;
  constexpr char kSent[] = "halo_server_audit_forward_sent_total";
  for (const int period : {16, 0}) {
    const std::string load = period == 0 ? "saturated_" : "paced_";
    const double sent_before = ServerMetric(server, kSent);
    std::map<std::string, std::vector<double>> sides;
    for (int round = 0; round < kRounds; ++round) {
      WriteWhile(server, std::chrono::milliseconds(period), ForASecond(), sides[load + "without"]);
      receiver.Hold(false);
      WriteWhile(server, std::chrono::milliseconds(period), ForASecond(), sides[load + "with"]);
      receiver.Hold(true);
    }
    state.counters[load + "sent"] = (ServerMetric(server, kSent) - sent_before) / kRounds;
    for (auto& [side, micros] : sides) {
      std::ranges::sort(micros);
      state.counters[side] = static_cast<double>(micros.size()) / kRounds;
      state.counters[side + "_p50_us"] = micros[micros.size() / 2];
      state.counters[side + "_p99_us"] = micros[micros.size() * 99 / 100];
    }
  }
}

void SinkCatchesUp(benchmark::State& state, Backend backend) {
  const auto store = StoreWithEntries(backend);
  const support::PrivateDirectory& files = store->directory();
  const support::Certificate made = support::MakeCertificate().value();
  const api::TlsFiles tls{files.Write("tls.crt", made.certificate).value(),
                          files.Write("tls.key", made.key).value()};
  plane::Receiver receiver(tls, /*keeps_requests=*/false);
  int sinks = 0;  // Each new sink starts at the first entry.
  while (state.KeepRunning()) {
    for (const auto measure : {MeasureAlone, MeasureBesideWriters}) {
      const std::string config = absl::StrFormat(
          R"({"export":{"sinks":[{"name":"s%d","type":"webhook","url":"%s","caFile":"%s"}]}})",
          ++sinks, receiver.url(), tls.cert_file);
      receiver.Hold(true);
      const auto server =
          HaloServer::Start(*store, {"--audit-config", files.Write("audit.json", config).value()});
      measure(state, *server.value(), receiver);
    }
  }
}

BENCHMARK_CAPTURE(SinkCatchesUp, file, Backend::kFile)->Iterations(1);
BENCHMARK_CAPTURE(SinkCatchesUp, postgres, Backend::kPostgres)->Iterations(1);

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  return bench::RunAll(argc, argv, {});
}
