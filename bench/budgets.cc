// 200 gateways each report 500 records every 5 s to three replicas. Each record counts in four
// budgets. The run has ten parts: a replica is killed after each even part, and the database fails
// over after the fifth. At the end every counter is compared with what was sent.
//
// HALO_BENCH_SECONDS (60), HALO_BENCH_GATEWAYS (200) and HALO_BENCH_USERS (100,000) set the size.

#include <fstream>

#include <absl/strings/str_format.h>
#include <unistd.h>

#include "bench/support/fleet.h"
#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "bench/support/size.h"
#include "tests/nemesis/budget_site.h"

namespace bench {
namespace {

using nemesis::BudgetSite;

// `field` is numbered as in proc(5). A process that has ended gives zero.
double ProcessStat(pid_t pid, int field) {
  std::ifstream stat(absl::StrFormat("/proc/%d/stat", pid));
  std::string word;
  for (int i = 0; i < field; ++i) {
    stat >> word;
  }
  return std::strtod(word.c_str(), nullptr);
}

// Includes the children that have ended.
double ProcessSeconds(pid_t pid) {
  return (ProcessStat(pid, 14) + ProcessStat(pid, 15) + ProcessStat(pid, 16) +
          ProcessStat(pid, 17)) /
         static_cast<double>(sysconf(_SC_CLK_TCK));
}

struct BudgetSample {
  explicit BudgetSample(BudgetSite& site) : batches(site.progress().micros.size()) {
    const std::string url = site.database_url();
    const auto megabytes = [&url](const std::string& bytes) {
      return std::stod(OrDie(support::SqlValue(url, "select " + bytes))) / 1e6;
    };
    buckets_mb = megabytes("pg_total_relation_size('halo_budget_buckets')");
    ids_mb = megabytes("pg_total_relation_size('halo_budget_batches')");
    wal_mb = megabytes("pg_current_wal_lsn() - '0/0'");
    database_seconds = ProcessSeconds(site.database_pid());
    for (const auto& row : OrDie(support::Sql(url, "select pid from pg_stat_activity"))) {
      database_seconds += ProcessSeconds(std::stoi(row[0]));
    }
    for (int i = 0; i < BudgetSite::kReplicas; ++i) {
      replica_seconds += ProcessSeconds(site.pid(i));
      replica_mb = std::max(replica_mb, ProcessStat(site.pid(i), 24) * getpagesize() / 1e6);
    }
  }

  engine::Duration at = Now();
  std::size_t batches;
  double buckets_mb = 0;
  double ids_mb = 0;
  double wal_mb = 0;
  double database_seconds = 0;
  double replica_seconds = 0;
  double replica_mb = 0;
};

void MeasureBudgetPart(BudgetSite& site, engine::Duration length) {
  const BudgetSample first(site);
  Pause(length);
  const BudgetSample last(site);
  const double seconds = std::chrono::duration<double>(last.at - first.at).count();
  absl::PrintF(
      "%5.1f batches/s; cores: replicas %.2f, primary %.2f; largest replica %.0f MB; "
      "buckets %.1f MB, batch ids %.2f MB, WAL %.2f MB/s\n",
      static_cast<double>(last.batches - first.batches) / seconds,
      (last.replica_seconds - first.replica_seconds) / seconds,
      (last.database_seconds - first.database_seconds) / seconds, last.replica_mb, last.buckets_mb,
      last.ids_mb, (last.wal_mb - first.wal_mb) / seconds);
  std::fflush(stdout);
}

void RunBudgets() {
  unsetenv(kFleetVariable);
  const engine::Duration length = std::chrono::seconds(TakeSize("HALO_BENCH_SECONDS", 60));
  BudgetSite site({.gateways = TakeSize("HALO_BENCH_GATEWAYS", 200),
                   .records = 500,
                   .users = TakeSize("HALO_BENCH_USERS", 100'000),
                   .interval = std::chrono::seconds(5)});
  OrDie(site.Start());
  for (int part = 1; part <= 10; ++part) {
    MeasureBudgetPart(site, length / 10);
    if (part == 5) {
      OrDie(site.FailOver());
    } else if (part % 2 == 0) {
      OrDie(site.Replace(part % BudgetSite::kReplicas));
    }
  }
  site.StopGateways();
  const engine::Duration began = Now();
  OrDie(site.Verify());
  absl::PrintF("All totals are exact. Listing and comparing them took %.1f s.\n",
               MicrosSince(began) / 1e6);
  BudgetSite::Progress progress = site.progress();
  const LoopSummary summary = Summarize(length, progress.micros);
  absl::PrintF(
      "%d batches, %d resends, %d duplicates; p50 %.1f, p99 %.1f, max %.1f ms; %s buckets\n",
      summary.samples, progress.resent, progress.duplicates, summary.p50_us / 1000,
      summary.p99_us / 1000, summary.max_us / 1000,
      OrDie(support::SqlValue(site.database_url(), "select count(*) from halo_budget_buckets")));
}

}  // namespace
}  // namespace bench

int main() {
  bench::RunBudgets();
}
