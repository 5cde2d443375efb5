#include "tests/control_plane/shadow/fixture.h"

namespace plane {
namespace {

// The budget has room for four jobs.
void PostFiftyJobs(const ShadowWorker& one, const ShadowWorker& two) {
  std::vector<std::string> answers(50);
  std::vector<engine::Thread> senders(answers.size());
  for (std::size_t i = 0; i < answers.size(); ++i) {
    senders[i] = engine::Thread("sender", [&, i] { answers[i] = (i % 2 == 0 ? one : two).Post(); });
  }
  senders.clear();
  ASSERT_EQ(std::ranges::count(answers, "202"), 4);
  EXPECT_EQ(std::ranges::count(answers, "503 budget exhausted"), 46);
  one.AwaitMetric("spend_usd", 8);
  EXPECT_EQ(one.Metric("errors_total") + two.Metric("errors_total"), 0);
}

TEST_P(ShadowTest, C55FiftyPostsAtOnceStayWithinTheCap) {
  const ShadowWorker one = Serve("-budget-usd 9");
  const ShadowWorker two = on_files ? ShadowWorker() : Serve("-budget-usd 9");
  PostFiftyJobs(one, on_files ? one : two);
  EXPECT_EQ(provider.count(), 8);
  const std::vector<Answer> pairs = Pairs();
  ASSERT_EQ(pairs.size(), 4);
  EXPECT_THAT(pairs[3].body, HasSubstr(kShadowBody));
}

TEST_P(ShadowPoolerTest, KC26WorkersOfAScopeShareTheSpendAndANewScopeStartsAtZero) {
  const ShadowWorker one = Serve("-budget-usd 8");
  const ShadowWorker two = Serve("-budget-usd 8");
  PostFiftyJobs(one, two);
  EXPECT_EQ(two.Metric("spend_usd"), 8);
  const ShadowWorker fresh = Serve("-budget-usd 8 -budget-scope next");
  EXPECT_EQ(fresh.Metric("spend_usd"), 0);
  EXPECT_EQ(fresh.Post(), "202");
}

TEST_P(ShadowFileTest, TheSpendOfAScopeOutlastsACrash) {
  const ShadowWorker first = Serve("-budget-usd 5");
  first.Accept();
  first.AwaitMetric("spend_usd", 2);
  provider.Respond(std::nullopt);
  first.Accept();
  AwaitCalls(4);
  first.End(SIGKILL);
  for (int start = 0; start < 2; ++start) {
    const ShadowWorker next = Serve("-budget-usd 5");
    next.AwaitMetric("spend_usd", 4);
    EXPECT_EQ(next.Post(), "503 budget exhausted");
    next.End(SIGKILL);
  }
  EXPECT_EQ(Serve("-budget-scope next").Metric("spend_usd"), 0);
  EXPECT_THAT(Shell("truncate -s 5 pairs.jsonl.jobs/.spent-*; halo-shadow -pair-key-file key"),
              HasSubstr("is damaged"));
}

TEST_P(ShadowFileTest, AFullQueueReservesNothingAndIsCheckedAfterTheBudget) {
  provider.Respond(std::nullopt);
  const ShadowWorker worker = Serve("-workers 1 -queue 1 -budget-usd 6");
  worker.Accept();
  worker.Accept();
  EXPECT_EQ(worker.Post(), "429 queue full");
  EXPECT_EQ(worker.Post(MirrorJob(R"("body":{"model":"fast"})")), "503 budget exhausted");
  EXPECT_EQ(worker.Metric("reserved_usd"), 4);
  EXPECT_EQ(worker.Metric("dropped_total"), 2);
}

TEST_P(ShadowDatabaseTest, KC25NothingIsSentWhileTheDatabaseIsAway) {
  const ShadowWorker worker = Serve();
  // A connection that was being opened can have slipped through.
  ASSERT_TRUE(Eventually([&] {
    TakeStoreAway();
    return worker.process->Stderr().find("the heartbeat failed") != std::string::npos;
  }));
  EXPECT_EQ(worker.Post(), "503 budget exhausted");
  EXPECT_EQ(worker.Metric("errors_total"), 1);
  EXPECT_EQ(worker.Metric("dropped_total"), 1);
  EXPECT_EQ(worker.Get("/readyz"), "503 database unreachable");
  EXPECT_EQ(worker.Get("/healthz"), "200 ok");
  EXPECT_EQ(provider.count(), 0);
  Query("alter database " + Query("select current_database()") + " connection limit -1");
  EXPECT_TRUE(Eventually([&] { return worker.Post() == "202"; }));
}

TEST_P(ShadowDatabaseTest, RefusesAnUnmigratedDatabaseUnlessItMayMigrate) {
  Query("delete from halo_schema_migrations where version = 9");
  EXPECT_THAT(Shell("halo-shadow -pair-key-file key"),
              HasSubstr("is missing; run `halo-server migrate`"));
  Write("database", store->owner_url());
  EXPECT_EQ(Serve("-auto-migrate").Post(), "202");
}

}  // namespace
}  // namespace plane
