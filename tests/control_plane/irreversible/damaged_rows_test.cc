// A row on Postgres is damaged after the server has folded it. Work that reads the row again must
// wait for its repair, while kills and revocations go on.

#include <absl/strings/str_format.h>

#include "api/control/controller/notifier.h"
#include "engine/backend/reader.h"
#include "engine/compaction/compactor.h"
#include "projections/devices/devices.h"
#include "projections/devices/reports.h"
#include "projections/people/requests.h"
#include "tests/control_plane/devices/calls.h"
#include "tests/control_plane/retention/fixture.h"
#include "tests/control_plane/watch/fixture.h"
#include "tests/support/exposition.h"
#include "tests/support/logs.h"

namespace plane {
namespace {

class LateDamageTest : public RetentionPlane {
 protected:
  static constexpr char kClusters[] = "/api/hyperfleet/v1/clusters";

  // The server's background work may read the stream at any moment, and then logs the damage.
  void SetUp() override {
    RetentionPlane::SetUp();
    support::ExpectErrorLogs();
  }

  void Alter(engine::StreamId stream, int position, const std::string& assignment) {
    Must(support::Sql(
        store->owner_url(),
        absl::StrFormat("update halo_journal set %s where stream_id = %d and position = %d",
                        assignment, Raw(stream), position)));
  }

  void Lose(engine::StreamId stream, int position) {
    Must(support::Sql(
        store->owner_url(),
        absl::StrFormat("delete from halo_journal where stream_id = %d and position = %d",
                        Raw(stream), position)));
  }
  void RaiseFloor(engine::StreamId stream, std::uint64_t floor) {
    Must(engine::Compactor(replica().journal(), {})
             .RaiseTo(stream, engine::Position{floor}, std::chrono::seconds(30)));
  }
  // Returns the exit code, a blank, and the standard error.
  std::string OnStore(std::vector<std::string> words) {
    words.insert(words.end(), {store->flags()[0], store->flags()[1]});
    const auto run = Must(support::RunHalo(words));
    return std::to_string(run.exit.code) + " " + run.err;
  }
  // Returns the path of the new cluster.
  std::string AddCluster(const std::string& name) {
    const Answer made =
        a().Post(kClusters, R"({"kind":"Cluster","spec":{},"name":")" + name + R"("})");
    EXPECT_EQ(made.status, 201) << made.body;
    return kClusters + ("/" + made.At("/id"));
  }

  double Metric(const std::string& name) {
    return Must(support::Exposition::Parse(a().Get("/metrics").body)).Value(name).value();
  }

  void ExpectDenialsWork() {
    EXPECT_EQ(a().Post("/api/v1/experiments/opus-canary/kill", R"({"reason":"errors"})").status,
              200);
    EXPECT_THAT(a().Get("/api/v1/killswitch").body, HasSubstr("opus-canary"));
    const Device device = Enroll(kCarol);
    EXPECT_EQ(Revoke(a(), device.id).Said(), "204");
    EXPECT_EQ(AskRing(a(), device.token).status, 401);
  }

  template <class Image>
  bool Has(const std::string& id) {
    return Must(engine::ImageIn<Image>(*replica().main().Last()))->Find(id) != nullptr;
  }
};
ON_STORES(LateDamageTest, "Postgres");

TEST_P(LateDamageTest, RetentionRemovesNothingByADamagedTime) {
  constexpr std::chrono::hours kAge(1);
  Start();
  Open();
  PutDevice("revoked", Ago(-kRetentionMonth));
  ASSERT_EQ(Revoke(a(), "revoked").Said(), "204");
  PutDevice("expired", Ago(2 * kAge));
  // Only its row shows that the second report is young.
  PutReports({"host:young"}, Ago({}));
  PutReports({"host:young"}, Ago(2 * kAge));
  PutReports({"host:silent"}, Ago(2 * kAge));
  for (const engine::StreamId stream : {schemas::kDevicesStream, schemas::kReportsStream}) {
    Alter(stream, 2, "at = at - interval '2 hours'");
  }
  const auto sweep = [this](const api::RetentionOptions& options) { return Sweep(options).code(); };
  EXPECT_EQ(sweep({.devices = kAge}), absl::StatusCode::kDataLoss);
  EXPECT_EQ(sweep({.fleet_reports = kAge}), absl::StatusCode::kDataLoss);
  ExpectDenialsWork();

  for (const engine::StreamId stream : {schemas::kDevicesStream, schemas::kReportsStream}) {
    Alter(stream, 2, "at = at + interval '2 hours'");
  }
  EXPECT_EQ(sweep({.devices = kAge, .fleet_reports = kAge}), absl::StatusCode::kOk);
  EXPECT_TRUE(Has<projections::Devices>("revoked"));
  EXPECT_FALSE(Has<projections::Devices>("expired"));
  EXPECT_TRUE(Has<projections::Reports>("host:young"));
  EXPECT_FALSE(Has<projections::Reports>("host:silent"));
}

TEST_P(LateDamageTest, AnErasureWaitsForARowThatMayNameThePerson) {
  const std::string route = "/api/v1/users/erase";
  const std::string order = R"({"user":"alice@example.com","reason":"ticket")";
  Start();
  const std::string device = "/api/v1/devices/" + Enroll().id;
  ASSERT_EQ(a().Post("/api/v1/toggles/github-mcp/kill", R"({"reason":"x"})", As(kAlice)).status,
            200);
  Alter(schemas::kKillSwitchStream, 1,
        "record = overlay(record placing 'm' from position('alice' in record))");
  EXPECT_EQ(a().Post(route, order + R"(,"dryRun":true})").status, 503);
  const std::string id = a().Post(route, order + "}").At("/id");
  const auto confirmed = Must(support::RunProcess(
      {{support::Program("halo"), "users", "erase", kAlice, "--reason", "ticket", "--confirm", id},
       {"HALO_TOKEN=" + OperatorToken(kCarol), "HALO_SERVER=" + a().server->url()}},
      engine::Deadline::Infinite()));
  EXPECT_EQ(confirmed.exit.code, 1);
  EXPECT_THAT(confirmed.out, testing::Not(HasSubstr("nothing to erase")));
  ASSERT_THAT(confirmed.err, HasSubstr("position 1"));
  EXPECT_TRUE(Eventually([&] { return Metric("halo_erasures_unfinished") == 1; }));
  ExpectDenialsWork();
  EXPECT_EQ(a().Get(device).status, 200);

  Alter(schemas::kKillSwitchStream, 1,
        "record = overlay(record placing 'a' from position('mlice' in record))");
  EXPECT_TRUE(Eventually([&] { return Metric("halo_erasures_unfinished") == 0; }));
  EXPECT_EQ(a().Get(device).status, 404);
}

TEST_P(LateDamageTest, ALostRowBelowTheFloorIsNotTakenForACompactedOne) {
  Start();
  Open();
  const std::string first = AddCluster("first");
  for (const char* const name : {"second", "third", "fourth"}) {
    AddCluster(name);
  }
  RaiseFloor(schemas::kResourcesStream, 3);
  const auto try_erasure = [this] {
    return a().Post("/api/v1/users/erase", R"({"user":"bob@x","reason":"r","dryRun":true})").status;
  };
  const std::vector<std::string> cat = {"journal", "cat", "--stream", "resources"};
  EXPECT_EQ(try_erasure(), 200);
  EXPECT_THAT(OnStore(cat), testing::StartsWith("0 "));

  Lose(schemas::kResourcesStream, 1);
  EXPECT_EQ(try_erasure(), 503);
  EXPECT_THAT(OnStore(cat), HasSubstr("2 rows remain up to here, the floor says 3"));
  EXPECT_EQ(a().Get(first + "/history").status, 503);
  ExpectDenialsWork();
}

TEST_P(LateDamageTest, APastStateDoesNotEndEarlyAtADamagedRow) {
  Start();
  Open();
  AddCluster("first");
  AddCluster("second");
  const std::string tx =
      std::to_string(Raw(Must(engine::ReadRowAt(replica().journal(), schemas::kResourcesStream,
                                                engine::Position{2}, engine::Deadline::Infinite()))
                             .tx));
  AddCluster("third");
  const auto expect_refusals = [&] {
    EXPECT_EQ(a().Get(kClusters + ("?as_of=" + tx)).status, 503);
    EXPECT_THAT(OnStore({"replay", "--until", tx}), HasSubstr("position 2"));
  };
  Alter(schemas::kResourcesStream, 2, "tx = tx + 64");
  expect_refusals();
  Lose(schemas::kResourcesStream, 2);
  expect_refusals();
}

double NotifierCount(const api::controller::Notifier& notifier, const std::string& what) {
  api::Samples samples;
  notifier.AddMetrics(samples);
  return std::ranges::find(samples, "halo_notifier_" + what + "_total", &api::Sample::name)->value;
}

TEST_P(LateDamageTest, ANotificationIsNotSkipped) {
  Start();
  Open();
  std::atomic<int> sent = 0;
  const auto send = [&sent](const auto& /*event*/, const auto& /*limit*/) {
    ++sent;
    return absl::OkStatus();
  };
  const api::controller::Notifier::Settings settings{"webhook", send, {"requests"}};
  // The first notifier stores the channel's place, from which the second one goes on.
  std::optional<api::controller::Notifier> notifier(std::in_place, replica(), settings);
  ASSERT_TRUE(Eventually([&] { return NotifierCount(*notifier, "rounds") > 1; }));
  notifier.reset();
  projections::AccessRequest request{"asked", kAlice, kAlice, "model", "large", "why"};
  request.created_at = Ago({});
  Put([&](const engine::DecideContext& context, auto& records) {
    const auto* requests = *engine::ImageIn<projections::Requests>(context.view);
    records.push_back(requests->Draft(request, context.footprint));
  });
  ASSERT_THAT(a().Get("/api/v1/requests").body, HasSubstr("asked"));
  Alter(schemas::kRequestsStream, 1, "key = 'other'");
  notifier.emplace(replica(), settings);
  ASSERT_TRUE(Eventually([&] { return NotifierCount(*notifier, "rounds") > 1; }));
  EXPECT_GT(NotifierCount(*notifier, "errors"), 0);
  ExpectDenialsWork();

  Alter(schemas::kRequestsStream, 1, "key = 'asked'");
  EXPECT_TRUE(Eventually([&] { return sent == 1; }));
}

TEST_P(LateDamageTest, NeitherAWatchNorAHistoryBeginsByIt) {
  const std::string api_path = watching::kResourceApi;
  Start();
  const auto create = [&](const std::string& plural, const std::string& kind, const char* name) {
    return a()
        .Post(api_path + plural,
              absl::StrFormat(R"({"kind":"%s","name":"%s","spec":{}})", kind, name))
        .At("/href");
  };
  const std::string removed = create("/channels", "Channel", "removed");
  ASSERT_LT(a().Call({"DELETE", removed, "", support::HaloServer::Admin()}).status, 300);
  create("/clusters", "Cluster", "first");
  watching::Events resources(a(), "streams=resources");
  create("/clusters", "Cluster", "second");
  // This cursor lacks the stream `statuses`, so the server searches that by transaction.
  const std::string query = "search=" + api::PercentEncode("status.conditions.Reconciled='True'") +
                            "&cursor=" + api::PercentEncode(resources.Next().id);
  Alter(schemas::kStatusesStream, 1, "tx = tx + 1000");
  Alter(schemas::kResourcesStream, 2, "flags = flags # 1");
  EXPECT_EQ(watching::Events(a(), query).head.status, 503);
  EXPECT_EQ(a().Get(removed + "/history").status, 503);
  ExpectDenialsWork();

  Alter(schemas::kStatusesStream, 1, "tx = tx - 1000");
  Alter(schemas::kResourcesStream, 2, "flags = flags # 1");
  EXPECT_EQ(watching::Events(a(), query).head.status, 200);
  EXPECT_EQ(a().Get(removed + "/history").status, 200);
}

}  // namespace
}  // namespace plane
