// Measures filtered audit pages over 1,000,000 entries, and the memory of the audit's state, after
// a replay and after a start from a snapshot. HALO_BENCH_ROWS sets the number of entries.

#include <cstdlib>
#include <map>
#include <memory>
#include <string>

#include <benchmark/benchmark.h>
#include <malloc.h>

#include "api/control/audit_page.h"
#include "bench/support/kills.h"
#include "bench/support/loop.h"
#include "bench/support/report.h"
#include "bench/support/stores.h"
#include "engine/base/check.h"
#include "engine/snapshot.h"
#include "schemas/streams.h"

namespace bench {
namespace {

// Each writer kills and unkills one experiment, so the entries of a target lie far apart.
Workbench& AuditedStore(Backend backend) {
  static std::map<Backend, Workbench*> stores;
  Workbench*& store = stores[backend];
  if (store == nullptr) {
    store = new Workbench(backend);
    const char* const rows = std::getenv("HALO_BENCH_ROWS");
    Laps laps(rows == nullptr ? 1'000'000 : std::strtoull(rows, nullptr, 10));
    RunWriters(*store->NewCommitter(), 512, laps);
  }
  return *store;
}

double MillisecondsSince(engine::Duration began) {
  return std::chrono::duration<double, std::milli>(Now() - began).count();
}

double HeapMebibytes() {
  const auto heap = mallinfo2();
  return static_cast<double>(heap.uordblks + heap.hblkhd) / (1 << 20);
}

// Runs each query once, so the first query after the start is among those measured.
void MeasureFilters(benchmark::State& state, const engine::View& view, engine::Journal& journal) {
  const auto measure = [&](const char* name, const std::string& query) {
    api::RequestParts parts;
    parts.target = "/api/v1/audit?" + query;
    const auto parsed = api::ParseAuditQuery(api::Request(std::move(parts)));
    const engine::Duration began = Now();
    const auto page = api::ReadAuditPage(parsed.value(), *view.Find(schemas::kAuditStream), journal,
                                         engine::Deadline::Infinite());
    state.counters[name] = MillisecondsSince(began);
    ENGINE_CHECK(page.ok() && page->verify_error.empty());
    return page->entries;
  };
  measure("no_match_ms", "action=none");
  const auto oldest = measure("oldest_100_ms", "action=experiment.kill&since=0");
  const engine::AuditEntry entry = engine::DecodeAuditEntry(oldest.at(0).view()).value();
  measure("scattered_100_ms", "target=" + entry.what.target);
  // Every block has this value, as an action, so no Bloom filter helps.
  measure("no_match_worst_ms", "actor=experiment.kill");
  measure("until_time_ms", "until=" + engine::FormatTimestamp(entry.time));
}

void FilterAudit(benchmark::State& state, Backend backend, bool from_snapshot) {
  Workbench& bench = AuditedStore(backend);
  engine::Journal& journal = bench.store().journal();
  const auto directory = support::PrivateDirectory::Make().value();
  const auto snapshots = engine::SnapshotDirectory::Open(directory->path() + "/snapshots").value();
  ENGINE_CHECK(snapshots.Save("audit", *bench.audit().view()).ok());
  const auto deadline = engine::Deadline::Infinite();
  while (state.KeepRunning()) {
    const double heap = HeapMebibytes();
    const engine::Duration began = Now();
    const auto audit = NewAuditFollower();
    if (from_snapshot) {
      ENGINE_CHECK(snapshots.Restore("audit", *audit, journal, deadline).value().has_value());
    }
    ENGINE_CHECK(audit->Replay(journal, std::nullopt, deadline).ok());
    state.counters["start_ms"] = MillisecondsSince(began);
    state.counters["state_mib"] = HeapMebibytes() - heap;
    MeasureFilters(state, *audit->view(), journal);
  }
}

void ThreeStarts(benchmark::internal::Benchmark* bench) {
  bench->Iterations(1)->Repetitions(3)->Unit(benchmark::kMillisecond);
}

BENCHMARK_CAPTURE(FilterAudit, file_replay, Backend::kFile, false)->Apply(ThreeStarts);
BENCHMARK_CAPTURE(FilterAudit, file_snapshot, Backend::kFile, true)->Apply(ThreeStarts);
BENCHMARK_CAPTURE(FilterAudit, postgres_replay, Backend::kPostgres, false)->Apply(ThreeStarts);
BENCHMARK_CAPTURE(FilterAudit, postgres_snapshot, Backend::kPostgres, true)->Apply(ThreeStarts);

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  return bench::RunAll(argc, argv, {});
}
