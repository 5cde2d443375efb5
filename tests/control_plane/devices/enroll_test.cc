#include <future>

#include "api/identity/secrets.h"
#include "tests/control_plane/devices/calls.h"

namespace plane {
namespace {

class EnrollTest : public Plane {};
ON_BOTH_STORES(EnrollTest);

TEST_P(EnrollTest, C01ATokenEnrollsOneDevice) {
  Start();
  const std::string token = EnrollmentToken();
  const Answer enrolled = Redeem(a(), token, From("192.0.2.9"));
  const Device device = DeviceIn(enrolled);
  EXPECT_EQ(enrolled.Header("cache-control"), "no-store");
  EXPECT_EQ(device.id[14], '4');
  EXPECT_EQ(Redeem(a(), token).Said(), kBadToken);
  const Answer audit = a().Get("/api/v1/audit?action=device.enroll&target=" + device.id);
  EXPECT_EQ(audit.At("/entries/0/actor"), kAlice);
  EXPECT_EQ(audit.At("/entries/0/ip"), "192.0.2.9");
  EXPECT_EQ(audit.At("/entries/0/details/ring"), "ga");
  EXPECT_EQ(audit.At("/entries/0/details/halo.records"), "enrollments:2,devices:1");
  for (const char* body : {"", "{}", "[]", R"({"token":5})"}) {
    EXPECT_EQ(a().Post("/api/v1/enroll", body, {}).Said(), "400 token required");
  }
  EXPECT_EQ(Redeem(a(), std::string(4096, 'x')).Said(), "400 token required");
}

TEST_P(EnrollTest, C02ATokenSentToTwoReplicasAtOnceWorksOnce) {
  StartTwo();
  for (int round = 0; round < 50; ++round) {
    const std::string token = EnrollmentToken();
    const auto redeem = [&](Replica* on) {
      return Redeem(*on, token, From(AddressNumber(round))).status;
    };
    auto other = std::async(std::launch::async, redeem, &b());
    const int status = redeem(&a());
    EXPECT_EQ(status + other.get(), 200 + 401);
  }
  EXPECT_EQ(b().Get("/api/v1/devices").Count(), 50);
}

TEST_P(EnrollTest, C03ALateTokenStaysDeadWhenTheClockIsSetBack) {
  Replace("policy/halos.yaml", "900", "1");
  Start();
  const Answer launch = a().Post("/api/v1/launch/laptop");
  ASSERT_TRUE(Eventually([&] {
    return engine::SystemClock().Now() > engine::ParseTimestamp(launch.At("/expiresAt"));
  }));
  EXPECT_EQ(Redeem(a(), launch.At("/token")).Said(), kBadToken);
  EXPECT_THAT(a().Get("/api/v1/streams/enrollments/records").body, HasSubstr(R"("used":true)"));
  Start(ClockOffBy("-1h"));
  EXPECT_EQ(Redeem(a(), launch.At("/token")).Said(), kBadToken);
}

TEST_P(EnrollTest, C07NoLaterAnswerOrLogHoldsATokenOrItsHash) {
  Start();
  const std::string token = EnrollmentToken();
  const Device device = DeviceIn(Redeem(a(), token, {{"Idempotency-Key", "k"}}));
  EXPECT_EQ(SendReport(a(), device.token).status, 204);
  std::string seen;
  for (const std::string& path :
       std::vector<std::string>{"devices", "devices/" + device.id, "me/devices", "fleet", "audit",
                                "streams/devices/records", "streams/enrollments/records"}) {
    const Answer answer = a().Get("/api/v1/" + path, As(kAlice));
    EXPECT_THAT(answer.body, HasSubstr(kAlice)) << path;
    seen += answer.body;
  }
  seen += a().server->process().Stderr() + a().server->process().Stdout();
  for (const std::string& secret : {token, device.token}) {
    EXPECT_THAT(seen, Not(HasSubstr(secret)));
    EXPECT_THAT(seen, Not(HasSubstr(api::TokenHash(secret))));
  }
  HttpHeaders keyed = As(kAlice);
  keyed.emplace_back("Idempotency-Key", "k");
  const std::string first = a().Post("/api/v1/launch/laptop", "", keyed).At("/token");
  EXPECT_NE(a().Post("/api/v1/launch/laptop", "", keyed).At("/token"), first);
}

TEST_P(EnrollTest, C08TheUserIdIsNotInTheFile) {
  flags["dev-insecure-user"] = "eve\u2028pubkey: /evil";
  Start();
  const Answer enrolled = Redeem(a(), a().Post("/api/v1/launch/laptop", "", {}).At("/token"));
  EXPECT_THAT(enrolled.body, Not(HasSubstr("/evil")));
  EXPECT_EQ(std::ranges::count(enrolled.body, '\n'),
            enrolled.body.find("plainHTTP") == std::string::npos ? 11 : 12);
  EXPECT_EQ(AskRing(a(), DeviceIn(enrolled).token).At("/subject"), flags["dev-insecure-user"]);
}

TEST_P(EnrollTest, AUserWithoutARingKeepsTheToken) {
  Start();
  const std::string token = EnrollmentToken();
  Replace("policy/policy.yaml", "{default: true}", "{default: false}");
  EXPECT_EQ(Redeem(a(), token).Said(), "409 no ring assigned");
  Replace("policy/policy.yaml", "{default: false}", "{default: true}");
  EXPECT_EQ(Redeem(a(), token).status, 200);
}

TEST_P(EnrollTest, M07ALaunchSaysWhatIsMissing) {
  portal.erase("halodURL");
  Start();
  const auto launch = [this](const std::string& name) {
    return a().Post("/api/v1/launch/" + name, "", As(kAlice)).Said();
  };
  EXPECT_EQ(launch("laptop"), "409 launcher not configured: halodURL");
  Replace("policy/policy.yaml", "{default: true}", "{}");
  EXPECT_EQ(launch("laptop"), "409 you are not assigned to any ring");
  EXPECT_EQ(launch("coder"), "404 launcher not available");
  Replace("policy/halos.yaml", "enabled: true", "enabled: false");
  EXPECT_EQ(launch("laptop"), "403 self-service is disabled");
}

TEST_P(EnrollTest, M08EachSystemGetsItsKeyFolder) {
  Start();
  const auto file_for = [this](const std::string& os) {
    return Redeem(a(), EnrollmentToken() + R"(","os":")" + os).body;
  };
  EXPECT_THAT(file_for("darwin"), HasSubstr("/Library/Halos/etc/killswitch.pub"));
  EXPECT_THAT(file_for("windows"), HasSubstr(R"(C:\Program Files\Halos\etc\release.pub)"));
  EXPECT_THAT(file_for("linux"), HasSubstr("\nkillSwitch:\n"));
  flags.erase("killswitch-key-file");
  Start();
  EXPECT_THAT(file_for("linux"), HasSubstr("pubkey: /etc/halos/release.pub"));
  EXPECT_THAT(file_for("linux"), Not(HasSubstr("killSwitch")));
}

}  // namespace
}  // namespace plane
