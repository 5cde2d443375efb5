// Measures Store beside Emmett and message-db, against its floors, and against itself under other
// loads. docs/reference/performance.md gives the method, and bench/README.md that for processes.

#include <algorithm>
#include <cmath>
#include <iostream>

#include <absl/strings/numbers.h>
#include <absl/strings/str_format.h>

#include "bench/library/compare.h"
#include "bench/library/ledgers.h"
#include "bench/library/processes/runner.h"
#include "bench/support/figures.h"
#include "bench/support/or_die.h"
#include "bench/targets/table.h"
#include "tests/support/postgres.h"

namespace bench {
namespace {

constexpr char kLibraryUsage[] = R"(usage: ./dev bench library [--only PART] [FLAG...]

  --only processes  compare only writers in several processes with message-db
  --only peers      compare only one process with Emmett and message-db
  --only loads      compare only one key, writes in flight and many subscribers with simpler loads
  --only open       compare only Open with COPY
  --only accounts   compare only a large table with a small one
  --rounds N        take the medians of N rounds (5)
  --seconds S       measure writes for S seconds in each round (1)
  --smoke           run one short round, which shows that the benchmark works and measures nothing

For the part processes:
  --loads LIST      run only some of any,own,orders,shared,pinned,mixed,p99,idle-feed,busy-feed
  --shapes LIST     run these processes x threads, such as 3x1,8x8; the default load is then own
  --delay MS        run only the cases with this round trip to Postgres, or give it to the shapes
  --stalls LIST     do the same for some of the stalls none,lock,standby,disk
  --subscribe yes   give each process of Halo a subscriber and a job
  --standby yes|no  run only with, or only without, a synchronous standby
  --against WORKER  also compare with the worker of another build (bench/README.md)

Without --smoke, it exits with 1 if a median misses its must.
)";

struct Sizes {
  int rounds = 5;
  engine::Duration length = std::chrono::seconds(1);
  InitialEvents history = {.accounts = 1000, .per_account = 50};
  int many_accounts = 1'000'000;
};
constexpr Sizes kSmokeSizes = {1, std::chrono::milliseconds(100), {50, 50}, 2000};
constexpr int kFewAccounts = 1000;
constexpr int kManyWriters = 64;

std::string CreateDatabase() {
  return OrDie(support::SharedCluster().CreateDatabase("ledger"));
}

// Gives the planner statistics, and keeps the aftermath of a fill out of the rounds.
void VacuumAndCheckpoint() {
  const support::PostgresCluster& cluster = support::SharedCluster();
  const std::string url = cluster.Url("postgres");
  for (const auto& row :
       OrDie(support::Sql(url, "select datname from pg_database where not datistemplate"))) {
    OrDie(support::Sql(cluster.Url(row[0]), "vacuum analyze"));
  }
  OrDie(support::Sql(url, "checkpoint"));
}

void CompareWithPeers(const Sizes& sizes, std::vector<Row>& rows) {
  using Categories = MessageDbLedger::Categories;
  StoreLedger halo(CreateDatabase(), sizes.history);
  EmmettLedger emmett(sizes.history);
  MessageDbLedger message_db(sizes.history);
  VacuumAndCheckpoint();

  Compare(sizes.rounds, {"catch-up of " + WithCommas(sizes.history.count()) + " events", ""},
          {{"Halo", [&] { return halo.CatchUp(); }},
           {"Emmett", [&] { return emmett.CatchUp(); }},
           {"message-db", [&] { return message_db.CatchUp(); }, 1.1, 2}},
          rows);

  const AppendLoad lone = {.length = sizes.length};
  Compare(sizes.rounds, {"appends of 1 writer", ""},
          {{"Halo", [&] { return halo.Append(lone); }},
           {"Emmett", [&] { return emmett.Append(lone); }},
           {"message-db", [&] { return message_db.Append(lone, Categories::kOne); }, 0.75, 1.2}},
          rows);

  std::vector<Contender> contenders = {
      {"Halo", [&] { return halo.Append({.writers = kManyWriters, .length = sizes.length}); }}};
  // The faster pool depends on the cores and the disk, so the must applies to both.
  for (const int connections : {8, kManyWriters}) {
    const AppendLoad load = {kManyWriters, connections, sizes.length};
    const std::string pool = absl::StrFormat(", %d connections", connections);
    contenders.push_back({"Emmett" + pool, [&, load] { return emmett.Append(load); }});
    contenders.push_back({"message-db, one category" + pool,
                          [&, load] { return message_db.Append(load, Categories::kOne); }});
    contenders.push_back({"message-db, a category each" + pool,
                          [&, load] { return message_db.Append(load, Categories::kPerAccount); }});
  }
  Compare(sizes.rounds,
          {absl::StrFormat("appends of %d writers", kManyWriters), "", Measure::kRate, 3},
          contenders, rows);
}

void CompareLoads(const Sizes& sizes, std::vector<Row>& rows) {
  StoreLedger halo(CreateDatabase(), sizes.history);
  VacuumAndCheckpoint();
  const auto threads = [&] {
    return halo.Append({.writers = kManyWriters, .length = sizes.length});
  };
  const auto one_key = [&] {
    return halo.Append({.writers = kManyWriters, .length = sizes.length, .shares_account = true});
  };
  Compare(sizes.rounds, {"64 writers of one key", "", Measure::kRate, 0.6, 1},
          {{"Halo", one_key}, {"those of 64 keys", threads}}, rows);
  Compare(sizes.rounds, {"1,000 writes in flight from one thread", "", Measure::kRate, 1, 2},
          {{"Halo", [&] { return halo.AppendAsync({.writers = 1000, .length = sizes.length}); }},
           {"64 threads", threads}},
          rows);
  const auto commits = static_cast<int>(sizes.length / std::chrono::milliseconds(20));
  Compare(sizes.rounds,
          {"statements for a commit with 100 subscribers at the end", "", Measure::kCount, 2, 1},
          {{"Halo", [&] { return halo.CountStatements(100, commits); }},
           {"with one", [&] { return halo.CountStatements(1, commits); }}},
          rows);
}

void CompareOpenWithCopy(const Sizes& sizes, std::vector<Row>& rows) {
  const InitialEvents events = {sizes.many_accounts / 10, 10, /*is_shuffled=*/true};
  const StoreLedger halo(CreateDatabase(), events);
  VacuumAndCheckpoint();
  const std::string work = absl::StrFormat("opening %s events on %s keys",
                                           WithCommas(events.count()), WithCommas(events.accounts));
  Compare(sizes.rounds, {work, "", Measure::kTime, 1.5, 1.1},
          {{"Halo", [&] { return halo.TimeOpen(); }},
           {"binary COPY of the same rows", [&] { return halo.TimeCopy(); }}},
          rows);
}

void CompareTableSizes(const Sizes& sizes, std::vector<Row>& rows) {
  const auto compare = [&](const char* backend, const std::string& one, const std::string& other) {
    StoreLedger large(one, {.accounts = sizes.many_accounts, .per_account = 1});
    StoreLedger small(other, {.accounts = kFewAccounts, .per_account = 1});
    VacuumAndCheckpoint();
    const std::string work =
        absl::StrFormat("a write at %s accounts, %s", WithCommas(sizes.many_accounts), backend);
    Compare(sizes.rounds, {work, "", Measure::kTime, 2},
            {{"Halo", [&] { return large.TimeWrite(sizes.length / 3); }},
             {"the same at " + WithCommas(kFewAccounts),
              [&] { return small.TimeWrite(sizes.length / 3); }}},
            rows);
  };
  const auto directory = OrDie(support::PrivateDirectory::Make());
  compare("Postgres", CreateDatabase(), CreateDatabase());
  compare("a directory", directory->path() + "/large", directory->path() + "/small");
  compare("`:memory:`", ":memory:", ":memory:");
}

using Part = std::pair<std::string, void (*)(const Sizes&, std::vector<Row>&)>;
const Part kPartsInOneProcess[] = {{"peers", CompareWithPeers},
                                   {"loads", CompareLoads},
                                   {"open", CompareOpenWithCopy},
                                   {"accounts", CompareTableSizes}};

struct Settings {
  bool is_smoke = false;
  Sizes sizes = {};
  std::string only = {};
  CaseChoice cases = {};

  bool Runs(const std::string& part) const { return only.empty() || only == part; }
};

absl::StatusOr<Settings> ParseSettings(std::vector<std::string> flags) {
  Settings settings = {.is_smoke = std::erase(flags, "--smoke") > 0};
  settings.sizes = settings.is_smoke ? kSmokeSizes : Sizes();
  bool chooses_cases = false;
  for (std::size_t i = 0; i < flags.size(); i += 2) {
    const std::string& flag = flags[i];
    if (i + 1 == flags.size()) {
      return absl::InvalidArgumentError(flag + " lacks its value");
    }
    const std::string& value = flags[i + 1];
    if (flag == "--only") {
      if (value != "processes" &&
          std::ranges::count(kPartsInOneProcess, value, &Part::first) == 0) {
        return absl::InvalidArgumentError("there is no part '" + value + "'");
      }
      settings.only = value;
    } else if (flag == "--rounds") {
      if (!absl::SimpleAtoi(value, &settings.sizes.rounds) || settings.sizes.rounds < 1) {
        return absl::InvalidArgumentError("--rounds must be at least 1");
      }
    } else if (flag == "--seconds") {
      double seconds = 0;
      if (!absl::SimpleAtod(value, &seconds) || !(seconds >= 0.1 && seconds <= 3600)) {
        return absl::InvalidArgumentError("--seconds must be from 0.1 to 3600");
      }
      settings.sizes.length = engine::Duration(std::llround(seconds * 1e9));
    } else {
      HALO_RETURN_IF_ERROR(ApplyCaseFlag(flag, value, settings.cases));
      chooses_cases = true;
    }
  }
  if (chooses_cases && !settings.Runs("processes")) {
    return absl::InvalidArgumentError("a flag is only for the part processes");
  }
  return settings;
}

int Run(const std::vector<std::string>& flags) {
  if (std::ranges::count(flags, "--help") > 0) {
    std::cout << kLibraryUsage;
    return 0;
  }
  const absl::StatusOr<Settings> settings = ParseSettings(flags);
  if (!settings.ok()) {
    std::cerr << settings.status().message() << "\n\n" << kLibraryUsage;
    return 2;
  }
  const Sizes& sizes = settings->sizes;
  std::vector<Row> rows;
  // It comes first, because the server of the other parts stays, and vacuums what they have left.
  if (settings->Runs("processes")) {
    CompareProcesses(settings->cases, sizes.rounds, sizes.length, rows);
  }
  for (const auto& [name, compare] : kPartsInOneProcess) {
    if (settings->Runs(name)) {
      compare(sizes, rows);
    }
  }
  std::cout << "\n" << TableOf(rows) << "\n";
  if (settings->is_smoke) {
    std::cout << "This was a smoke run; its figures mean nothing.";
  } else {
    std::cout << "Figures are medians of " << sizes.rounds << " interleaved rounds.";
  }
  std::cout << " Every measured append was read back.\n";
  return !settings->is_smoke && std::ranges::any_of(rows, MissesMust) ? 1 : 0;
}

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  engine::SetLogLevel(engine::Severity::kWarning);
  return bench::Run({argv + 1, argv + argc});
}
