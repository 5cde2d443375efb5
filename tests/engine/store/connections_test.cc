// How a store shares Postgres with many other processes, and its connections among many jobs.

#include "engine/postgres/client/stats.h"
#include "tests/engine/store/fixture.h"
#include "tests/support/fault_proxy.h"
#include "tests/support/session.h"

namespace engine::inline libhalo {
namespace {

absl::Status SendNowhere(const std::vector<Record>& /*events*/, Term& /*term*/) {
  return absl::OkStatus();
}

TEST(StoreConnectionsTest, AStoreListensOnlyForASubscriberOrACachedRead) {
  const std::string url = support::SharedCluster().CreateDatabase("listens").value();
  const auto writer = Store::Open(url, {kAccounts}).value();
  const auto listens_after = [&](const std::function<void(Store&)>& use) {
    StoreOptions options;
    const auto stats = options.postgres.stats = std::make_shared<postgres::Stats>();
    const auto store = Store::Open(url, {kAccounts}, options).value();
    EXPECT_OK(store->Write(Deposit));
    EXPECT_OK(writer->Write(Deposit));
    EXPECT_OK(store->Read(kAccounts, "a"));
    EXPECT_FALSE(stats->is_listening);
    use(*store);
    return support::WaitFor([&] { return stats->is_listening.load(); }, support::Soon());
  };
  EXPECT_TRUE(listens_after(
      [](Store& store) { EXPECT_OK(store.Read([](const Reader&) {}, Freshness::kCached)); }));
  EXPECT_TRUE(listens_after([](Store& store) {
    Subscription events = store.Subscribe(kAccounts);
    EXPECT_OK(events.Next());
    EXPECT_OK(events.Next(std::chrono::milliseconds(20)));
  }));
}

TEST(StoreConnectionsTest, SixteenProcessesWithSubscribersAndJobsFitTheDefaultsOfPostgres) {
  const auto cluster = support::PostgresCluster::Start({.settings = {{"fsync", "off"}}}).value();
  ASSERT_OK(cluster->CreateRole("service"));
  ASSERT_OK(support::Sql(cluster->Url("postgres"), "create database shop owner service"));
  Answers delivered;
  std::vector<std::unique_ptr<Store>> stores;
  std::vector<std::unique_ptr<Job>> jobs;
  for (int i = 0; i < 16; ++i) {
    // The processes that have just started still have a seventh connection.
    absl::StatusOr<std::unique_ptr<Store>> opened;
    support::WaitFor(
        [&] {
          opened = Store::Open(cluster->Url("shop", "service"), {kAccounts, kNotes});
          return !absl::IsUnavailable(opened.status());
        },
        support::Soon());
    ASSERT_OK_AND_ASSIGN(stores.emplace_back(), std::move(opened));
    Store& store = *stores.back();
    jobs.push_back(store.RunOutbox("mail", kAccounts, SendNowhere).value());
    store.NextAsync(kNotes, {}, std::chrono::minutes(5), delivered.NewCallback());
    ASSERT_OK(store.Write(Deposit));
  }
  ASSERT_OK(Commit(*stores.back(), {kNotes.Append("1")}));
  EXPECT_TRUE(delivered.WaitForAll());
  EXPECT_EQ(delivered.Count(StatusCode::kOk), 16);
  for (const std::unique_ptr<Store>& store : stores) {
    EXPECT_EQ(store->Read(kAccounts, "a").value(), 16);
    EXPECT_OK(store->Health().ready);
  }
  jobs.clear();
  stores.clear();
}

TEST(StoreConnectionsTest, TheErrorOfAFullServerNamesItsSetting) {
  const auto cluster =
      support::PostgresCluster::Start({.settings = {{"max_connections", "2"},
                                                    {"superuser_reserved_connections", "1"},
                                                    {"fsync", "off"}}})
          .value();
  ASSERT_OK(cluster->CreateRole("service"));
  const support::Session hog(cluster->Url("postgres"));
  StoreOptions options;
  options.postgres.connect_attempts = 1;
  EXPECT_THAT(
      Store::Open(cluster->Url("postgres", "service"), {kNotes}, options),
      StatusIs(StatusCode::kUnavailable, HasSubstr("raise max_connections or use a pooler")));
}

TEST(StoreConnectionsTest, AThousandJobsKeepTheirLeaderFarFromPostgres) {
  const support::PostgresCluster& cluster = support::SharedCluster();
  const auto proxy = support::FaultProxy::Start(cluster.socket_directory(), cluster.port()).value();
  const std::string url = cluster.CreateDatabase("jobs").value();
  const auto store = Store::Open(proxy->Through(url), {kNotes}).value();
  proxy->Delay(std::chrono::milliseconds(10));
  std::atomic<int> terms = 0;
  std::vector<std::unique_ptr<Job>> jobs(1000);
  for (std::size_t i = 0; i < jobs.size(); ++i) {
    jobs[i] = store
                  ->RunAsLeader("job-" + std::to_string(i),
                                [&terms](Term& term) {
                                  ++terms;
                                  term.WaitUntilEnded(Deadline::Infinite());
                                  return absl::OkStatus();
                                })
                  .value();
  }
  ASSERT_TRUE(support::WaitFor([&] { return terms >= 1000; }, support::Soon()));
  const std::string last =
      support::SqlValue(url, "select max(expires_at) from halo_leases").value();
  const std::string renewed =
      "select count(*) from halo_leases where name like 'job-%' and expires_at > '" + last + "'";
  EXPECT_TRUE(support::WaitFor([&] { return support::SqlValue(url, renewed).value() == "1000"; },
                               support::Soon()));
  EXPECT_TRUE(std::ranges::all_of(jobs, &Job::is_leading));
  EXPECT_EQ(terms, 1000);
  store->Stop();
}

}  // namespace
}  // namespace engine::inline libhalo
