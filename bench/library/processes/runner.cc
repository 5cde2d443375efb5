#include "bench/library/processes/runner.h"

#include <deque>
#include <iostream>

#include <absl/strings/str_format.h>

#include "bench/library/compare.h"
#include "bench/library/ledgers.h"
#include "bench/support/or_die.h"

namespace bench {
namespace {

struct CaseSide {
  CaseSide(const std::string& worker, const StallingCluster& cluster, const std::string& url,
           const ServiceSetup& setup)
      : service(worker, cluster, url, setup) {}

  Service service;
  std::vector<ServiceFigures> rounds;
};

// A case has only the sides that it needs. The others are null.
struct CaseSides {
  const CaseSide* halo = nullptr;
  const CaseSide* message_db = nullptr;
  const CaseSide* eight = nullptr;
  const CaseSide* other_build = nullptr;
};

std::string WorkOf(const ServiceCase& one, bool has_standby) {
  const ServiceSetup& setup = one.setup;
  std::string work =
      absl::StrFormat("%s, %dx%d", LoadOf(one).work, setup.shape.processes, setup.shape.threads);
  work += setup.delay_ms == 1 ? "" : absl::StrFormat(", %d ms", setup.delay_ms);
  work += setup.subscribes ? ", subscribers" : "";
  work += has_standby ? ", standby" : "";
  if (setup.stall != Stall::kNone) {
    absl::StrAppendFormat(&work, ", after a stall of the %s",
                          kStallNames[static_cast<std::size_t>(setup.stall)]);
  }
  return work;
}

void AddRows(const ServiceCase& one, const std::string& work, const CaseSides& sides,
             std::vector<Row>& rows) {
  using Figure = double ServiceFigures::*;
  const auto add = [&](Target target, Figure own, const CaseSide* baseline,
                       Figure theirs = nullptr) {
    if (baseline == nullptr) {
      return;
    }
    rows.push_back({std::move(target), {}});
    for (std::size_t i = 0; i < baseline->rounds.size(); ++i) {
      rows.back().rounds.push_back(
          {sides.halo->rounds[i].*own, baseline->rounds[i].*(theirs == nullptr ? own : theirs)});
    }
  };
  const std::string other = "the other build";
  const auto [must, aim] = one.of_message_db;
  if (one.setup.stall != Stall::kNone) {
    constexpr Figure kAfter = &ServiceFigures::rate_after_stall;
    add({work, "before the stall", Measure::kRate, kMustOfRecovery}, kAfter, sides.halo,
        &ServiceFigures::rate);
    add({work, other, Measure::kRate, kMustOfOtherBuild}, kAfter, sides.other_build);
  } else if (LoadOf(one).shows == ServiceLoad::Shows::kDelivery) {
    constexpr Figure kDelivery = &ServiceFigures::delivery_us;
    add({work, "the write", Measure::kTime}, kDelivery, sides.halo, &ServiceFigures::p50_us);
    add({work, other, Measure::kTime}, kDelivery, sides.other_build);
  } else if (LoadOf(one).shows == ServiceLoad::Shows::kP99) {
    add({work, "message-db", Measure::kTime, must, aim}, &ServiceFigures::p99_us, sides.message_db);
    add({work, other, Measure::kTime}, &ServiceFigures::p99_us, sides.other_build);
  } else {
    const bool is_same = one.setup.load == "own" || one.setup.load == "any";
    const std::string peer = is_same ? "message-db" : "message-db, own account";
    constexpr Figure kRate = &ServiceFigures::rate;
    add({work, peer, Measure::kRate, must, aim}, kRate, sides.message_db);
    add({work, "Halo's own 8x1", Measure::kRate, one.of_eight.must, one.of_eight.aim}, kRate,
        sides.eight);
    add({work, other, Measure::kRate, kMustOfOtherBuild}, kRate, sides.other_build);
    add({"- Postgres' processor time for a write", peer, Measure::kTime},
        &ServiceFigures::postgres_us, sides.message_db);
    add({"- the writers' processor time for a write", peer, Measure::kTime},
        &ServiceFigures::writers_us, sides.message_db);
  }
}

// One Postgres server, on which each side of each case gets a new database.
class CaseRunner {
 public:
  CaseRunner(std::string other_worker, int rounds, engine::Duration length)
      : other_worker_(std::move(other_worker)), rounds_(rounds), length_(length) {
    // With these events and their statistics, message-db never plans for an empty table.
    InstallMessageDb(postgres(), {.accounts = 100, .per_account = 20});
    OrDie(support::Sql(postgres().Url("message_store"), "vacuum analyze"));
  }

  void AddStandby() { cluster_.AddStandby(); }

  void Run(const ServiceCase& one, std::vector<Row>& rows) const {
    std::deque<CaseSide> all;
    const auto add_halo = [&](const std::string& worker, const ServiceSetup& setup) {
      return &all.emplace_back(worker, cluster_, OrDie(postgres().CreateDatabase("case")), setup);
    };
    CaseSides sides{add_halo(HALO_WORKER, one.setup)};
    if (one.setup.stall == Stall::kNone && LoadOf(one).shows != ServiceLoad::Shows::kDelivery) {
      const std::string url = OrDie(postgres().CreateDatabase("case", "message_store"));
      sides.message_db = &all.emplace_back(HALO_MESSAGE_DB_WORKER, cluster_,
                                           support::WithRole(url, "message_store"), one.setup);
    }
    if (one.of_eight.must) {
      ServiceSetup eight = one.setup;
      eight.shape = {8, 1};
      sides.eight = add_halo(HALO_WORKER, eight);
    }
    if (!other_worker_.empty()) {
      sides.other_build = add_halo(other_worker_, one.setup);
    }
    // A commit waits until the standby has all earlier log, such as that of the new databases.
    OrDie(support::Sql(postgres().Url("postgres"), "checkpoint; comment on schema public is ''"));

    const std::string work = WorkOf(one, cluster_.has_standby());
    std::cerr << "measuring: " << work << "\n";
    MeasureInTurns(rounds_, all.size(),
                   [&](std::size_t i) { all[i].rounds.push_back(all[i].service.Run(length_)); });
    AddRows(one, work, sides, rows);
    DropDatabases();
  }

 private:
  const support::PostgresCluster& postgres() const { return cluster_.postgres(); }

  // Otherwise autovacuum would work on them during later cases.
  void DropDatabases() const {
    const std::string url = postgres().Url("postgres");
    for (const auto& row :
         OrDie(support::Sql(url, "select datname from pg_database where datname like 'case%'"))) {
      OrDie(support::Sql(url, "drop database " + row[0] + " with (force)"));
    }
  }

  const std::string other_worker_;
  const int rounds_;
  const engine::Duration length_;
  StallingCluster cluster_;
};

}  // namespace

void CompareProcesses(const CaseChoice& choice, int rounds, engine::Duration length,
                      std::vector<Row>& rows) {
  CaseRunner runner(choice.other_worker, rounds, length);
  for (const bool has_standby : {false, true}) {
    if (choice.has_standby.value_or(has_standby) != has_standby) {
      continue;
    }
    if (has_standby) {
      runner.AddStandby();
    }
    for (const ServiceCase& one : ChosenCases(choice)) {
      if (has_standby || one.setup.stall != Stall::kStandby) {
        runner.Run(one, rows);
      }
    }
  }
}

}  // namespace bench
