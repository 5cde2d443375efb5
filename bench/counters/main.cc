// Counts what a create, a report and a folded record cost (bench/README.md#counters).
//
// Each case runs twice. Postgres counts beside a server at full speed, whose timers then add
// little. Callgrind counts the server's own work, because virtual machines often lack the
// processor's counters.

#include <cmath>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <sstream>

#include <absl/strings/numbers.h>
#include <absl/strings/str_format.h>

#include "bench/counters/callgrind.h"
#include "bench/load/halo_site.h"
#include "bench/support/figures.h"
#include "bench/support/fleet.h"
#include "bench/support/loop.h"
#include "bench/support/or_die.h"

namespace bench {
namespace {

constexpr char kCountersUsage[] = R"(usage: ./dev bench counters [FLAG...]

  --server PATH      count the halo-server of another build
  --clients N        send the writes on 1 to 100 connections (1)
  --profiles FOLDER  keep callgrind's files and Postgres' log in this folder, which must exist
  --smoke            send only a few writes, which shows that the benchmark works
)";

struct CountersFlags {
  std::string server = support::Program("halo-server");
  std::size_t clients = 1;
  std::string profiles;
  bool is_smoke = false;
};

struct Case {
  const char* work;
  const char* file;
  FleetWork writes;
  bool is_fold = false;
};

// Reports with new data come after the repeated ones, which would otherwise change it back.
constexpr Case kCases[] = {
    {"a repeated report", "repeat", FleetWork::kReports},
    {"a folded record of those", "repeat-fold", FleetWork::kReports, true},
    {"a report with new `data`", "change", FleetWork::kChangingReports},
    {"a folded record of those", "change-fold", FleetWork::kChangingReports, true},
    {"a create with a key", "create", FleetWork::kCreates},
    {"a folded record of those", "create-fold", FleetWork::kCreates, true},
};

constexpr char kRecordsSql[] = R"(
    select count(*), sum(octet_length(record)) from halo_journal join halo_streams using (stream_id)
    where name in ('audit', 'resources', 'statuses'))";
constexpr char kPostgresSql[] = R"(
    select pg_current_wal_insert_lsn() - '0/0', coalesce(sum(calls), 0)
    from pg_stat_statements where not toplevel)";
// Returns the query that adds up the sizes of all values.
constexpr char kSizesSql[] = R"(
    select 'select ' || string_agg(format(
        '(select coalesce(sum(pg_column_size(%I)), 0) from %I)', attname, relname), ' + ')
    from pg_stat_user_tables join pg_attribute on attrelid = relid
    where attnum > 0 and not attisdropped)";

using Counts = std::vector<double>;

Counts QueryCounts(const std::string& url, const std::string& sql) {
  const support::Rows rows = OrDie(support::Sql(url, sql));
  Counts counts;
  for (const std::string& value : rows.at(0)) {
    counts.push_back(std::stod(value));
  }
  return counts;
}

// Returns the WAL bytes, the servers' statements and the nested statements so far. The second comes
// from the log, because pg_stat_statements misses a prepared CALL. A timer paces the wake-ups, so
// they are left out.
Counts PostgresTotals(const support::PostgresCluster& postgres) {
  std::istringstream log(postgres.ServerLog());
  double statements = 0;
  for (std::string line; std::getline(log, line);) {
    if (line.starts_with("halo_app LOG:") && line.find("pg_notify('halo_journal'") == line.npos) {
      ++statements;
    }
  }
  const Counts others = QueryCounts(postgres.Url("postgres"), kPostgresSql);
  return {others[0], statements, others[1]};
}

class CountedReplica {
 public:
  CountedReplica(CountersFlags flags, const support::PostgresCluster& postgres, bool is_profiled)
      : flags_(std::move(flags)),
        is_profiled_(is_profiled),
        postgres_(postgres),
        site_({.program = flags_.server, .is_far = false}, postgres) {
    const std::vector<std::string> callgrind = {
        "valgrind",           "--tool=callgrind",
        "--instr-atstart=no", "--compress-strings=no",
        VgdbPrefix(),         "--callgrind-out-file=" + directory_->path() + "/profile"};
    site_.AddReplicas(1, is_profiled ? callgrind : std::vector<std::string>());
    site_.fleet().Fill(site_.target(), flags_.is_smoke ? 5 : 200);
    TellCallgrind("instrumentation on");
  }

  // Returns the table's last two columns if the replica is profiled, and otherwise the others.
  Counts Least(const Case& one) {
    Counts least = Count(one);
    for (int run = 1; run < (flags_.is_smoke ? 2 : 3); ++run) {
      std::ranges::transform(least, Count(one), least.begin(), std::ranges::min);
    }
    return least;
  }

 private:
  std::size_t writes() const { return flags_.is_smoke ? 20 : 100; }
  std::string VgdbPrefix() const { return "--vgdb-prefix=" + directory_->path() + "/vgdb"; }

  Counts Count(const Case& one) {
    const std::string& url = site_.database_url();
    const std::string sizes = OrDie(support::SqlValue(url, kSizesSql));
    const double stored = QueryCounts(url, sizes)[0];
    const Counts before = QueryCounts(url, kRecordsSql);
    Counts counts = Run(one);
    const Counts after = QueryCounts(url, kRecordsSql);
    const double records = after[0] - before[0];
    if (!is_profiled_) {
      const double bytes = one.is_fold ? after[1] - before[1] : QueryCounts(url, sizes)[0] - stored;
      counts.insert(counts.begin(), {records, bytes});
    }
    for (double& count : counts) {
      count /= one.is_fold ? records : static_cast<double>(writes());
    }
    return counts;
  }

  Counts Run(const Case& one) {
    const auto write = [&] {
      HttpLoad({{site_.target().ports.back()}}, flags_.clients)
          .RunCount(writes() * (one.is_fold ? 5 : 1), site_.fleet().Calls(one.writes));
    };
    Counts before;
    if (one.is_fold) {
      site_.AddReplicas(1);
      TellCallgrind("zero");
      site_.replica(0).Signal(SIGSTOP);
      write();
      site_.RemoveLastReplica();
      before = PostgresTotals(postgres_);
      site_.replica(0).Signal(SIGCONT);
      ExpectStatus(CallOnce(site_.target(), 0, site_.fleet().Calls(FleetWork::kReads)(0).request),
                   200);
    } else {
      before = PostgresTotals(postgres_);
      TellCallgrind("zero");
      write();
    }
    if (one.writes == FleetWork::kCreates) {
      // The audit would otherwise be folded later, in the background.
      ExpectStatus(site_.CallAsOperator(0, {"GET", "/api/v1/audit?limit=1"}), 200);
    }
    if (is_profiled_) {
      return DumpProfile(one);
    }
    Counts counts = PostgresTotals(postgres_);
    std::ranges::transform(counts, before, counts.begin(), std::minus());
    return counts;
  }

  void TellCallgrind(const char* command) {
    if (is_profiled_) {
      OrDie(support::RunToSuccess(
          {{"vgdb", VgdbPrefix(), absl::StrFormat("--pid=%d", site_.replica(0).pid()), command}},
          StepDeadline()));
    }
  }

  Counts DumpProfile(const Case& one) {
    TellCallgrind("dump");
    const std::string path = absl::StrFormat("%s/profile.%d", directory_->path(), ++dumps_);
    std::ifstream profile(path);
    const ProfileCounts counts = ReadProfile(profile);
    if (counts.instructions == 0 || counts.allocations == 0) {
      OrDie(absl::InternalError("callgrind's profile is missing, or shows no call of mimalloc"));
    }
    if (!flags_.profiles.empty()) {
      std::filesystem::copy_file(path, flags_.profiles + "/callgrind." + one.file,
                                 std::filesystem::copy_options::overwrite_existing);
    }
    return {static_cast<double>(counts.allocations), static_cast<double>(counts.instructions)};
  }

  const CountersFlags flags_;
  const bool is_profiled_;
  const support::PostgresCluster& postgres_;
  const std::unique_ptr<support::PrivateDirectory> directory_ =
      OrDie(support::PrivateDirectory::Make());
  HaloSite site_;
  int dumps_ = 0;
};

std::optional<CountersFlags> ParseCountersFlags(const std::vector<std::string>& words) {
  CountersFlags flags;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string& flag = words[i];
    const std::string value = flag != "--smoke" && ++i < words.size() ? words[i] : "";
    if (flag == "--smoke") {
      flags.is_smoke = true;
    } else if (flag == "--server" && std::filesystem::is_regular_file(value)) {
      flags.server = std::filesystem::absolute(value);
    } else if (flag == "--profiles" && std::filesystem::is_directory(value)) {
      flags.profiles = value;
    } else if (flag != "--clients" || !absl::SimpleAtoi(value, &flags.clients) ||
               flags.clients < 1 || flags.clients > 100) {
      std::cerr << "error: unknown flag, or a bad value: " << flag << " " << value << "\n\n"
                << kCountersUsage;
      return std::nullopt;
    }
  }
  return flags;
}

void PrintCounters(const CountersFlags& flags) {
  const auto postgres =
      OrDie(support::PostgresCluster::Start({{{"shared_preload_libraries", "pg_stat_statements"},
                                              {"pg_stat_statements.track", "all"},
                                              {"log_statement", "all"},
                                              {"log_line_prefix", "%u "},
                                              {"log_parameter_max_length", "0"},
                                              {"autovacuum", "off"},
                                              {"full_page_writes", "off"}}}));
  OrDie(support::Sql(postgres->Url("postgres"), "create extension pg_stat_statements"));
  std::vector<std::string> rows(std::size(kCases));
  for (const bool is_profiled : {false, true}) {
    CountedReplica replica(flags, *postgres, is_profiled);
    for (std::size_t i = 0; i < rows.size(); ++i) {
      for (const double count : replica.Least(kCases[i])) {
        rows[i] += " " + (count < 100 ? Rounded(count) : WithCommas(std::lround(count))) + " |";
      }
    }
    if (!is_profiled && !flags.profiles.empty()) {
      std::ofstream(flags.profiles + "/statements.log") << postgres->ServerLog();
    }
  }
  std::cout << "| work | records | stored bytes | WAL bytes | statements | nested ones |"
               " allocations | instructions |\n| --- | --: | --: | --: | --: | --: | --: | --: |\n";
  for (std::size_t i = 0; i < rows.size(); ++i) {
    std::cout << "| " << kCases[i].work << " |" << rows[i] << "\n";
  }
}

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  unsetenv(bench::kFleetVariable);  // The servers would refuse it.
  const std::vector<std::string> words(argv + 1, argv + argc);
  if (words == std::vector<std::string>{"--help"}) {
    std::cout << bench::kCountersUsage;
    return 0;
  }
  const std::optional<bench::CountersFlags> flags = bench::ParseCountersFlags(words);
  if (!flags) {
    return 2;
  }
  bench::PrintCounters(*flags);
  return 0;
}
