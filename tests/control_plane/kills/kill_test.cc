// Kills, and the signed list that clients poll.

#include <set>

#include <absl/strings/str_format.h>

#include "api/identity/base64.h"
#include "api/identity/ed25519.h"
#include "engine/base/mutex.h"
#include "tests/control_plane/kills/fixture.h"

namespace plane {
namespace {

class KillTest : public KillPlane {};
ON_BOTH_STORES(KillTest);
class SharedKillTest : public KillPlane {};
ON_STORES(SharedKillTest, "Postgres");

class KillBodyTest : public KillPlane {};
ON_STORES(KillBodyTest, "Files");

TEST_P(KillBodyTest, AReasonCountsHoweverAClientWritesIt) {
  Start();
  for (const auto& [escape, letter] : {std::pair("\\u0436", "ж"), {"\\ud83d\\udd25", "🔥"}}) {
    std::string sent;
    std::string meant;
    for (int i = 0; i < 500; ++i) {
      sent += escape;
      meant += letter;
    }
    EXPECT_EQ(a().Post(kKill, R"({"reason":")" + sent + "\"}").Said(), "200");
    EXPECT_EQ(a().Get("/api/v1/killswitch").At("/killed/0/reason"), meant);
    a().Post(kUnkill);
  }
  EXPECT_EQ(a().Post(kKill, "\xEF\xBB\xBF{\"Reason\":\"from PowerShell\"}").Said(), "200");
  EXPECT_EQ(a().Post(kKill, R"({"Reason":"a","reason":"b"})").Said(),
            "400 invalid JSON: reason is given twice");
}

TEST_P(KillTest, C27M14RequestsAreCheckedInOrder) {
  Start();
  const std::string no_reason = "422 reason is required for a kill (<=500 chars)";
  const auto reason = [](int length) {
    return R"({"reason":"é)" + std::string(length - 1, 'x') + "\"}";
  };
  const std::string cases[][3] = {
      {"experiments/BAD/kill", "[]", "400 invalid JSON: expected an object"},
      {"experiments/opus-canary/kill", R"({"reason":1})",
       "400 invalid JSON: reason must be of type string"},
      {"experiments/opus-canary/kill", reason(2048),
       "413 the body is over 2048 bytes; reason may have 500 characters"},
      {"experiments/BAD/kill", "", no_reason},
      {"experiments/unknown/kill", R"({"reason":" "})", no_reason},
      {"experiments/opus-canary/kill", reason(501), no_reason},
      {"experiments/BAD/kill", kReason, "400 invalid experiment name"},
      {"toggles/a:b/unkill", "", "400 invalid toggle name"},
      {"experiments/github-mcp/kill", kReason, "404 experiment not found"},
      {"toggles/opus-canary/kill", kReason, "404 toggle not found"},
      {"experiments/unknown/unkill", "", "200"},
      {"experiments/opus-canary/kill", reason(500), "200"},
  };
  for (const auto& [path, body, said] : cases) {
    EXPECT_EQ(a().Post("/api/v1/" + path, body).Said(), said) << path;
  }
  EXPECT_EQ(Poll(a()).At("/version"), "1");

  Write("policy/halos.yaml", "{");
  Start();
  EXPECT_EQ(Kill(a(), "BAD").status, 400);
  EXPECT_EQ(Kill(a(), "unknown").Said(), "503 policy not loaded");
  EXPECT_EQ(Poll(a()).At("/experiments/0"), "opus-canary");
}

TEST_P(KillTest, C27M14AFleetWithoutAKeyHasNoKillSwitch) {
  flags.erase("killswitch-key-file");
  portal.clear();
  const auto all = flags;
  for (const char* dropped : {"policy-dir", "gateway-token-file"}) {
    flags = all;
    flags.erase(dropped);
    Start();
    EXPECT_EQ(a().Post(kKill, "{").Said(),
              "501 kill switch not configured (--killswitch-key-file)");
  }
  for (const char* path : {kGatewayList, kDeviceList, "/api/v1/gateway/killswitch/watch",
                           "/api/v1/fleet/killswitch/watch", "/enroll/killswitch.pub"}) {
    EXPECT_EQ(a().Get(path, {}).Said(), "404 killswitch not configured") << path;
  }
}

TEST_P(KillTest, AServerWithoutAFleetKillsAnyName) {
  flags.clear();
  portal.clear();
  Start();
  EXPECT_EQ(Kill(a(), "anything").Said(), "200");
  EXPECT_EQ(a().Post(kKill, std::string(2049, ' ')).status, 413);
  EXPECT_EQ(a().Post("/api/v1/experiments/BAD/kill").status, 400);
}

TEST_P(KillTest, C28ASecondKillChangesNothingAndARemovedNameCanBeLifted) {
  StartTwo();
  EXPECT_EQ(a().Post(kKill, kReason).body,
            R"({"experiment":"opus-canary","killed":true,"changed":true})");
  EXPECT_EQ(b().Post(kKill, kReason).At("/changed"), "false");
  EXPECT_EQ(b().Get(kAuditPath).At("/total"), "1");
  Replace("policy/policy.yaml", "opus-canary", "renamed");
  EXPECT_TRUE(Eventually([&] { return a().Post(kKill, kReason).status == 404; }));
  EXPECT_EQ(a().Post(kUnkill).At("/changed"), "true");
  EXPECT_EQ(Poll(b()).At("/experiments"), "[]");
}

TEST_P(KillTest, C29C30C31AKillOnAIsSignedOnB) {
  StartTwo();
  EXPECT_THAT(Poll(b()).body, testing::StartsWith(R"({"version":0,"experiments":[],"issuedAt":")"));
  a().Post(kKill, kReason);
  a().Post(kKillToggle, kReason);
  for (const Replica* replica : {&b(), &a()}) {
    EXPECT_THAT(Poll(*replica).body,
                testing::StartsWith(R"({"version":2,"experiments":["opus-canary"],)"
                                    R"("toggles":["github-mcp"],"issuedAt":")"));
    EXPECT_EQ(replica->Get("/api/v1/killswitch").At("/killed/1/experiment"), "toggle:github-mcp");
  }
  const auto key = Must(api::Ed25519Key::FromPublicPem(b().Get("/enroll/killswitch.pub", {}).body));
  const Answer list = b().Get(kGatewayList, Bearer(kGatewayToken));
  EXPECT_EQ(list.Header("cache-control"), "no-store");
  EXPECT_EQ(list.At("/alg"), "<absent>");
  const std::string payload = api::DecodeBase64(list.At("/payload")).value();
  const std::string signature = api::DecodeBase64(list.At("/signature")).value();
  EXPECT_TRUE(key.Verifies("halo-killswitch-v1\n" + payload, signature));
  EXPECT_FALSE(key.Verifies(payload, signature));
}

TEST_P(KillTest, OpensslVerifiesTheListOfAP256Key) {
  const auto openssl = [this](const std::string& arguments) {
    return support::RunToSuccess({{"sh", "-c", "cd '" + PathOf("") + "' && openssl " + arguments}},
                                 engine::Deadline::Infinite());
  };
  Must(openssl("genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out p256.pem"));
  flags["killswitch-key-file"] = PathOf("p256.pem");
  Start();
  a().Post(kKill, kReason);
  const Answer list = a().Get(kGatewayList, Bearer(kGatewayToken));
  EXPECT_EQ(list.At("/alg"), "ecdsa-p256-sha256");
  const std::string payload = api::DecodeBase64(list.At("/payload")).value();
  EXPECT_THAT(payload, HasSubstr("opus-canary"));
  Write("p256.pub", a().Get("/enroll/killswitch.pub", {}).body);
  Write("signature", api::DecodeBase64(list.At("/signature")).value());
  const std::string verify = "dgst -sha256 -verify p256.pub -signature signature message";
  Write("message", "halo-killswitch-v1\n" + payload);
  Must(openssl(verify));
  Write("message", payload);
  EXPECT_FALSE(openssl(verify).ok());
}

TEST_P(KillTest, C33EachTokenOpensOnlyItsOwnRoutes) {
  flags["fleet-token-file"] = Write("fleet-token", kFleetToken);
  Start();
  const std::pair<std::string, HttpHeaders> owners[] = {
      {kGatewayList, Bearer(kGatewayToken)},
      {kDeviceList, Bearer(Enroll().token)},
      {"/api/v1/killswitch", As(kAlice)},
      {"", Bearer(kFleetToken)},
      {"", Bearer(EnrollmentToken())},
      {"", {{"Authorization", std::string("Basic ") + kGatewayToken}}},
      {"", {}}};
  int client = 0;
  for (const auto& [own, credential] : owners) {
    const HttpHeaders headers = From("192.0.2." + std::to_string(++client), credential);
    for (const std::string path : {kGatewayList, kDeviceList, "/api/v1/killswitch"}) {
      EXPECT_EQ(a().Get(path, headers).status, path == own ? 200 : 401) << path << " " << client;
      if (path != own && path != "/api/v1/killswitch") {
        EXPECT_EQ(a().Get(path + "/watch", headers).status, 401) << path << " " << client;
      }
    }
  }
}

TEST_P(SharedKillTest, AFullListRefusesKillsAndStillFitsItsClients) {
  AllowAnyName();
  std::vector<std::string> kills(9'998);
  std::ranges::generate(kills,
                        [i = 0]() mutable { return KillRecord(absl::StrFormat("%063d", i++)); });
  Append(schemas::kKillSwitchStream, kills);
  Start();
  InParallel(8, [&](int i) { Kill(a(), std::to_string(i)); });
  EXPECT_EQ(Kill(a(), "more").Said(), "409 the kill list is full (10000 names); lift a kill first");
  EXPECT_EQ(Kill(a(), std::string(63, '0')).At("/changed"), "false");
  const Answer list = a().Get(kGatewayList, Bearer(kGatewayToken));
  EXPECT_LE(list.body.size(), 1U << 20);
  EXPECT_EQ(Verified(list.body).Count("/experiments"), 10'000);

  // A server without the key knows no limit.
  kills.resize(2'000);
  std::ranges::generate(kills,
                        [i = 0]() mutable { return KillRecord(absl::StrFormat("x%062d", i++)); });
  Append(schemas::kKillSwitchStream, kills);
  EXPECT_EQ(a().Get(kGatewayList, Bearer(kGatewayToken)).Said(), "500 sign failed");
}

TEST_P(SharedKillTest, ADamagedListIsNotServed) {
  AllowAnyName();
  Append(schemas::kKillSwitchStream, {KillRecord("first"), "not a record"});
  Start();
  EXPECT_EQ(a().Get(kGatewayList, Bearer(kGatewayToken)).Said(), "500 killswitch unreadable");
}

TEST_P(SharedKillTest, AHigherVersionHasALaterTimeOnEveryReplica) {
  AllowAnyName();
  StartTwo();
  engine::Mutex mutex;
  std::map<int, std::set<std::int64_t>> times;
  InParallel(6, [&](int client) {
    std::int64_t last = 0;
    for (int round = 0; round < 40; ++round) {
      const std::string name = absl::StrFormat("e%d-%d", client, round);
      const bool has_killed = client < 3 && Kill(client % 2 == 0 ? a() : b(), name).status == 200;
      const Answer list = Poll(client % 2 == 0 ? b() : a());
      EXPECT_EQ(list.body.find('"' + name + '"') != std::string::npos, has_killed);
      EXPECT_GT(IssuedAt(list), std::exchange(last, IssuedAt(list)));
      engine::MutexLock lock(mutex);
      times[std::stoi(list.At("/version"))].insert(last);
    }
  });
  std::int64_t before = 0;
  for (const auto& [version, issued] : times) {
    EXPECT_GT(*issued.begin(), std::exchange(before, *issued.rbegin())) << version;
  }
  EXPECT_EQ(times.rbegin()->first, 120);
}

TEST_P(SharedKillTest, TheTimeComesFromTheDatabase) {
  AllowAnyName();
  const Replica ahead = StartAnother(ClockOffBy("+1h"));
  const std::int64_t before = engine::SystemClock().Now().micros;
  const std::int64_t issued = IssuedAt(Poll(ahead));
  EXPECT_GT(issued, before);
  EXPECT_LT(issued, engine::SystemClock().Now().micros);
}

TEST_P(SharedKillTest, M22NoListIsServedWhileTheStoreIsAway) {
  Start();
  const Device device = Enroll();
  a().Post(kKill, kReason);
  KillWatch watch(a());
  const Answer held = Verified(watch.Next());
  TakeStoreAway();
  for (const std::string rest : {"", "?freshness=cached", "/watch"}) {
    EXPECT_EQ(a().Get(kGatewayList + rest, Bearer(kGatewayToken)).status, 503);
    EXPECT_EQ(a().Get(kDeviceList + rest, Bearer(device.token)).status, 503);
  }
  EXPECT_EQ(a().Get("/api/v1/killswitch").status, 503);
  EXPECT_TRUE(watch.EndsWithoutEvent());
  BringStoreBack();
  KillWatch again(a());
  EXPECT_GT(IssuedAt(Verified(again.Next())), IssuedAt(held));
  a().Post(kKillToggle, kReason);
  EXPECT_EQ(Verified(again.Next()).At("/experiments/0"), "opus-canary");
}

}  // namespace
}  // namespace plane
