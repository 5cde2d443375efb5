#include "bench/library/processes/cases.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <sstream>

#include <absl/strings/str_format.h>
#include <unistd.h>

#include "bench/library/compare.h"
#include "bench/library/ledgers.h"
#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "tests/support/poll.h"
#include "tests/support/postgres.h"

namespace bench {
namespace {

constexpr int kOfferedWritesPerSecond = 1000;

const std::map<std::string, std::string> kWorkOfLoad = {{"own", "own keys"},
                                                        {"orders", "orders"},
                                                        {"shared", "16 shared keys"},
                                                        {"pinned", "pinned writes"},
                                                        {"p99", "p99 at 1,000 writes a second"}};

struct Case {
  std::string load;
  Shape shape;
  // These two are ratios to message-db.
  std::optional<double> must = {};
  std::optional<double> aim = {};
};

const std::vector<Case> kCases = {{.load = "own", .shape = {1, 1}, .aim = 1},
                                  {.load = "own", .shape = {1, 24}, .aim = 2},
                                  {.load = "own", .shape = {3, 1}, .must = 0.65, .aim = 1},
                                  {.load = "own", .shape = {8, 1}, .must = 0.5, .aim = 1},
                                  {.load = "own", .shape = {3, 8}, .must = 1, .aim = 2},
                                  {.load = "own", .shape = {8, 8}, .must = 1.4, .aim = 3},
                                  {.load = "orders", .shape = {3, 8}},
                                  {.load = "shared", .shape = {3, 8}},
                                  {.load = "pinned", .shape = {3, 8}},
                                  {.load = "p99", .shape = {8, 8}, .must = 2}};

std::vector<Case> ChosenCases(const CaseChoice& choice) {
  std::vector<Case> chosen;
  if (choice.shapes.empty()) {
    std::ranges::copy_if(kCases, std::back_inserter(chosen), [&](const Case& one) {
      return choice.loads.empty() || std::ranges::count(choice.loads, one.load) > 0;
    });
    return chosen;
  }
  for (const std::string& load :
       choice.loads.empty() ? std::vector<std::string>{"own"} : choice.loads) {
    for (const Shape shape : choice.shapes) {
      const auto known = std::ranges::find_if(
          kCases, [&](const Case& one) { return one.load == load && one.shape == shape; });
      chosen.push_back(known == kCases.end() ? Case{load, shape} : *known);
    }
  }
  return chosen;
}

// From its construction on, commits wait for a standby that is 1 ms away. That is pg_receivewal,
// which flushes the log as a standby does, but takes no processor time to replay it.
class SynchronousStandby {
 public:
  explicit SynchronousStandby(support::PostgresCluster& primary)
      : route_(primary.Url("postgres")), directory_(OrDie(support::PrivateDirectory::Make())) {
    const std::string url = primary.Url("postgres");
    const std::string programs =
        OrDie(support::SqlValue(url, "select setting from pg_config where name = 'BINDIR'"));
    receiver_ = OrDie(support::Process::Start(
        {{programs + "/pg_receivewal", "--synchronous", "--dbname",
          route_.url() + "&application_name=standby", "--directory", directory_->path()}}));
    OrDie(primary.Set("synchronous_standby_names", "standby"));
    primary.Reload();
    const auto is_synchronous = [&] {
      return support::SqlValue(url, "select sync_state from pg_stat_replication").value_or("") ==
             "sync";
    };
    if (!support::WaitFor(is_synchronous, StepDeadline())) {
      OrDie(absl::InternalError("the standby did not connect: " + receiver_->Stderr()));
    }
  }

 private:
  const DelayedDatabase route_;
  const std::unique_ptr<support::PrivateDirectory> directory_;
  std::unique_ptr<support::Process> receiver_;
};

// One Postgres server, on which each contender of each case gets a new database.
class CaseRunner {
 public:
  CaseRunner(std::string other_worker, int rounds, engine::Duration length)
      : other_worker_(std::move(other_worker)),
        rounds_(rounds),
        length_(length),
        cluster_(OrDie(support::PostgresCluster::Start({{{"max_connections", "300"}}}))) {
    // With these events and their statistics, message-db never plans for an empty table.
    InstallMessageDb(*cluster_, {.accounts = 100, .per_account = 20});
    OrDie(support::Sql(cluster_->Url("message_store"), "vacuum analyze"));
  }

  void AddStandby() { standby_.emplace(*cluster_); }

  void Run(const Case& one, std::vector<Row>& rows) const {
    const bool is_latency = one.load == "p99";
    std::vector<Contender> contenders;
    const auto add = [&](Contender contender, const std::string& worker, const std::string& url) {
      contender.measure = [this, is_latency,
                           service = std::make_shared<Service>(worker, url, one.load, one.shape)] {
        return is_latency ? service->MeasureP99(length_, kOfferedWritesPerSecond)
                          : service->MeasureRate(length_);
      };
      contenders.push_back(std::move(contender));
    };
    add({"Halo", {}}, HALO_WORKER, OrDie(cluster_->CreateDatabase("case")));
    add({is_latency || one.load == "own" ? "message-db" : "message-db, own keys",
         {},
         one.must,
         one.aim},
        HALO_MESSAGE_DB_WORKER,
        support::WithRole(OrDie(cluster_->CreateDatabase("case", "message_store")),
                          "message_store"));
    if (!other_worker_.empty()) {
      add({"the other build", {}, is_latency ? std::nullopt : std::optional(kMustOfOtherBuild)},
          other_worker_, OrDie(cluster_->CreateDatabase("case")));
    }
    // A commit waits until the standby has all earlier log, such as that of the new databases.
    OrDie(support::Sql(cluster_->Url("postgres"), "checkpoint; comment on schema public is ''"));

    const std::string work =
        absl::StrFormat("%s, %dx%d%s", kWorkOfLoad.at(one.load), one.shape.processes,
                        one.shape.threads, standby_ ? ", standby" : "");
    Compare(rounds_, {work, "", is_latency ? Measure::kTime : Measure::kRate}, contenders, rows);
    DropDatabases();
  }

 private:
  // Otherwise autovacuum would work on them during later cases.
  void DropDatabases() const {
    const std::string url = cluster_->Url("postgres");
    for (const auto& row :
         OrDie(support::Sql(url, "select datname from pg_database where datname like 'case%'"))) {
      OrDie(support::Sql(url, "drop database " + row[0] + " with (force)"));
    }
  }

  const std::string other_worker_;
  const int rounds_;
  const engine::Duration length_;
  const std::unique_ptr<support::PostgresCluster> cluster_;
  std::optional<SynchronousStandby> standby_;
};

absl::Status AddListItem(const std::string& flag, const std::string& item, CaseChoice& choice) {
  if (flag == "--loads") {
    if (!kWorkOfLoad.contains(item)) {
      return absl::InvalidArgumentError("there is no load '" + item + "'");
    }
    choice.loads.push_back(item);
    return absl::OkStatus();
  }
  Shape shape;
  char times = 0;
  std::istringstream text(item);
  if (!(text >> shape.processes >> times >> shape.threads) || !text.eof() || times != 'x' ||
      shape.processes < 1 || shape.threads < 1) {
    return absl::InvalidArgumentError("a shape must be like 3x8, not '" + item + "'");
  }
  choice.shapes.push_back(shape);
  return absl::OkStatus();
}

}  // namespace

absl::Status ApplyCaseFlag(const std::string& flag, const std::string& value, CaseChoice& choice) {
  if (flag == "--loads" || flag == "--shapes") {
    std::istringstream items(value + ",");
    for (std::string item; std::getline(items, item, ',');) {
      HALO_RETURN_IF_ERROR(AddListItem(flag, item, choice));
    }
  } else if (flag == "--standby") {
    if (value != "yes" && value != "no") {
      return absl::InvalidArgumentError("--standby must be yes or no");
    }
    choice.has_standby = value == "yes";
  } else if (flag == "--against") {
    if (!std::filesystem::is_regular_file(value) || access(value.c_str(), X_OK) != 0) {
      return absl::InvalidArgumentError(value + " is not a program");
    }
    choice.other_worker = std::filesystem::absolute(value);
  } else {
    return absl::InvalidArgumentError("there is no flag " + flag);
  }
  return absl::OkStatus();
}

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
    for (const Case& one : ChosenCases(choice)) {
      runner.Run(one, rows);
    }
  }
}

}  // namespace bench
