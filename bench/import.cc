// Compares the import of a ledger's history with its replay, on Postgres and in a directory.
//
// Each event is a write of its own to a random one of 10,000 accounts. The ledger is either that
// table alone, or it also has an index and a derived table. Each round imports into a new store,
// and then opens that. The program fails if a balance is wrong or a must is missed.

#include <iostream>
#include <random>

#include <absl/strings/numbers.h>

#include "bench/support/figures.h"
#include "bench/support/or_die.h"
#include "bench/targets/table.h"
#include "engine/importer.h"
#include "tests/support/postgres.h"

namespace bench {
namespace {

constexpr std::size_t kImportRounds = 3;
constexpr std::uint64_t kImportedAccounts = 10'000;

std::int64_t AddImported(std::int64_t balance, std::string_view event) {
  return balance + std::stoll(std::string(event));
}
const engine::EventTable<std::int64_t> kImported(1, "accounts", AddImported);
const engine::Index<std::int64_t> kByThousands(kImported, "by-thousands", [](std::int64_t balance) {
  return std::to_string(balance / 1000);
});
const engine::DerivedTable<std::int64_t> kSumsByDigit(
    kImported, "sums", [](std::string_view event) { return std::string(1, event.back()); },
    AddImported);

using Ledger = std::vector<engine::Stream>;

struct ImportCase {
  Ledger ledger;
  // The import may take so many times as long as the replay.
  double must_on_postgres = 0;
  double must_on_files = 0;
};

const std::vector<ImportCase> kImportCases = {{{kImported}, 4, 2.6},
                                              {{kImported, kByThousands, kSumsByDigit}, 5, 3.7}};

double MicrosOf(const std::function<void()>& work) {
  const engine::Duration start = engine::SystemClock().SinceBoot();
  work();
  return std::chrono::duration<double, std::micro>(engine::SystemClock().SinceBoot() - start)
      .count();
}

// Returns the balance of the account "account-0".
std::int64_t ImportHistory(const std::string& where, const Ledger& ledger, std::uint64_t events) {
  const auto importer = OrDie(engine::Importer::Open(where, ledger));
  std::mt19937_64 random(events);
  engine::Timestamp time{1'500'000'000'000'000};
  std::int64_t balance = 0;
  for (std::uint64_t i = 0; i < events; ++i, time.micros += 1'000'000) {
    const std::uint64_t account = random() % kImportedAccounts;
    const auto amount = static_cast<std::int64_t>(random() % 100'000);
    balance += account == 0 ? amount : 0;
    OrDie(importer->Add(
        {kImported.Append("account-" + std::to_string(account), std::to_string(amount))}, time));
  }
  OrDie(importer->Commit());
  return balance;
}

Round ImportAndReplay(const std::string& where, const Ledger& ledger, std::uint64_t events) {
  std::int64_t balance = 0;
  std::unique_ptr<engine::Store> store;
  const Round round{
      .halo = MicrosOf([&] { balance = ImportHistory(where, ledger, events); }),
      .baseline = MicrosOf([&] { store = OrDie(engine::Store::Open(where, ledger)); })};
  if (OrDie(store->Read(kImported, "account-0")) != balance) {
    OrDie(absl::InternalError("the imported store has a wrong balance"));
  }
  return round;
}

int RunImports(std::uint64_t events) {
  engine::SetLogLevel(engine::Severity::kWarning);
  const auto directory = OrDie(support::PrivateDirectory::Make());
  std::vector<Row> rows;
  int stores = 0;
  for (const auto& [ledger, must_on_postgres, must_on_files] : kImportCases) {
    for (const bool is_postgres : {true, false}) {
      Row& row = rows.emplace_back();
      row.target = {.work = absl::StrFormat("import %s events%s into %s", WithCommas(events),
                                            ledger.size() > 1 ? " with read models" : "",
                                            is_postgres ? "Postgres" : "a directory"),
                    .baseline = "their replay",
                    .measure = Measure::kTime,
                    .must = is_postgres ? must_on_postgres : must_on_files};
      while (row.rounds.size() < kImportRounds) {
        const std::string name = "import" + std::to_string(++stores);
        const std::string where = is_postgres ? OrDie(support::SharedCluster().CreateDatabase(name))
                                              : directory->path() + "/" + name;
        row.rounds.push_back(ImportAndReplay(where, ledger, events));
      }
    }
  }
  std::cout << TableOf(rows);
  return std::ranges::any_of(rows, MissesMust) ? 1 : 0;
}

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  std::uint64_t events = 1'000'000;
  if (argc > 2 || (argc == 2 && !absl::SimpleAtoi(argv[1], &events))) {
    std::cerr << "usage: ./dev bench import [EVENTS]\n";
    return 2;
  }
  return bench::RunImports(events);
}
