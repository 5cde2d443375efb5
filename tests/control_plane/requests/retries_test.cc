// Second attempts after the policy, the people or the forge have changed.

#include "tests/control_plane/requests/fixture.h"

namespace plane {
namespace {

class SecondAttemptTest : public RequestsPlane {
 protected:
  void SetUp() override {
    RequestsPlane::SetUp();
    StartWriters();
    forge->BeforeGh("exit 1");
  }

  std::string FailApproval() {
    std::string id = Ask(a(), kAlice, "mcp-server", "wiki").At("/id");
    EXPECT_EQ(Decide(a(), id).status, 502);
    return id;
  }

  void MakeRetryDue() {
    a() = {};
    a() = StartWriter("a", ClockOffBy("+5m"));
  }

  void ExpectAbandoned(const std::string& why) {
    forge->BeforeGh("");
    MakeRetryDue();
    EXPECT_TRUE(Eventually([&] { return EffectAt("0/state") != "pending"; }));
    EXPECT_THAT(EffectAt("0/lastError"), HasSubstr(why));
    EXPECT_EQ(forge->PullRequests(), 0);
  }

  std::string EffectAt(const std::string& path) {
    return a().Get("/api/v1/effects").At("/effects/" + path);
  }

  int Propose(const std::string& fields) {
    return a().Post("/api/v1/toggles/hook/propose", R"({"reason":"x",)" + fields + "}").status;
  }
};
ON_STORES(SecondAttemptTest, "Files");

TEST_P(SecondAttemptTest, AWithdrawnItemEndsTheRetries) {
  FailApproval();
  Replace("policy/halos.yaml", "name: wiki", "name: other");
  ExpectAbandoned("no longer offers");
}

TEST_P(SecondAttemptTest, ARevokedApproverEndsTheRetries) {
  FailApproval();
  a().Post("/api/v1/revocations", R"({"subject":"Carol@example.com","reason":"left"})");
  ExpectAbandoned("was revoked");
}

TEST_P(SecondAttemptTest, ADeniedServerIsNotGranted) {
  const std::string id = FailApproval();
  Replace("policy/policy.yaml", "name: base\n", "name: base\nmcp: {denied: [wiki]}\n");
  EXPECT_THAT(Decide(a(), id).Said(), HasSubstr("in mcp.denied"));
}

TEST_P(SecondAttemptTest, ACorrectedEditIsPushedEvenIfGhCannotList) {
  const std::string id = FailApproval();
  Replace("policy/halos.yaml", "wiki.example", "right.example");
  ExpectAbandoned("has changed");
  forge->BeforeGh("[ $2 = create ] || exit 1");
  ASSERT_EQ(Decide(a(), id).Said(), "200");
  EXPECT_THAT(forge->Changes(1), HasSubstr("right.example"));
}

TEST_P(SecondAttemptTest, APullRequestIsFoundAfterItsBranchIsDeleted) {
  forge->BeforeGh("exec > lost");
  const std::string id = FailApproval();
  forge->Run("git -C remote branch -D " + forge->Pull(1, "head"));
  forge->BeforeGh("");
  EXPECT_EQ(Decide(a(), id).At("/prURL"), Forge::UrlOf(1));
}

TEST_P(SecondAttemptTest, AHangingRetryYieldsToAPerson) {
  const std::string id = FailApproval();
  forge->BeforeGh("[ -e held ] || { : > held; sleep 600; }");
  MakeRetryDue();
  AwaitGh();
  EXPECT_EQ(Decide(a(), id).Said(), "200");
}

TEST_P(SecondAttemptTest, ALaterProposalSupersedesThoseForItsField) {
  EXPECT_EQ(Propose(R"("rule":"0","percent":100)"), 502);
  EXPECT_EQ(Propose(R"("default":true)"), 502);
  forge->BeforeGh("");
  EXPECT_EQ(Propose(R"("rule":"early","percent":10)"), 200);
  EXPECT_NE(EffectAt("1/state"), "abandoned");
  EXPECT_EQ(EffectAt("2/state"), "abandoned");
}

}  // namespace
}  // namespace plane
