// What an erasure removes, also after a crash and after a lost history.

#include <filesystem>

#include "engine/base/bytes.h"
#include "engine/sqlite/backend.h"
#include "tests/control_plane/clocks.h"
#include "tests/control_plane/erasure/fixture.h"
#include "tests/control_plane/scim/calls.h"

namespace plane::erasure_cases {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::Pair;

constexpr char kAliceAsTyped[] = "Alice@Example.COM";

HttpHeaders WithRetryKey(HttpHeaders headers) {
  headers.emplace_back("Idempotency-Key", "once");
  return headers;
}

class ErasureTest : public ErasurePlane {
 protected:
  Answer AskForRing(const std::string& user, const std::string& why) {
    return a().Post("/api/v1/requests",
                    R"({"kind":"ring-opt-in","item":"beta","justification":")" + why + "\"}",
                    WithRetryKey(Session(user)));
  }

  void ReportAsFleet(const std::string& hostname, const std::string& user) {
    const api::JsonObject report{{"hostname", hostname}, {"user", user}};
    EXPECT_EQ(
        a().Post("/api/v1/fleet/report", api::CanonicalJson(report), Bearer(kFleetToken)).status,
        204);
  }

  // The webhook is never reached, so its notifications keep waiting.
  void StartWithForgeAndWebhook() {
    forge = std::make_unique<Forge>(PathOf("forge"), PathOf("policy"));
    portal["policyRepoDir"] = forge->Clone("a");
    flags["notify-webhook-url-file"] = Write("hook", "http://" + closed_port.text() + "/");
    flags["notify-webhook-events"] = "requests,budgets";
    Start(forge->Environment());
    EXPECT_TRUE(Eventually([&] {
      return a().Get("/api/v1/streams/controller-state/records").body.find("user-budgets") !=
             std::string::npos;
    }));
    portal.erase("policyRepoDir");
    flags.erase("notify-webhook-url-file");
    flags.erase("notify-webhook-events");
  }

  void FillEveryPlace() {
    const std::string her_id = ProvisionUser(a(), "a.liddell@example.com");
    ScimPatch(
        a(), "Users/" + her_id,
        R"({"op":"replace","value":{"userName":"Alice@example.com","displayName":"Liddell"}})");
    group = ProvisionGroup(a(), "staff", {her_id, ProvisionUser(a(), kMalice)});
    her_device = EnrollAndReport(kAliceAsTyped, "wonder-laptop");
    a().Post("/api/v1/devices/" + EnrollAndReport(kAlice, "wonder-old").id + "/revoke");
    her_enrollment = a().Post("/api/v1/launch/laptop", "", Session(kAlice)).At("/token");
    other_device = EnrollAndReport(kMalice, "laptop");
    ReportAsFleet("Wonder-Host", "");
    ReportAsFleet("shared", "al.os");
    ReportAsFleet("shared", "bob");
    ReportAsFleet("build", "mal.oz");
    const std::string hers = AskForRing(kAliceAsTyped, "for wonder-land").At("/id");
    EXPECT_EQ(a().Post("/api/v1/requests/" + hers + "/approve", "", As(kCarol)).Said(), "200");
    const std::string other = AskForRing(kMalice, "reviews").At("/id");
    EXPECT_EQ(a().Post("/api/v1/requests/" + other + "/deny", "", As(kAlice)).Said(), "200");
    a().Post("/api/v1/gateway/budget/usage", R"({"batch":"b","records":[
      {"subject":"Alice@example.com","usd":11},{"subject":"malice@example.com","usd":12}]})",
             Bearer(kGatewayToken));
    EXPECT_TRUE(Eventually([&] { return RowsWithHerAddress()["controller-state"] >= 2; }));
    EXPECT_TRUE(Eventually([&] { return a().Get("/api/v1/effects").Count("/effects") == 4; }));
    // Only her own revocation ends the first cookie. The second one is alive.
    her_cookies.push_back(Session(kAlice));
    EXPECT_EQ(a().Post("/api/v1/users/alice@example.com/revoke-sessions").status, 204);
    her_cookies.push_back(LogIn());
    EXPECT_EQ(a().Get("/api/v1/me", her_cookies.back()).status, 200);
  }

  HttpHeaders LogIn() {
    const std::string body = R"({"token":")" + engine::ToHex(kAlice) + "\"}";
    const std::string line = a().Post("/auth/token", body, {}).Header("set-cookie");
    return {{"Cookie", line.substr(0, line.find(';'))}};
  }

  // Each attempt comes from another address, because refused tokens are rationed.
  void ExpectRefusals(const Replica& replica) {
    for (const HttpHeaders& cookie : her_cookies) {
      EXPECT_EQ(replica.Get("/api/v1/me", cookie).status, 401);
    }
    const std::string address = "10.0.0." + std::to_string(++attempts);
    EXPECT_EQ(replica.Get("/api/v1/fleet/ring", From(address, Bearer(her_device.token))).status,
              401);
    const std::string token = R"({"token":")" + her_enrollment + "\"}";
    EXPECT_EQ(replica.Post("/api/v1/enroll", token, From(address)).status, 401);
    EXPECT_EQ(StatusOfDevice(replica, other_device), 200);
  }

  void ExpectOthersAreWhole() {
    EXPECT_EQ(Scim(a(), "GET", "Groups/" + group).Count("/members"), 1);
    EXPECT_EQ(a().Get("/api/v1/users/malice@example.com").Count("/requests"), 1);
    EXPECT_THAT(a().Get("/api/v1/budgets").body, HasSubstr("user:malice@"));
    EXPECT_THAT(a().Get("/api/v1/fleet").body, HasSubstr("mal.oz"));
    EXPECT_EQ(a().Get("/api/v1/effects").Count("/effects"), 2);
  }

  // Every replica saves snapshots that have her. The third one is down during the erasure.
  void SaveSnapshots() {
    for (const std::string cache : {"down", "b", "a"}) {
      if (GetParam() != "Files") {
        flags["cache-dir"] = PathOf(cache);
        Must(StartAnother().server->Stop());
      }
    }
    Must(a().server->Stop());
    a() = StartAnother();
  }

  void FillSomePlaces() {
    her_cookies = {Session(kAlice)};
    her_device = EnrollAndReport(kAliceAsTyped, "wonder-laptop");
    her_enrollment = a().Post("/api/v1/launch/laptop", "", Session(kAlice)).At("/token");
    other_device = EnrollAndReport(kMalice, "laptop");
    EXPECT_EQ(AskForRing(kAlice, "for wonder-land").status, 201);
  }

  bool BecomesClean(const Replica& replica) {
    return Eventually([&] {
      return replica.Get("/api/v1/audit?action=subject.erase.done").Count("/entries") > 0 &&
             replica.Get("/metrics").body.find("\nhalo_erasures_unfinished 0") !=
                 std::string::npos &&
             Traces().empty();
    });
  }

  std::string group;
  Device her_device;
  Device other_device;
  std::string her_enrollment;
  std::vector<HttpHeaders> her_cookies;
  int attempts = 0;
};
ON_BOTH_STORES(ErasureTest);

TEST_P(ErasureTest, HerAddressStaysOnlyWhereRetainedSays) {
  StartWithForgeAndWebhook();
  FillEveryPlace();
  SaveSnapshots();
  Replica other;
  if (GetParam() != "Files") {
    flags["cache-dir"] = PathOf("b");
    other = StartAnother();
  }
  const Replica& second = GetParam() == "Files" ? a() : other;
  const auto kill = [this] {
    return a().Post("/api/v1/toggles/github-mcp/kill", R"({"reason":"r"})",
                    WithRetryKey(As(kCarol)));
  };
  EXPECT_EQ(kill().status, 200);
  const auto before = RowsWithHerAddress();
  EXPECT_EQ(before.size(), 9U);
  EXPECT_THAT(Traces(), Contains(HasSubstr("snapshot-main")));

  const auto preview = [this](std::string order) {
    return a().Post(kEraseRoute, order.insert(1, R"("dryRun":true,)"));
  };
  EXPECT_THAT(preview(kAliceOrder).At("/warnings/2"), HasSubstr("stay: a.liddell@example.com"));
  std::string order = kAliceOrder;
  order.insert(order.find('[') + 1, R"("a.liddell@example.com",)");
  const Answer dry = preview(order);
  EXPECT_EQ(RowsWithHerAddress(), before);
  EXPECT_THAT(dry.At("/warnings/0"), HasSubstr("enrollments, devices, sightings, reports"));
  Answer done = second.Post(AskForErasure(order), order, As(kCarol));
  ASSERT_EQ(done.Said(), "200") << done.body;
  EXPECT_EQ(done.At("/erased/storedResponses"), "2");
  done.json.at("erased").as_object().erase("storedResponses");
  EXPECT_EQ(done.At("/erased"),
            R"({"budgetRows":1,"credentialRevocations":0,"devices":2,"directoryEntries":1,)"
            R"("effects":1,"enrollments":3,"fleetReports":5,"lostWrites":0,"notifications":2,)"
            R"("requests":1,"sessionRevocations":2,"sightings":2})");
  EXPECT_EQ(dry.At("/erased"), done.At("/erased"));
  EXPECT_EQ(dry.At("/retained"), done.At("/retained"));

  // She has denied Malice's request, and the audit has what she did.
  EXPECT_THAT(RowsWithHerAddress(),
              ElementsAre(Pair("audit", std::stoi(done.At("/retained/auditEntries/count"))),
                          Pair("requests", std::stoi(done.At("/retained/requests/count")))));
  EXPECT_EQ(done.At("/retained/operatorTokens/count"), "1");
  ExpectRefusals(a());
  ExpectRefusals(second);
  EXPECT_EQ(kill().Header("idempotent-replayed"), "true");
  EXPECT_THAT(AskForRing(kMalice, "reviews").Said(),
              HasSubstr("409 the request with this Idempotency-Key was done"));
  ExpectOthersAreWhole();
  if (GetParam() == "Files") {
    EXPECT_THAT(Traces({"requests"}), IsEmpty());
  } else {
    // The replica that did not confirm replaces its snapshots a moment later.
    EXPECT_TRUE(Eventually(
        [&] { return testing::Value(Traces({"requests"}), testing::Each(HasSubstr("/down/"))); }));
    EXPECT_THAT(Traces({"requests"}), Contains(HasSubstr("/down/")));
    flags["cache-dir"] = PathOf("down");
  }
  a().server->Kill();
  a() = StartAnother();
  ExpectRefusals(a());
  ASSERT_TRUE(Eventually([&] { return Traces({"requests"}).empty(); }))
      << testing::PrintToString(Traces({"requests"}));
  Verify("audit");
  Verify("journal");
  EXPECT_EQ(a().Get("/api/v1/me", LogIn()).status, 200);
}

TEST_P(ErasureTest, ItKeepsRetryKeysAndTheLockOfADeactivation) {
  Start();
  const auto kill = [this](const std::string& verb, const HttpHeaders& headers) {
    return a().Post("/api/v1/toggles/github-mcp/" + verb, R"({"reason":"r"})", headers);
  };
  EXPECT_EQ(kill("kill", WithRetryKey(As(kCarol))).status, 200);
  EXPECT_EQ(kill("unkill", As(kCarol)).status, 200);
  ScimPatch(a(), "Users/" + ProvisionUser(a(), kAlice), kDeactivate);
  ASSERT_EQ(EraseAlice().Said(), "200");
  EXPECT_EQ(kill("kill", WithRetryKey(As(kCarol))).status, 409);
  EXPECT_EQ(a().Get("/api/v1/killswitch").Count("/killed"), 0);
  EXPECT_EQ(a().Post("/api/v1/launch/laptop", "", As(kAlice)).Said(), "403 " + kTurnedAway);
}

class ErasureOnPostgresTest : public ErasureTest {};
ON_STORES(ErasureOnPostgresTest, "Postgres");

TEST_P(ErasureOnPostgresTest, AnotherReplicaFinishesWhatACrashInterrupted) {
  flags["lease-ttl"] = "3s";
  Start();
  FillSomePlaces();
  Must(support::Sql(store->owner_url(), "revoke select on halo_budget_buckets from halo_app"));
  const Answer begun = EraseAlice();
  EXPECT_EQ(begun.status, 202);
  EXPECT_NE(begun.At("/unfinished"), "<absent>");
  EXPECT_EQ(RowsWithHerAddress()["devices"], 1);
  ExpectRefusals(a());
  a().server->Kill();

  Must(support::Sql(store->owner_url(), "grant select on halo_budget_buckets to halo_app"));
  Start();
  EXPECT_TRUE(BecomesClean(a())) << testing::PrintToString(Traces());
  ExpectRefusals(a());
}

class ErasureOnFilesTest : public ErasureTest {};
ON_STORES(ErasureOnFilesTest, "Files");

TEST_P(ErasureOnFilesTest, TheFilesAreCleanedAfterAReaderAndACrash) {
  Start();
  FillSomePlaces();
  auto reader = Must(engine::file::OpenReadOnly(store->data_dir()));
  const Answer begun = EraseAlice();
  EXPECT_EQ(begun.status, 202);
  EXPECT_THAT(begun.At("/unfinished"), HasSubstr("log from being emptied"));
  a().server->Kill();
  reader.reset();
  Start();
  EXPECT_TRUE(BecomesClean(a())) << testing::PrintToString(Traces());
  ExpectRefusals(a());
}

TEST_P(ErasureOnFilesTest, ARevocationThatGatewaysNeedStaysUntilItHasLapsed) {
  Start();
  a().Post("/api/v1/revocations", R"({"subject":"alice@example.com","reason":"left"})");
  EXPECT_EQ(EraseAlice().At("/retained/credentialRevocations/count"), "1");
  EXPECT_EQ(a().Get("/api/v1/revocations").Count("/revocations"), 1);
  Start(ClockOffBy("+2h"));
  EXPECT_EQ(EraseAlice().At("/retained/credentialRevocations/count"), "1") << "The clock jumped.";
  Start(ConfirmedClock(std::chrono::hours(2)));
  EXPECT_EQ(EraseAlice().At("/retained/credentialRevocations"), "<absent>");
  EXPECT_THAT(Traces(), IsEmpty());
}

}  // namespace
}  // namespace plane::erasure_cases
