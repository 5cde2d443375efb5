#include "api/control/shared/gateway_gate.h"
#include "tests/control_plane/devices/calls.h"
#include "tests/support/clocks.h"

namespace plane {
namespace {

class LimiterTest : public Plane {
 protected:
  void FailTenTimes(const std::function<std::string(int)>& address) {
    for (int i = 0; i < 10; ++i) {
      EXPECT_EQ(Redeem(a(), "guess", From(address(i))).Said(), kBadToken);
    }
  }
};
ON_BOTH_STORES(LimiterTest);

TEST_P(LimiterTest, C12ABlockedAddressDoesNotUseUpAGoodToken) {
  Start();
  const std::string token = EnrollmentToken();
  FailTenTimes([](int) { return "192.0.2.1"; });
  const Answer blocked = Redeem(a(), "guess", From("192.0.2.1"));
  EXPECT_EQ(blocked.Said(), kBlocked);
  EXPECT_EQ(blocked.Header("retry-after"), "60");
  EXPECT_EQ(AskRing(a(), "guess", "::ffff:192.0.2.1").Said(), kBlocked);
  EXPECT_EQ(AskPosture(a(), kAlice, From("192.0.2.1")).status, 401);
  EXPECT_EQ(Redeem(a(), token, From("192.0.2.1")).status, 200);
  const std::string metrics = a().Get("/metrics").body;
  EXPECT_THAT(metrics, HasSubstr(R"(auth_failures_total{flow="enroll",reason="invalid"} 10)"));
  EXPECT_THAT(metrics, HasSubstr(R"(auth_limited_total{route="POST /api/v1/enroll"} 1)"));
}

class OfficeAddressTest : public LimiterTest {};
ON_STORES(OfficeAddressTest, "Files");

TEST_P(OfficeAddressTest, RevokedLaptopsAndUsedTokensAreNoGuesses) {
  Start();
  const std::string used = EnrollmentToken();
  const Device revoked = DeviceIn(Redeem(a(), used));
  Revoke(a(), revoked.id);
  for (int i = 0; i < 11; ++i) {
    ASSERT_EQ(AskRing(a(), revoked.token).Said(), "401 unauthorized");
    ASSERT_EQ(Redeem(a(), used, From("192.0.2.1")).Said(), kBadToken);
  }
  EXPECT_EQ(AskRing(a(), "guess").Said(), "401 unauthorized");
}

TEST_P(OfficeAddressTest, ValidTokensPassFromABlockedAddress) {
  const std::string strong = "5d8a1f3c9e7b20461c8f5a3d7e9b0264";
  flags["token-file"] = Write("fleet-token", strong);
  Start();
  const Device device = Enroll();
  FailTenTimes([](int) { return "192.0.2.1"; });
  ASSERT_EQ(AskRing(a(), "guess").Said(), kBlocked);
  EXPECT_EQ(a().Get("/api/v1/fleet/killswitch", From("192.0.2.1", Bearer(device.token))).Said(),
            "200");
  const HttpHeaders headers = From("192.0.2.1", Bearer(strong));
  EXPECT_EQ(a().Post("/api/v1/fleet/report", R"({"hostname":"h"})", headers).Said(), "204");
}

TEST_P(OfficeAddressTest, AWeakFleetTokenDoesNotPassFromABlockedAddress) {
  Start();
  FailTenTimes([](int) { return "192.0.2.1"; });
  const auto report_from = [this](const std::string& address) {
    const HttpHeaders headers = From(address, Bearer(kFleetToken));
    return a().Post("/api/v1/fleet/report", R"({"hostname":"h"})", headers).Said();
  };
  EXPECT_EQ(report_from("192.0.2.1"), kBlocked);
  EXPECT_EQ(report_from("192.0.2.2"), "204");
}

TEST_P(LimiterTest, M15AScopeWithItsOwnTokenTakesNoOther) {
  const std::string own = "5d8a1f3c9e7b20461c8f5a3d7e9b0264";
  flags["gateway-budget-token-file"] = Write("budget-token", own + "\r\n");
  Start();
  constexpr char kBudget[] = "/api/v1/gateway/budget/check";
  EXPECT_EQ(a().Post(kBudget, "{}", Bearer(kGatewayToken)).Said(), "401 gateway token required");
  EXPECT_EQ(a().Post(kBudget, "{}", Bearer(own)).status, 200);
  for (int i = 1; i < 10; ++i) {
    EXPECT_EQ(AskPosture(a(), kAlice, Bearer(own)).status, 401);
  }
  EXPECT_EQ(AskPosture(a(), kAlice, Bearer(own)).Said(), kBlocked);
  EXPECT_EQ(AskPosture(a()).status, 200);
  flags.erase("gateway-token-file");
  flags.erase("killswitch-key-file");
  Start();
  EXPECT_EQ(AskPosture(a()).Said(), "404 posture not configured");
}

TEST_P(LimiterTest, M16AForgedForwardedForChangesNothing) {
  Start();
  FailTenTimes([](int i) { return AddressNumber(i) + ", 192.0.2.1"; });
  EXPECT_EQ(AskRing(a(), "guess", "10.9.9.9, 192.0.2.1, 127.0.0.1").Said(), kBlocked);
  flags.erase("trusted-proxy-cidrs");
  Start();
  FailTenTimes(AddressNumber);
  EXPECT_EQ(AskRing(a(), "guess", "10.9.9.9").Said(), kBlocked);
}

TEST_P(LimiterTest, M17FailuresOnTwoReplicasAddUp) {
  StartTwo();
  for (int i = 0; i < 11; ++i) {
    AskRing(i % 2 == 0 ? a() : b(), "guess");
  }
  EXPECT_EQ(AskRing(a(), "guess").Said(), kBlocked);
  EXPECT_EQ(AskRing(b(), "guess").Said(), kBlocked);
}

TEST_P(LimiterTest, M18AnIpv6NetworkSharesOneBudget) {
  Start();
  FailTenTimes([](int i) { return "2001:db8:0:1::" + std::to_string(i); });
  EXPECT_EQ(AskRing(a(), "guess", "2001:db8:0:1:ffff::1").Said(), kBlocked);
  EXPECT_EQ(AskRing(a(), "guess", "2001:db8:0:2::1").status, 401);
}

TEST(FailureBudgetTest, OneAttemptComesBackEachSixSecondsAndABlockLastsAMinute) {
  support::HandClock clock;
  api::FailureBudget budget(clock);
  for (int i = 0; i < 10; ++i) {
    EXPECT_TRUE(budget.Charge("a"));
  }
  EXPECT_FALSE(budget.Charge("a"));
  clock.Advance(std::chrono::seconds(6));
  EXPECT_TRUE(budget.Charge("a"));
  EXPECT_TRUE(budget.Blocks("a"));
  budget.Block("a");
  clock.Advance(std::chrono::seconds(59));
  EXPECT_TRUE(budget.Blocks("a"));
  clock.Advance(std::chrono::seconds(1));
  EXPECT_FALSE(budget.Blocks("a"));
}

TEST(FailureBudgetTest, AFloodOfAddressesDoesNotFreeABlockedOne) {
  const support::HandClock clock;
  api::FailureBudget budget(clock);
  budget.Block("a");
  for (int i = 0; i < 10'010; ++i) {
    budget.Charge(AddressNumber(i));
  }
  EXPECT_TRUE(budget.Blocks("a"));
}

TEST(TokenStrengthTest, ShortRepetitiveAndCountingTokensAreRefused) {
  for (const char* good : {kGatewayToken, "q7Zp+K2mXw9/Lr4TbN8vYc1HgE6sJd0uFa3QiW5oRxM="}) {
    EXPECT_TRUE(api::CheckTokenStrength(good).ok()) << good;
  }
  for (const char* weak :
       {"7c1e9b04d2a85f36e0b7491ac8d35f6", "7c1e9b04d2a85f36e0b7491a00000000",
        "7c1e9b04d2a85f36e0b7491a87654321", "deadbeefdeadbeefdeadbeefdeadbeef",
        "passwordpassword1passwordpassword2", "the quick brown fox jumps over the dog"}) {
    EXPECT_FALSE(api::CheckTokenStrength(weak).ok()) << weak;
  }
}

}  // namespace
}  // namespace plane
