// These tests pin the cost of wrong operator tokens and of repeated refusals.

#include "engine/base/bytes.h"
#include "tests/control_plane/tokens/fixture.h"
#include "tests/support/paths.h"

namespace plane {
namespace {

class OperatorGuessTest : public TokenPlane {};
ON_BOTH_STORES(OperatorGuessTest);

TEST_P(OperatorGuessTest, TenGuessesBlockAnAddressButNoValidToken) {
  StartTwo();
  constexpr char kKills[] = "/api/v1/killswitch";
  const HttpHeaders guess = From("192.0.2.1", Bearer("guess"));
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(a().Get(kKills, From("192.0.2.1")).status, 401);
    EXPECT_EQ(a().Get(i % 2 == 0 ? kKills : support::kClusters, guess).status, 401);
  }
  const Answer blocked = a().Get(kKills, guess);
  EXPECT_EQ(blocked.Said(), "429 too many failed attempts");
  EXPECT_EQ(blocked.Header("retry-after"), "60");
  EXPECT_EQ(a().Get(support::kClusters, guess).At("/code"), "HYPERFLEET-LMT-001");
  b().Get(kKills, guess);
  EXPECT_EQ(b().Get(kKills, guess).status, 429);
  EXPECT_EQ(a().Get(kKills, From("192.0.2.2", Bearer("guess"))).status, 401);
  for (const char* path : {kKills, support::kClusters}) {
    EXPECT_EQ(a().Get(path, From("192.0.2.1", As(kAlice))).status, 200);
  }
  EXPECT_THAT(a().Get("/metrics").body, HasSubstr(R"({flow="operator",reason="invalid"} 11)"));
}

TEST_P(OperatorGuessTest, AValidTokenLogsInFromABlockedAddress) {
  Start();
  const auto log_in = [this](const std::string& token) {
    return a().Post("/auth/token", R"({"token":")" + token + "\"}", {}).status;
  };
  for (int i = 0; i <= 10; ++i) {
    EXPECT_EQ(log_in("guess"), i < 10 ? 401 : 429);
  }
  EXPECT_EQ(log_in(engine::ToHex(kAlice)), 204);
}

class RepeatedRefusalTest : public TokenPlane {
 protected:
  // A server that stops writes its counts.
  void Restart() {
    Must(a().server->Stop());
    Start();
  }
};
ON_STORES(RepeatedRefusalTest, "Files");

TEST_P(RepeatedRefusalTest, RepeatsAreCountedInOneEntry) {
  Start();
  const std::string session = SessionValue(kAlice);
  const std::string agent = Agent(session, "planner");
  for (int i = 0; i < 8; ++i) {
    EXPECT_EQ(a().Get("/api/v1/fleet", Session(kAlice)).status, 403);
    EXPECT_EQ(DelegateOn(a(), session, "nobody").status, 400);
    EXPECT_EQ(EgressOn(a(), agent, R"({"agent":"unlisted"})").At("/allow"), "false");
  }
  const char* const actions[] = {"authz.deny", "agent.token.denied", "agent.egress.deny"};
  for (const char* action : actions) {
    EXPECT_EQ(AuditCount(action), 1) << action;
  }
  Restart();
  for (const char* action : actions) {
    EXPECT_EQ(AuditCount(action), 2) << action;
    EXPECT_THAT(LastAudit(action), HasSubstr(" repeats=7"));
  }
}

TEST_P(RepeatedRefusalTest, OtherPathsDoNotFillTheAuditOrHideOtherUsers) {
  Start();
  for (int i = 0; i < 30; ++i) {
    EXPECT_EQ(a().Get("/api/v1/devices/" + std::to_string(i), Session(kAlice)).status, 403);
  }
  EXPECT_EQ(a().Get("/api/v1/devices/0", Session(kCarol)).status, 403);
  EXPECT_EQ(AuditCount("authz.deny"), 21);
  Restart();
  EXPECT_EQ(LastAudit("authz.deny"), "alice@example.com <absent> repeats=10");
}

}  // namespace
}  // namespace plane
