#include <filesystem>

#include "engine/backend/row_damage.h"
#include "engine/base/cures.h"
#include "engine/file/file.h"
#include "engine/sqlite/backend.h"
#include "engine/sqlite/restore.h"
#include "engine/state/history.h"
#include "engine/store/internals.h"
#include "tests/engine/store/fixture.h"
#include "tests/support/private_directory.h"

namespace engine::inline libhalo {
namespace {

class LibraryOpenTest : public testing::Test {
 protected:
  const std::unique_ptr<support::PrivateDirectory> directory =
      support::PrivateDirectory::Make().value();
  const std::string data = directory->path() + "/data";
};

TEST_F(LibraryOpenTest, RefusesInvalidArgumentsAndCreatesNothing) {
  const std::vector<Stream> invalid[] = {{},
                                         {EventLog(0, "a")},
                                         {EventLog(1'000'000, "a")},
                                         {EventLog(1, "Orders")},
                                         {EventLog(1, "halo-audit")},
                                         {EventLog(1, "a"), EventLog(1, "b")},
                                         {EventLog(1, "a"), EventLog(2, "a")}};
  for (const auto& streams : invalid) {
    EXPECT_THAT(Store::Open(data, streams).status(), StatusIs(StatusCode::kInvalidArgument));
  }
  for (const StoreOptions& options :
       {StoreOptions{.timeout = {}}, {.snapshot_dir = data}, {.max_calls = 0}}) {
    EXPECT_THAT(Store::Open(data, {kAccounts}, options).status(),
                StatusIs(StatusCode::kInvalidArgument));
  }
  EXPECT_FALSE(std::filesystem::exists(data));
  for (const char* where : {"", "postgresql:/ledger", "sqlite:///ledger", ":memory", "bdname=a"}) {
    EXPECT_THAT(Store::Open(where, {kNotes}).status(), StatusIs(StatusCode::kInvalidArgument));
    EXPECT_FALSE(std::filesystem::exists(where));
  }
}

TEST_F(LibraryOpenTest, RaisesTheBarrierOnlyInAStoreThatItOpens) {
  const std::string url = support::SharedCluster().CreateDatabase("barrier").value();
  const auto needed_schema = [&url] {
    return support::SqlValue(
        url, "select min_binary_schema from halo_schema_migrations where version = 8");
  };
  ASSERT_OK(Commit(*Store::Open(url, {kNotes}).value(), {kNotes.Append("note")}));
  EXPECT_EQ(needed_schema().value(), "8");

  ASSERT_OK(support::Sql(
      url, "update halo_schema_migrations set min_binary_schema = 7 where version = 8"));
  support::ExpectErrorLogs();
  EXPECT_FALSE(
      Store::Open(url, {kNotes}, {.expect_store = "01234567-89ab-7def-8123-456789abcdef"}).ok());
  EXPECT_EQ(needed_schema().value(), "7");
  ASSERT_OK(Store::Open(url, {kNotes}));
  EXPECT_EQ(needed_schema().value(), "8");
}

TEST_F(LibraryTest, RefusesAnotherProgramsStoreAndTakesNewStreams) {
  const auto directory = support::PrivateDirectory::Make().value();
  ASSERT_OK(Store::Open(directory->path(), {kAccounts}));
  for (const std::string& where : {url, directory->path()}) {
    EXPECT_THAT(Store::Open(where, {EventLog(9, "foreign")}).status(),
                StatusIs(StatusCode::kFailedPrecondition, HasSubstr("accounts")));
    EXPECT_OK(Store::Open(where, {kAccounts, EventLog(9, "added")}));
  }
}

TEST_F(LibraryTest, ASearchPathGetsAStoreOfItsOwnOrNone) {
  Book("a", {100});
  ASSERT_OK(support::Sql(url, "create schema two"));
  postgres::Options two;
  two.url = url + "&options=-csearch_path%3Dtwo";
  EXPECT_THAT(Store::Open(two.url, {kAccounts}).status(),
              StatusIs(StatusCode::kFailedPrecondition, HasSubstr(R"(tables are in "public")")));
  ASSERT_OK(postgres::MigrateNewStore(two));
  ASSERT_OK_AND_ASSIGN(const auto second, Store::Open(two.url, {kAccounts}));
  ASSERT_OK(Commit(*second, {kAccounts.Append("a", "7")}));
  EXPECT_EQ(second->Read(kAccounts, "a").value(), 7);
  EXPECT_EQ(store->Read(kAccounts, "a").value(), 100);
}

TEST_F(LibraryTest, StoreInAGlobalVariableWorksWhileTheProcessExits) {
  const auto directory = support::PrivateDirectory::Make().value();
  for (const std::string& where : {url, directory->path()}) {
    const auto done = support::RunProcess({.argv = {HALO_LATE_EXIT, where}}, support::Soon());
    EXPECT_EQ(done.value().exit.code, 0) << done->err;
  }
}

TEST_F(LibraryOpenTest, CompactsStatesAndKeepsEvents) {
  const StateTable<int> limits(2, "limits", NumberIn, Duration(1));
  const StoreOptions eager = {.compaction_interval = std::chrono::milliseconds(5)};
  auto store = Store::Open(data, {kAccounts, limits}, eager).value();
  for (const char* amount : {"100", "-30", "0"}) {
    ASSERT_OK(Commit(*store, {kAccounts.Append("a", amount), limits.Put("a", amount)}));
  }
  EXPECT_TRUE(support::WaitFor([&] { return store->History(limits, "a").value().size() == 1; },
                               support::Soon()));
  Compactor by_hand(RuntimeOf(*store).journal(), {});
  EXPECT_THAT(by_hand.RaiseTo(kAccounts.id(), Position{2}, eager.timeout).status().ToString(),
              HasSubstr("never compacted"));
  store.reset();
  EXPECT_EQ(Store::Open(data, {kAccounts}).value()->Read(kAccounts, "a").value(), 70);
}

TEST_F(LibraryTest, SessionsAndErrorsNameTheProgramAndItsOwnCures) {
  EXPECT_EQ(support::SqlValue(url,
                              "select string_agg(distinct application_name, ',') from "
                              "pg_stat_activity where datname = current_database() and pid <> "
                              "pg_backend_pid() and application_name <> ''")
                .value(),
            "store_test");
  EXPECT_THAT(Store::Open(NewDatabase(), {kAccounts}, {.migrate = false}).status().ToString(),
              HasSubstr(std::string(CuresOfProgram().new_store)));
  EXPECT_THAT(std::string(CuresOfProgram().new_store), HasSubstr("engine::postgres::Migrate"));
  EXPECT_THAT(Store::Open("postgresql://db.invalid/a", {kAccounts}).status().ToString(),
              HasSubstr("Options::insecure_tls allows it"));
}

TEST_F(LibraryTest, CompactsATableThatTheFirstProcessDoesNotDeclare) {
  const std::string compacting = "select count(*) from halo_leases where name like 'halo/compact%'";
  ASSERT_TRUE(support::WaitFor([&] { return support::SqlValue(url, compacting).value() == "1"; },
                               support::Soon()));
  const StateTable<int> prices(9, "prices", NumberIn, Duration(1));
  StoreOptions eager = options;
  eager.compaction_interval = std::chrono::milliseconds(5);
  const auto peer = Store::Open(url, {kAccounts, prices}, eager).value();
  for (const char* price : {"1", "2", "3"}) {
    ASSERT_OK(Commit(*peer, {prices.Put("a", price)}));
  }
  EXPECT_TRUE(support::WaitFor([&] { return peer->History(prices, "a").value().size() == 1; },
                               support::Soon()));
}

TEST_F(LibraryOpenTest, ReplayDoesNotCopyAStateForEachEvent) {
  static std::atomic<int> copies = 0;
  struct List {
    List() = default;
    List(const List& other) : entries(other.entries) { ++copies; }
    List(List&&) = default;
    List& operator=(const List&) = default;
    int entries = 0;
  };
  const EventTable<List> lists(1, "lists", [](List list, const Record&) {
    ++list.entries;
    return list;
  });
  ASSERT_OK(Commit(*Store::Open(data, {lists}).value(), Changes(5000, lists.Append("a", ""))));
  copies = 0;
  const auto store = Store::Open(data, {lists}).value();
  EXPECT_LT(copies, 10);
  EXPECT_EQ(store->Read(lists, "a").value().entries, 5000);
}

TEST_F(LibraryOpenTest, AReaderKeepsItsStateWhileLaterEventsAreFolded) {
  const EventTable<std::string> texts(1, "texts", [](std::string text, const Record& event) {
    text += event.payload.view();
    return text;
  });
  const auto store = Store::Open(data, {texts}).value();
  ASSERT_OK(Commit(*store, {texts.Append("a", "first")}));
  ASSERT_OK(store->Read([&](const Reader& state) {
    Thread("writer", [&] { EXPECT_OK(Commit(*store, {texts.Append("a", " second")})); }).Join();
    EXPECT_EQ(state.Get(texts, "a"), "first");
  }));
  EXPECT_EQ(store->Read(texts, "a").value(), "first second");
}

TEST_F(LibraryOpenTest, ReportsARestoreUntilItIsConfirmed) {
  auto store = Store::Open(data, {kNotes}).value();
  ASSERT_OK(Commit(*store, {kNotes.Append("kept")}));
  ASSERT_OK(file::Backup(data, data + ".db"));
  ASSERT_OK(Commit(*store, {kNotes.Append("lost")}));
  store.reset();
  ASSERT_OK(file::RestoreBackup({.backup = data + ".db", .dir = data, .keep = data + ".old"}));
  const auto open = [this] { return Store::Open(data, {kNotes}).value(); };
  EXPECT_EQ(open()->Health().history.state, HistoryState::kUnknown);
  EXPECT_EQ(open()->Health().history.state, HistoryState::kUnknown);
  ASSERT_OK(open()->ConfirmRestore());
  EXPECT_EQ(open()->Health().history.state, HistoryState::kWhole);
}

TEST_F(LibraryOpenTest, RefusesAStreamOfAnotherKind) {
  support::ExpectErrorLogs();
  ASSERT_OK(Commit(*Store::Open(data, {kAccounts, kLimits, kNotes}).value(),
                   {kAccounts.Append("a", "1"), kLimits.Put("a", "1"), kNotes.Append("1")}));
  const Stream others[] = {StateTable<int>(1, "accounts", NumberIn), EventLog(1, "accounts"),
                           EventTable<int>(2, "limits", AddNumber),
                           EventTable<int>(3, "notes", AddNumber)};
  for (const Stream& other : others) {
    EXPECT_THAT(Store::Open(data, {other}).status(),
                StatusIs(StatusCode::kDataLoss, HasSubstr(other.name() + ": the stream h")));
  }
  EXPECT_OK(Store::Open(data, {kAccounts, kLimits, kNotes}));
}

TEST_F(LibraryOpenTest, AdoptsEventsOfTheAdvancedApiUnlessTheyWereCompacted) {
  const auto open = [this] { return file::Open({kAccounts.definition().spec}, {.dir = data}); };
  {
    const auto engine = open().value();
    const auto transaction = engine->journal().Begin(support::Soon()).value();
    support::RowBuilder rows(transaction->Read({}).value());
    rows.Add(kAccounts.id(), "a", "100").Add(kAccounts.id(), "a", "-30", Position{1});
    ASSERT_OK(transaction->Append(rows.Add(kAccounts.id(), "b", "1").rows(), {}));
    ASSERT_OK(transaction->Commit(support::Soon()).why);
  }
  EXPECT_EQ(Store::Open(data, {kAccounts}).value()->Read(kAccounts, "a").value(), 70);
  ASSERT_OK(Compactor(open().value()->journal(), {})
                .RaiseTo(kAccounts.id(), Position{2}, std::chrono::seconds(30)));
  support::ExpectErrorLogs();
  EXPECT_THAT(Store::Open(data, {kAccounts}).status(),
              StatusIs(StatusCode::kDataLoss, HasSubstr("compaction has removed")));
}

TEST_F(LibraryOpenTest, StartsFromASnapshotOfTheSameVersion) {
  std::atomic<int> folds = 0;
  // Returns how many events the start has folded.
  const auto run = [&](std::uint16_t version, int events) {
    const EventTable<int> accounts(
        1, "accounts", [&](int sum, const Record& event) { return ++folds, AddNumber(sum, event); },
        {.version = version,
         .save = [](int sum) { return std::to_string(sum); },
         .load = [](std::string_view text) { return std::stoi(std::string(text)); }});
    folds = 0;
    const auto store =
        Store::Open(data, {accounts, kNotes}, {.snapshot_dir = directory->path() + "/c"}).value();
    const int at_start = folds;
    EXPECT_OK(Commit(*store, {accounts.Append("a", "5"), kNotes.Append("")},
                     {.audit = AuditDraft{"ada", "deposit"}}));
    EXPECT_EQ(store->Read(accounts, "a").value(), 5 * events);
    EXPECT_EQ(std::ssize(store->History(accounts, "a").value()), events);
    return at_start;
  };
  EXPECT_EQ(run(1, 1), 0);
  EXPECT_EQ(run(1, 2), 0);
  EXPECT_EQ(run(2, 3), 2);
}

}  // namespace
}  // namespace engine::inline libhalo
