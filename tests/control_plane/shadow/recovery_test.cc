#include <csignal>

#include "api/shadow/postgres_store.h"
#include "engine/postgres/admin/sql_pool.h"
#include "tests/control_plane/shadow/fixture.h"
#include "tests/support/fault_proxy.h"
#include "tests/support/postgres.h"

namespace plane {
namespace {

constexpr char kMissHeartbeats[] =
    "update halo_shadow_jobs set heartbeat_at = now() - interval '1 minute'";

TEST_P(ShadowTest, AKilledWorkersQueuedJobIsRunAndItsRunningJobIsChargedOpenly) {
  const auto stored_jobs = [&] {
    return on_files ? Shell("grep -r . pairs.jsonl.jobs")
                    : Query(
                          "select string_agg(id || case when lost_at is null then '' else '.lost' "
                          "end || encode(payload, 'escape'), ' ') from halo_shadow_jobs");
  };
  provider.Respond(std::nullopt);
  const ShadowWorker first = Serve("-workers 1");
  const std::string running = first.Accept();
  const std::string queued = first.Accept(MirrorJob(R"("headers":{"anthropic-beta":"kept"})"));
  AwaitCalls(2);
  first.End(SIGKILL);
  ASSERT_THAT(stored_jobs(), HasSubstr(R"("enc")"));
  EXPECT_THAT(stored_jobs(), Not(HasSubstr("content")));
  if (!on_files) {
    Query(kMissHeartbeats);
  }
  provider.Respond(api::JsonResponse(200, "{}"));
  const ShadowWorker second = Serve();
  second.AwaitMetric("spend_usd", 4);
  EXPECT_THAT(second.AwaitLog("lost and charged"), HasSubstr(running));
  EXPECT_EQ(second.Metric("lost_total"), 1);
  EXPECT_EQ(second.Metric("adopted_total"), 1);
  EXPECT_EQ(second.Metric("reserved_usd"), 0);
  EXPECT_THAT(stored_jobs(), HasSubstr(running + ".lost"));
  EXPECT_THAT(stored_jobs(), Not(HasSubstr(R"("enc")")));
  EXPECT_EQ(Pairs().at(0).At("/id"), queued);
  EXPECT_EQ(provider.count(), 4);
  EXPECT_EQ(provider.CallTo("/a/v1/messages")->Header("anthropic-beta").value_or(""), "kept");
}

TEST_P(ShadowPoolerTest, AStoppedWorkerStoresItsRunningJobAndHandsItsQueueOver) {
  provider.Respond(std::nullopt);
  const ShadowWorker first = Serve("-workers 1");
  first.Accept();
  const std::string queued = first.Accept();
  AwaitCalls(2);
  const std::string now = Query("select now()");
  EXPECT_TRUE(Eventually([&] {
    return Query("select count(*) from halo_shadow_jobs where heartbeat_at > '" + now + "'") == "2";
  }));
  EXPECT_EQ(first.End(SIGINT), 0);
  EXPECT_THAT(Pairs().at(0).At("/control/error"), HasSubstr("the worker stopped"));
  EXPECT_EQ(Query("select id from halo_shadow_jobs where now() - heartbeat_at > '15 s'"), queued);
  // The next worker does not run a job that the policy now refuses.
  Replace("policy/policy.yaml", "running", "paused");
  EXPECT_THAT(Serve().AwaitLog(queued), HasSubstr("lost at no charge"));
  EXPECT_EQ(provider.count(), 2);
}

TEST_P(ShadowFileTest, SigtermLetsARunningJobFinish) {
  provider.Respond(std::nullopt);
  const ShadowWorker worker = Serve();
  worker.Accept();
  AwaitCalls(2);
  worker.process->Signal(SIGTERM);
  worker.AwaitLog("shutting down");
  provider.Respond(api::JsonResponse(200, "{}"));
  EXPECT_EQ(worker.End(0), 0);
  EXPECT_EQ(Pairs().at(0).At("/candidate/status"), "200");
  EXPECT_EQ(Serve().Metric("spend_usd"), 2);
}

TEST_P(ShadowFileTest, ACrashWhileStoringLeavesEitherThePairOrALostJob) {
  Write("pairs.jsonl", "{\"id\":\"1\"}\n{\"id\":\"2\",\"ti");
  for (const std::string name : {"1.started", "2.started", "3.tmp"}) {
    Write("pairs.jsonl.jobs/" + name, "{\"reserved\":1000000000}\n");
  }
  Serve().AwaitMetric("reserved_usd", 0);
  EXPECT_EQ(Shell("cat pairs.jsonl; ls pairs.jsonl.jobs"), "0 {\"id\":\"1\"}\n2.lost\n");
}

std::unique_ptr<api::shadow::ShadowStore> ShadowStoreAt(const std::string& url,
                                                        const char* key_id = "") {
  engine::postgres::Options options;
  options.url = url;
  auto database = Must(engine::postgres::OpenSqlPool(options));
  return Must(api::shadow::OpenPostgresStore(std::move(database), "default", key_id));
}

TEST_P(ShadowDatabaseTest, OnlyMissedHeartbeatsCostAWorkerItsJobsAndLateSettlingAddsTheExcess) {
  const auto soon = engine::Deadline::After(std::chrono::minutes(1));
  const auto slow = ShadowStoreAt(store->url());
  const auto other = ShadowStoreAt(store->url());
  Must(slow->Reserve({"running", "exp-a", 10}, 100, soon));
  Must(slow->Reserve({"queued", "exp-a", 20}, 100, soon));
  Must(slow->Start("running", soon));
  Query(kMissHeartbeats);
  Must(slow->Heartbeat({"running", "queued"}, soon));
  EXPECT_FALSE(Must(other->ChargeLost("", soon)) || Must(other->Adopt(soon)));
  Query(kMissHeartbeats);
  EXPECT_EQ(Must(other->ChargeLost("", soon)).value().id, "running");
  EXPECT_FALSE(Must(other->ChargeLost("", soon)));
  EXPECT_FALSE(Must(ShadowStoreAt(store->url(), "another key")->Adopt(soon)));
  EXPECT_EQ(Must(other->Adopt(soon)).value().id, "queued");
  EXPECT_FALSE(Must(slow->Start("queued", soon)));
  for (int attempt = 0; attempt < 2; ++attempt) {
    EXPECT_TRUE(Must(slow->Settle({"running", {}, "row", 13}, soon)) ==
                api::shadow::ShadowStore::Settlement::kAlreadyCharged);
    EXPECT_EQ(Must(slow->Totals(soon)).spent, 13);
  }
  EXPECT_EQ(Shell("halo-shadow export-pairs"), "0 row\n");
  Query("update halo_shadow_jobs set heartbeat_at = now() - interval '15 minutes'");
  EXPECT_EQ(Must(slow->ChargeLost("", soon)).value().id, "queued");
  EXPECT_EQ(Query("select (spent, reserved) from halo_shadow_budgets"), "(13,0)");
  // A late pair that cost less than its reservation gets the rest back.
  Must(slow->Reserve({"cheap", "exp-a", 50}, 100, soon));
  Must(slow->Start("cheap", soon));
  EXPECT_EQ(Must(slow->ChargeLost("cheap", soon)).value().reserved, 50);
  Must(slow->Settle({"cheap", {}, "row", 2}, soon));
  EXPECT_EQ(Must(slow->Totals(soon)).spent, 15);
}

TEST_P(ShadowDatabaseTest, AFailedWriteLeavesNeitherARefusedJobNorHalfASettlement) {
  const auto soon = engine::Deadline::After(std::chrono::minutes(1));
  const support::PostgresCluster& cluster = support::SharedCluster();
  const auto proxy = Must(support::FaultProxy::Start(cluster.socket_directory(), cluster.port()));
  const auto jobs = ShadowStoreAt(proxy->Through(store->url()));
  const auto state = [&] {
    return Query(
        "select (spent, reserved, (select count(*) from halo_shadow_pairs)) from "
        "halo_shadow_budgets");
  };
  Must(jobs->Reserve({"accepted", "exp-a", 10}, 100, soon));
  proxy->CutNextCommit(support::FaultProxy::Cut::kAfter);
  EXPECT_FALSE(jobs->Reserve({"refused", "exp-a", 20}, 100, soon).ok());
  EXPECT_TRUE(Eventually([&] { return state() == "(0,30,0)"; }));
  Must(jobs->Heartbeat({}, soon));
  for (const std::string table : {"halo_shadow_pairs", "halo_shadow_budgets"}) {
    Query("alter table " + table + " add constraint broken check (false) not valid");
    EXPECT_FALSE(jobs->Settle({"accepted", {}, "row", 1}, soon).ok());
    EXPECT_EQ(state(), "(0,10,0)");
    Query("alter table " + table + " drop constraint broken");
  }
  Must(jobs->Settle({"accepted", {}, "row", 1}, soon));
  EXPECT_EQ(state(), "(1,0,1)");
}

}  // namespace
}  // namespace plane
