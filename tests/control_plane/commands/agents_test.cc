// `halo agents list`, `delegate` and `egress`.

#include "tests/control_plane/commands/fixture.h"

namespace plane {
namespace {

class AgentCommandTest : public CommandTest {
 protected:
  void SetUp() override {
    CommandTest::SetUp();
    flags["workload-key-file"] = Write("workload.pem", PrivateKeyPem("workload"));
    Replace("policy/halos.yaml", "selfService:", R"(agents:
  maxDepth: 3
  actors: [{name: planner}, {name: reviewer, harnesses: [codex]}]
  remote:
    - name: pay
      cardURL: https://pay.example.com/card
      skills: [quote]
      digest: sha256:)" + std::string(64, 'a') + "\nselfService:");
    UseSession(kAlice);
  }
};
ON_STORES(AgentCommandTest, "Files");

TEST_P(AgentCommandTest, TheListShowsWhatThePolicyAllows) {
  EXPECT_THAT(Halo("agents list"), Prints({"reviewer codex - -\n", "maximum depth 3\n",
                                           "pay quote - - https://pay.example.com/card\n"}));
  EXPECT_EQ(Json("agents list").At("/actors/0/name"), "planner");
  Write("policy/halos.yaml", "kind: Halos\norg: acme\n");
  EXPECT_EQ(Halo("agents list"), "0 the policy allows no agents\n");
}

TEST_P(AgentCommandTest, APersonDelegatesAndTheAgentDelegatesFurther) {
  Start();
  ASSERT_EQ(Halo("agents delegate planner --models default,large > ../planner"), "0 ");
  const Answer child = Json(
      "agents delegate reviewer --credential-file ../planner --harness codex "
      "--actor-session run-7 --models large --expires-in 300");
  EXPECT_EQ(child.At("/subject"), kAlice);
  EXPECT_EQ(child.Count("/actors"), 2);
  EXPECT_EQ(child.At("/models"), R"(["large"])");
  EXPECT_EQ(child.At("/expires_in"), "300");
  EXPECT_THAT(Halo("agents delegate 'planner&b=c'"),
              Prints({"1 error: the server answered 400: invalid_request: actor_id must be"}));
  EXPECT_THAT(Halo("agents delegate planner --models ''"), StartsWith("1 error: "));
  EXPECT_THAT(Halo("agents delegate planner --server ftp://127.0.0.1"), HasSubstr("https URL"));
  session.clear();
  EXPECT_THAT(Halo("agents delegate planner"), StartsWith("1 error: give the parent in "));
}

TEST_P(AgentCommandTest, ABadCredentialDoesNotFallBackToTheSession) {
  Start();
  EXPECT_EQ(Shell("export HALO_CREDENTIAL=; halo agents delegate planner"),
            "1 error: HALO_CREDENTIAL is empty\n");
  const std::string command = "agents delegate planner --credential-file ";
  Write("parent", "\n");
  EXPECT_EQ(Halo(command + "../parent"), "1 error: ../parent is empty\n");
  Write("parent", "one\ntwo\n");
  EXPECT_EQ(Halo(command + "../parent"),
            "1 error: ../parent must hold one line of text, up to 16 KiB\n");
  EXPECT_THAT(Halo(command + "''"), StartsWith("1 error: cannot read "));
}

TEST_P(AgentCommandTest, EgressFailsUnlessTheCallIsAllowed) {
  Start({"HALO_CREDENTIAL=the-server-ignores-it"});
  EXPECT_THAT(Shell("export HALO_CREDENTIAL=$(halo agents delegate planner); "
                    "halo agents egress pay --skill quote"),
              Prints({"0 allowed yes\n", "digest sha256:aaaa"}));
  Halo(R"(agents delegate planner | sed 's/$/\r/' | iconv -t UTF-16 > ../planner)");
  const std::string egress = "agents egress --credential-file ../planner ";
  EXPECT_EQ(Json(egress + "--url https://pay.example.com/a2a --skill quote").At("/agent"), "pay");
  EXPECT_THAT(Halo(egress + "pay --skill refund"),
              Prints({"1 allowed no\n", "error: the call is not allowed: ", "refund"}));
  EXPECT_THAT(Halo(egress + "other --output json"), StartsWith(R"(1 {"allow":false)"));
  EXPECT_THAT(Halo(egress), StartsWith("2 error: name the remote agent"));
  EXPECT_THAT(Halo("agents egress pay"), StartsWith("1 error: give the caller's credential"));
}

}  // namespace
}  // namespace plane
