// Stores that place their writes, on a database that fails, crashes or has odd settings.

#include <cstdlib>

#include "engine/postgres/pool/session.h"
#include "tests/engine/store/placed_fixture.h"
#include "tests/support/fault_proxy.h"
#include "tests/support/forked_worker.h"
#include "tests/support/pgbouncer.h"
#include "tests/support/placed_call.h"

namespace engine::inline libhalo {
namespace {

class PlacedDurabilityTest : public testing::Test {
 protected:
  void OpenBoth(const std::string& through) {
    store = OpenPlacing(through, {kSums});
    other = OpenPlacing(through, {kSums});
    Outpace(*store, *other);
  }
  std::string Value(const std::string& sql) const { return support::SqlValue(url, sql).value(); }
  void Run(const std::string& sql) const { ASSERT_OK(support::Sql(url, sql)); }

  // Leaves a row of the key "a" that nobody can mark.
  void WriteWithoutMarks() {
    Run(support::BeforeEachMark("return null"));
    const absl::Status written =
        Commit(*store, {kSums.Append("a", "1")}, {.timeout = std::chrono::milliseconds(500)});
    ASSERT_THAT(written, StatusIs(StatusCode::kUnknown));
    ASSERT_EQ(Value("select count(*) from halo_journal where key = 'a'"), "1");
  }

  const std::string url = support::SharedCluster().CreateDatabase("durable").value();
  std::unique_ptr<Store> store;
  std::unique_ptr<Store> other;
};

TEST_F(PlacedDurabilityTest, NoReadOrSubscriptionShowsAWriteBeforeAHeartbeatHasMarkedIt) {
  OpenBoth(url);
  Subscription subscription = other->Subscribe(kSums);
  ASSERT_NO_FATAL_FAILURE(WriteWithoutMarks());
  for (Store* reader : {store.get(), other.get()}) {
    EXPECT_EQ(reader->Read(kSums, "a").value(), 0);
    EXPECT_THAT(NumbersIn(reader->History(kSums, "a")), ElementsAre());
  }
  EXPECT_THAT(NumbersIn(subscription.Next()), ElementsAre());
  Run("drop trigger before_mark on halo_durable");
  EXPECT_TRUE(
      support::WaitFor([this] { return other->Read(kSums, "a").value() == 1; }, support::Soon()));
  EXPECT_THAT(NumbersIn(subscription.Next()), ElementsAre(1));
}

TEST_F(PlacedDurabilityTest, TheFirstReadAfterOpenShowsTheWriteOfADeadProcess) {
  OpenBoth(url);
  ASSERT_NO_FATAL_FAILURE(WriteWithoutMarks());
  store.reset();
  other.reset();
  Run("drop trigger before_mark on halo_durable");
  EXPECT_EQ(OpenPlacing(url, {kSums})->Read(kSums, "a").value(), 1);
}

TEST_F(PlacedDurabilityTest, AWriteWhoseMarkFailsIsCommittedOnce) {
  OpenBoth(url);
  Run(support::BeforeEachMark("if current_query() like 'call %' then raise disk_full; end if"));
  const auto written = store->Write([](const Reader&) { return Changes{kSums.Append("a", "1")}; });
  ASSERT_OK(written);
  EXPECT_EQ(RuntimeOf(*store).committer().counters().unknown, 1);
  EXPECT_EQ(store->Read(kSums, "a", Freshness::kCached).value(), 1);
  EXPECT_EQ(other->History(kSums, "a").value().at(0).tx, written->tx);
  EXPECT_EQ(other->Read(kSums, "a").value(), 1);
}

TEST_F(PlacedDurabilityTest, BothCommitsHaveTheirSettingsBehindAPoolerWithOddDefaults) {
  const std::string alter = "; alter database " + Value("select current_database()") + " set ";
  Run("create schema \"Other\"" + alter + "search_path = \"Other\"" + alter +
      "default_transaction_isolation = serializable" + alter + "synchronous_commit = off");
  const auto pooler = support::PgBouncer::Start(support::SharedCluster(), {.pool_size = 2}).value();
  OpenBoth(pooler->Through(url));
  Run("create table settings (line text);" + support::BeforeEachMark(R"(
    insert into settings select concat_ws(' ', current_setting('synchronous_commit'),
      current_setting('transaction_isolation'), current_setting('enable_seqscan'),
      current_setting('halo.feature_level') <> '', current_setting('search_path')))"));
  const auto count = [](const Reader& state) {
    return Changes{kSums.Append("a", std::to_string(state.Get(kSums, "a") + 1))};
  };
  const std::uint64_t placed = WritesOf(*store, Pin::kNone);
  for (Store* writer : {store.get(), other.get(), store.get(), other.get()}) {
    ASSERT_OK(writer->Write(count));
  }
  EXPECT_GT(WritesOf(*store, Pin::kNone), placed);
  EXPECT_THAT(NumbersIn(store->History(kSums, "a")), ElementsAre(1, 2, 4, 8));
  EXPECT_EQ(Value("select string_agg(distinct line, '; ') from settings"),
            "on read committed off t \"Other\", pg_temp");
  store.reset();
  other.reset();
}

TEST_F(PlacedDurabilityTest, OpenNamesTheRightThatTheRoleLacks) {
  ASSERT_OK(support::SharedCluster().CreateRole("placer"));
  postgres::Options owner;
  owner.url = url;
  for (const auto& [revoked, named] :
       {std::pair("select on halo_durable", "select on halo_durable"),
        {"execute on procedure halo_place", "execute on halo_place"}}) {
    ASSERT_OK(postgres::Migrate(owner, "placer"));
    Run(std::string("revoke ") + revoked + " from placer, public");
    EXPECT_THAT(Store::Open(support::WithRole(url, "placer"), {kSums}, {.migrate = false}).status(),
                StatusIs(StatusCode::kPermissionDenied, HasSubstr(named)));
  }
  ASSERT_OK(postgres::Migrate(owner, "placer"));
  OpenBoth(support::WithRole(url, "placer"));
}

TEST_F(PlacedDurabilityTest, ALostCallIsNotTakenForThatOfAForkedWorker) {
  if (!support::kCanForkWorkers) {
    GTEST_SKIP() << "the thread sanitizer cannot follow a forked worker";
  }
  postgres::Options owner;
  owner.url = url;
  ASSERT_OK(postgres::Migrate(owner));
  const auto open_and_place = [this] {
    const auto backend = support::OpenPatient(url);
    EXPECT_OK(
        support::PlacedCall(backend->journal()).Add(support::kEvents, "", "").Commit().commit.why);
  };
  open_and_place();
  const LockedState view = support::EndsOf(support::OpenPatient(url)->journal());
  ASSERT_TRUE(support::PassesInForkedWorker(open_and_place));

  const support::PostgresCluster& cluster = support::SharedCluster();
  const auto proxy = support::FaultProxy::Start(cluster.socket_directory(), cluster.port()).value();
  const auto backend = support::OpenPatient(proxy->Through(url));
  ASSERT_EQ(support::EndsOf(backend->journal()).last_tx, Next(view.last_tx));
  support::PlacedCall lost(backend->journal(), view);
  ASSERT_TRUE(lost.has_begun());
  proxy->CutNextCommit(support::FaultProxy::Cut::kBefore);
  ASSERT_EQ(lost.Add(support::kEvents, "", "").Commit().commit.kind, CommitOutcome::Kind::kUnknown);
  EXPECT_THAT(lost.Resolve().status(), StatusIs(StatusCode::kUnavailable, HasSubstr("may still")));
}

// Three stores write and read without a pause. Each write appends 1 to a key of its own.
class PlacedLoad {
 public:
  explicit PlacedLoad(const std::string& url) : url_(url) {
    options_.timeout = std::chrono::seconds(2);
    for (int i = 0; i < 3; ++i) {
      stores_.push_back(OpenPlacing(url, {kSums}, options_));
    }
    // A slow mark makes it likely that a failure finds rows without one.
    EXPECT_OK(support::Sql(url, support::BeforeEachMark("perform pg_sleep(0.02)")));
    threads_.emplace_back("reader", [this] {
      for (int i = 0; !is_stopping_; ++i) {
        stores_[i % 3]->Read(kSums, "any").IgnoreError();
        postgres::Pause(std::chrono::milliseconds(1));
      }
    });
    for (int i = 0; i < 6; ++i) {
      threads_.emplace_back("writer", [this, i] { Write(*stores_[i % 3], i); });
    }
  }
  ~PlacedLoad() { Stop(); }

  bool WaitForPlacedWrites() const {
    const auto has_more = [](const Store& store, std::uint64_t before) {
      return support::WaitFor([&] { return WritesOf(store, Pin::kNone) > before + 5; },
                              support::Soon());
    };
    return std::ranges::all_of(
        stores_, [&](const auto& store) { return has_more(*store, WritesOf(*store, Pin::kNone)); });
  }

  // A new store must have each acknowledged write once, and none that has failed.
  void StopAndCheck() {
    Stop();
    const auto check = [this](const Reader& state) {
      for (const auto& [key, code] : outcomes_) {
        EXPECT_GE(state.Get(kSums, key), code == StatusCode::kOk ? 1 : 0) << key;
        EXPECT_LE(state.Get(kSums, key), code == StatusCode::kOk || code == StatusCode::kUnknown)
            << key << " " << code;
      }
    };
    EXPECT_OK(OpenPlacing(url_, {kSums})->Read(check));
    EXPECT_THAT(support::LogLines(), testing::Not(testing::Contains(HasSubstr("history changed"))));
  }

 private:
  void Write(Store& store, int writer) {
    for (int i = 0; !is_stopping_; ++i) {
      const std::string key = std::to_string(writer) + "/" + std::to_string(i);
      const absl::Status written = Commit(store, {kSums.Append(key, "1")});
      postgres::Pause(std::chrono::milliseconds(written.ok() ? 0 : 20));
      const MutexLock lock(mutex_);
      outcomes_[key] = written.code();
    }
  }
  void Stop() {
    is_stopping_ = true;
    threads_.clear();
  }

  const std::string url_;
  StoreOptions options_;
  std::vector<std::unique_ptr<Store>> stores_;
  std::atomic<bool> is_stopping_ = false;
  Mutex mutex_;
  std::map<std::string, StatusCode> outcomes_;
  std::vector<Thread> threads_;
};

// A kill loses the part of the log that is still in the server's buffers.
TEST(PlacedCrashTest, CrashesLoseNothingThatWasAcknowledgedOrRead) {
  support::ExpectErrorLogs();
  const char* const wanted = std::getenv("HALO_TEST_CRASHES");
  const auto cluster =
      support::PostgresCluster::Start({.settings = {{"wal_writer_delay", "10s"}}}).value();
  PlacedLoad load(cluster->CreateDatabase("crashing").value());
  for (int left = wanted != nullptr ? std::stoi(wanted) : 2; left > 0; --left) {
    ASSERT_TRUE(load.WaitForPlacedWrites());
    postgres::Pause(std::chrono::milliseconds(5 * (1 + left % 4)));  // Into the next writes.
    cluster->Kill();
    ASSERT_OK(cluster->StartAgain());
  }
  ASSERT_TRUE(load.WaitForPlacedWrites());
  load.StopAndCheck();
}

TEST(PlacedCrashTest, AFailoverToTheSynchronousStandbyLosesNothingEither) {
  support::ExpectErrorLogs();
  const auto primary = support::PostgresCluster::Start({.settings = {{"fsync", "off"}}}).value();
  const auto standby = support::PostgresCluster::StartStandby(*primary, "standby").value();
  const std::string admin = primary->Url("postgres");
  const auto becomes_true = [&admin](const char* sql) {
    return support::WaitFor([&] { return support::SqlValue(admin, sql).value() == "t"; },
                            support::Soon());
  };
  ASSERT_OK(primary->Set("synchronous_standby_names", "standby"));
  primary->Reload();
  ASSERT_TRUE(becomes_true("select count(*) > 0 from pg_stat_replication where sync_state='sync'"));
  PlacedLoad load("user=postgres dbname=postgres port=" + std::to_string(primary->port()) +
                  " host=" + primary->socket_directory() + "," + standby->socket_directory());
  ASSERT_TRUE(load.WaitForPlacedWrites());

  // The primary then has rows that the standby never gets.
  ASSERT_OK(standby->Stop(support::StopMode::kImmediate));
  EXPECT_TRUE(
      becomes_true("select count(*) > 0 from pg_stat_activity where wait_event = 'SyncRep'"));
  primary->Kill();
  ASSERT_OK(standby->StartAgain());
  ASSERT_OK(standby->Promote());
  ASSERT_TRUE(load.WaitForPlacedWrites());
  load.StopAndCheck();
}

}  // namespace
}  // namespace engine::inline libhalo
