// The import of another system's history, into a directory and into Postgres.

#include "engine/importer.h"

#include "engine/past.h"
#include "engine/sqlite/connection.h"
#include "tests/engine/store/fixture.h"
#include "tests/support/private_directory.h"

namespace engine::inline libhalo {
namespace {

class ImporterTest : public testing::TestWithParam<bool> {
 protected:
  static Timestamp Day(int day) {
    return Timestamp{1'500'000'000'000'000} + std::chrono::days(day);
  }
  std::string NewPlace() const {
    static int count = 0;
    const std::string name = "imported" + std::to_string(++count);
    return GetParam() ? support::SharedCluster().CreateDatabase(name).value()
                      : directory->path() + "/" + name;
  }

  void ImportNotes(int count) const {
    ASSERT_OK_AND_ASSIGN(const auto importer, Importer::Open(where, streams));
    ASSERT_OK(importer->Add(Changes(count, kNotes.Append("1")), Day(1)));
    ASSERT_OK(importer->Commit());
  }

  static Decision Charge(const Reader& /*state*/, const Record& event) {
    return Changes{kAccounts.Append("fees", std::string(event.payload.view()))};
  }
  static int FeesOnceHandled(Store& store, const std::string& job) {
    const auto end = store.Query([](const Reader& state) { return state.End(kNotes); });
    EXPECT_TRUE(
        support::WaitFor([&] { return store.JobCheckpoint(job, kNotes) == end; }, support::Soon()));
    return store.Read(kAccounts, "fees").value();
  }

  // It does not open the store, which would write what the import must have written.
  std::int64_t Select(const std::string& on_postgres, const std::string& on_sqlite) const {
    if (GetParam()) {
      return std::stoll(support::SqlValue(where, on_postgres).value());
    }
    return sqlite::Connection::Open(where + "/halo.db", "mode=rw")
        .value()
        ->Number(on_sqlite)
        .value();
  }

  const std::unique_ptr<support::PrivateDirectory> directory =
      support::PrivateDirectory::Make().value();
  const std::string where = NewPlace();
  const StateTable<int> limits{2, "limits", NumberIn, Duration::zero()};
  const UniqueIndex<int> by_limit{limits, "by-limit", [](int limit) -> absl::StatusOr<Keys> {
                                    if (limit == 13) {
                                      return absl::InvalidArgumentError("unlucky");
                                    }
                                    return std::to_string(limit);
                                  }};
  const DerivedTable<int> total{kNotes, "total", [](std::string_view) { return "all"; }, AddNumber};
  const std::vector<Stream> streams = {kAccounts, limits, by_limit, kNotes, total};
  const PersonKeys keys{6, "person-keys"};
};

TEST_P(ImporterTest, TheStoreHasTheStatesAndPastsOfTheOriginalTimes) {
  ASSERT_OK_AND_ASSIGN(auto importer, Importer::Open(where, streams));
  ASSERT_OK(importer->Add(
      {kAccounts.Append("a", "100"), limits.Put("a", "1"), limits.Put("b", "2")}, Day(1)));
  ASSERT_OK(importer->Add({limits.Remove("missing")}, Day(1)));
  ASSERT_OK(
      importer->Add({limits.Put("a", "2"), limits.Put("b", "1"), kNotes.Append("5")}, Day(2)));
  for (int i = 0; i < 10'000; ++i) {
    ASSERT_OK(importer->Add({kAccounts.Append(i % 2 == 0 ? "a" : "b", "1")}, Day(3)));
  }
  ASSERT_OK(importer->Add({limits.Remove("a"), limits.Put("a", "3")}, Day(4)));
  ASSERT_OK(importer->Commit());
  EXPECT_THAT(importer->Add({}, Day(4)), StatusIs(StatusCode::kFailedPrecondition));
  importer.reset();
  EXPECT_THAT(Importer::Open(where, streams).status(), StatusIs(StatusCode::kAlreadyExists));

  ASSERT_OK_AND_ASSIGN(const auto store, Store::Open(where, streams));
  EXPECT_NE(store->Id().value(), "");
  EXPECT_EQ(store->Read(kAccounts, "a").value(), 5100);
  EXPECT_EQ(store->History(kAccounts, "a").value().size(), 5001U);
  EXPECT_EQ(store->ReadAsOf(kAccounts, "a", Day(2)).value(), 100);
  ASSERT_OK_AND_ASSIGN(const PastStore past, PastStore::Open(*store, Day(1)));
  EXPECT_EQ(past.Query([&](const Reader& state) {
                  return state.Get(limits, "b") + state.Get(total, "all");
                })
                .value(),
            2);
  EXPECT_THAT(Commit(*store, {limits.Put("c", "3")}), StatusIs(StatusCode::kAlreadyExists));
  EXPECT_OK(Commit(*store, {kAccounts.Append("a", "1")}));
}

TEST_P(ImporterTest, ARefusedWriteIsNamedAndLeavesTheStoreEmpty) {
  const struct {
    Change change;
    Timestamp time;
    const char* cause;
  } cases[] = {
      {kAccounts.Append("a", "ten"), Day(2), "record 1 of accounts"},
      {kNotes.Append("ten"), Day(2), "total"},
      {limits.Put("b", "1"), Day(2), "unique index by-limit"},
      {limits.Put("b", "13"), Day(2), "unlucky"},
      {kAccounts.Append("", "1"), Day(2), "a key of accounts has 0 bytes"},
      {EventLog(9, "undeclared").Append("1"), Day(2), "undeclared"},
      {kAccounts.Append("a", "1"), Day(0), "the time of the one before"},
      {kAccounts.Append("a", "1"), SystemClock().Now() + std::chrono::hours(1), "after the start"},
  };
  for (const auto& [change, time, cause] : cases) {
    ASSERT_OK_AND_ASSIGN(const auto importer, Importer::Open(where, streams));
    ASSERT_OK(importer->Add({limits.Put("a", "1")}, Day(1)));
    const absl::Status refusal = importer->Add({change}, time);
    ASSERT_THAT(refusal.ToString(), testing::AllOf(HasSubstr(": write 2: "), HasSubstr(cause)));
    EXPECT_EQ(importer->Commit(), refusal);
  }
  EXPECT_EQ(Store::Open(where, streams).value()->Read(limits, "a").value(), 0);
}

TEST_P(ImporterTest, AFunctionSeesTheWritesSoFarAndSeals) {
  const std::vector<Stream> declared = {kAccounts, limits, by_limit, kNotes, keys};
  ASSERT_OK_AND_ASSIGN(auto importer, Importer::Open(where, declared));
  ASSERT_OK(importer->Add({limits.Put("ada", "7")}, Day(1)));
  for (const int day : {1, 2, 3}) {
    const auto ship = [&](const Reader& state) {
      EXPECT_EQ(state.now(), Day(day));
      EXPECT_EQ(Raw(state.End(kNotes).position()), day - 1U);
      const std::string person(state.KeyOf(by_limit, "7"));
      const std::string text = std::to_string(state.Get(kAccounts, person));
      return Changes{kNotes.Append(keys.Seal(state, person, text).value()),
                     kAccounts.Append(person, "1")};
    };
    ASSERT_OK(importer->Add(ship, Day(day)));
  }
  ASSERT_OK(importer->Commit());
  importer.reset();

  ASSERT_OK_AND_ASSIGN(const auto store, Store::Open(where, declared));
  ASSERT_OK_AND_ASSIGN(const auto notes, store->Subscribe(kNotes).Next());
  std::string texts;
  ASSERT_OK(store->Read([&](const Reader& state) {
    for (const Record& note : notes) {
      texts += keys.Open(state, "ada", note.payload.view()).value().value_or("erased");
    }
  }));
  EXPECT_EQ(texts, "012");
}

TEST_P(ImporterTest, AFunctionThatFailsOrMisreadsEndsTheImport) {
  const std::pair<Store::Decide, const char*> cases[] = {
      {[](const Reader&) { return absl::NotFoundError("no such order"); }, "no such order"},
      {[](const Reader&) -> Decision { throw std::runtime_error("torn line"); }, "torn line"},
      {[&](const Reader& state) { return Changes{kNotes.Append(state.Get(keys, "a"))}; },
       "person-keys"},
  };
  for (const auto& [decide, cause] : cases) {
    ASSERT_OK_AND_ASSIGN(const auto importer, Importer::Open(where, streams));
    const absl::Status refusal = importer->Add(decide, Day(1));
    EXPECT_THAT(refusal.ToString(), testing::AllOf(HasSubstr(": write 1: "), HasSubstr(cause)));
    EXPECT_EQ(importer->Commit(), refusal);
  }
}

TEST_P(ImporterTest, ANewJobBeginsWhereTheImportEndedUnlessItIsReset) {
  ImportNotes(1000);
  ASSERT_OK_AND_ASSIGN(const auto store, Store::Open(where, streams));
  ASSERT_OK(Commit(*store, {kNotes.Append("5")}));
  ASSERT_OK_AND_ASSIGN(auto job, store->SubscribeAsLeader("fees", kNotes, Charge));
  EXPECT_EQ(FeesOnceHandled(*store, "fees"), 5);

  // The import has no event of the accounts, so this job gets all of those.
  std::atomic<int> sent = 0;
  const auto send = [&](const Record& /*event*/, Term& /*term*/) {
    ++sent;
    return absl::OkStatus();
  };
  ASSERT_OK_AND_ASSIGN(auto outbox, store->RunOutbox("mail", {kAccounts, kNotes}, send));
  ASSERT_TRUE(support::WaitFor([&] { return sent >= 2; }, support::Soon()));
  FeesOnceHandled(*store, "mail");
  outbox.reset();
  EXPECT_EQ(sent, 2);

  job.reset();
  ASSERT_OK(store->ResetJob("fees", kNotes));
  ASSERT_OK_AND_ASSIGN(job, store->SubscribeAsLeader("fees", kNotes, Charge));
  EXPECT_EQ(FeesOnceHandled(*store, "fees"), 1010);
}

TEST_P(ImporterTest, TheRetentionOfImportedRecordsCountsFromTheImport) {
  const StateTable<int> brief(4, "brief", NumberIn, std::chrono::milliseconds(1));
  ASSERT_OK_AND_ASSIGN(auto importer, Importer::Open(where, {kLimits, brief}));
  for (int day = 0; day < 50; ++day) {
    ASSERT_OK(importer->Add({kLimits.Put("a", "1"), brief.Put("a", "1")}, Day(day)));
  }
  ASSERT_OK(importer->Commit());
  importer.reset();

  // A run compacts the tables in the order of their numbers.
  ASSERT_OK_AND_ASSIGN(const auto store,
                       Store::Open(where, {kLimits, brief},
                                   {.compaction_interval = std::chrono::milliseconds(50),
                                    .confirmed_time = SystemClock().Now()}));
  const auto versions = [&](const Stream& table) {
    return store->History(table, "a").value_or(std::vector<Record>()).size();
  };
  ASSERT_TRUE(support::WaitFor([&] { return versions(brief) == 1; }, support::Soon()));
  EXPECT_EQ(versions(kLimits), 50U);
}

TEST_P(ImporterTest, ItRaisesTheBarrierAsOpenDoes) {
  const auto barrier = [&] {
    return Select("select min_binary_schema from halo_schema_migrations where version = 8",
                  "pragma user_version");
  };
  ASSERT_OK(Importer::Open(where, streams).value()->Commit());
  const std::int64_t imported = barrier();
  ASSERT_OK(Store::Open(where, streams));
  EXPECT_EQ(imported, barrier());
}

TEST_P(ImporterTest, ItMarksATableOfPersonKeys) {
  ASSERT_OK(Importer::Open(where, {kLimits, keys}).value()->Commit());
  EXPECT_EQ(Select("select count(*) from halo_kv where key = 'person-keys/6'",
                   "select count(*) from halo_kv where key = cast('person-keys/6' as blob)"),
            1);
}

TEST(ImporterOnPostgresTest, ALongImportLearnsOfARefusalBeforeItsEndAndCanBeRepeated) {
  constexpr int kWrites = 120;
  const Changes thousand(1000, kNotes.Append("1"));
  postgres::Options database;
  database.url = support::SharedCluster().CreateDatabase("long_import").value();
  ASSERT_OK(postgres::Migrate(database));
  const auto add_all = [&](Importer& importer) -> absl::Status {
    for (int i = 0; i < kWrites; ++i) {
      RETURN_IF_ERROR(importer.Add(thousand, Timestamp{i}));
    }
    return absl::OkStatus();
  };

  ASSERT_OK(support::Sql(database.url,
                         "alter table halo_journal add constraint refusing check (position <> 7)"));
  EXPECT_THAT(add_all(*Importer::Open(database.url, {kNotes}).value()).ToString(),
              testing::AllOf(HasSubstr("refusing"), testing::Not(HasSubstr(": write "))));

  ASSERT_OK(support::Sql(database.url, "alter table halo_journal drop constraint refusing"));
  ASSERT_OK_AND_ASSIGN(const auto importer, Importer::Open(database.url, {kNotes}));
  ASSERT_OK(add_all(*importer));
  ASSERT_OK(importer->Commit());
  EXPECT_EQ(support::SqlValue(database.url, "select count(*) from halo_journal where stream_id = 3")
                .value(),
            std::to_string(kWrites * thousand.size()));
}

INSTANTIATE_TEST_SUITE_P(Backends, ImporterTest, testing::Bool(),
                         [](const auto& of) { return of.param ? "Postgres" : "Directory"; });

}  // namespace
}  // namespace engine::inline libhalo
