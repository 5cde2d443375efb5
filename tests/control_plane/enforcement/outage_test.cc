// What proxies and gateways are told while the store works in part or not at all.

#include "tests/control_plane/enforcement/fixture.h"
#include "tests/support/session.h"

namespace plane::enforcement_cases {
namespace {

class GatewayOutageTest : public EnforcementPlane {
 protected:
  bool ProbeBecomes(const std::string& path, int status) {
    return Eventually([&] { return a().Get(path, {}).status == status; });
  }
  Answer AskPosture(const std::string& user) {
    return a().Get("/api/v1/gateway/posture?subject=" + user, Bearer(kGatewayToken));
  }
};
ON_STORES(GatewayOutageTest, "Postgres");

TEST_P(GatewayOutageTest, ReadProbeFollowsReadsAndNotWrites) {
  Start();
  support::Session owner(store->owner_url());
  ASSERT_TRUE(owner.Run("begin; lock table halo_journal in exclusive mode").ok);
  ASSERT_TRUE(ProbeBecomes("/readyz", 503));
  EXPECT_EQ(Check(ProxyLogin(kAlice)), "200 alice@example.com ga");
  ASSERT_EQ(a().Get("/readyz/reads", {}).status, 200);

  // Heartbeats go on without this table, but reads do not.
  ASSERT_TRUE(owner.Run("alter table halo_journal rename to hidden; commit").ok);
  EXPECT_EQ(a().Get("/readyz/reads", {}).status, 503);
  EXPECT_EQ(Check(ProxyLogin(kAlice)), "503");
  ASSERT_TRUE(owner.Run("alter table hidden rename to halo_journal").ok);
  EXPECT_TRUE(ProbeBecomes("/readyz/reads", 200));
}

TEST_P(GatewayOutageTest, UnknownPostureIsAVerdictUnlessTheFlagAsksFor503) {
  Start();
  a().Post("/api/v1/fleet/report", R"({"hostname":"h"})", Bearer(Enroll().token));
  // The release registry does not answer.
  EXPECT_THAT(AskPosture(kAlice).At("/reason"), HasSubstr("posture unknown"));
  flags["posture-unknown"] = "unavailable";
  Start();
  EXPECT_THAT(AskPosture(kAlice).Said(), HasSubstr("503 release registry unavailable"));
  EXPECT_EQ(AskPosture(kCarol).At("/compliant"), "false");
  TakeStoreAway();
  const Answer away = AskPosture(kCarol);
  EXPECT_THAT(away.Said(), HasSubstr("503 device registry unavailable"));
  EXPECT_EQ(away.Header("retry-after"), "1");
  BringStoreBack();
}

}  // namespace
}  // namespace plane::enforcement_cases
