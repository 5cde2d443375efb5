// A change has one open pull request, however often and wherever people ask for it.

#include "tests/control_plane/requests/fixture.h"

namespace plane {
namespace {

class EqualChangeTest : public RequestsPlane {
 protected:
  void SetUp() override {
    RequestsPlane::SetUp();
    StartWriters();
  }

  Replica& Either(int i) { return i % 2 == 0 ? a() : other(); }

  static Answer Pause(const Replica& replica) {
    return replica.Post("/api/v1/experiments/opus-canary/status", R"({"status":"paused"})");
  }
};
ON_STORES(EqualChangeTest, "Postgres");

TEST_P(EqualChangeTest, EqualProposalsOnTwoReplicasGetOnePullRequest) {
  std::vector<Answer> answers(4);
  EXPECT_EQ(AtOnce(4, [&](int i) { return (answers[i] = Pause(Either(i))).status; }), "200x4");
  int opened = 0;
  for (const Answer& answer : answers) {
    EXPECT_EQ(answer.At("/prURL"), Forge::UrlOf(1));
    opened += answer.At("/alreadyOpen") == "false" ? 1 : 0;
  }
  EXPECT_EQ(opened, 1);
  EXPECT_EQ(forge->PullRequests(), 1);
  EXPECT_EQ(a().Get("/api/v1/effects").Count("/effects"), 1);
  EXPECT_EQ(a().Get("/api/v1/audit?action=experiment.status").Count("/entries"), 4);
}

TEST_P(EqualChangeTest, RequestsForTheSameEditShareAPullRequest) {
  const auto ask = [&](const std::string& user) {
    return Ask(a(), user, "mcp-server", "wiki").At("/id");
  };
  const std::vector<std::string> ids = {ask(kAlice), ask("dan@example.com")};
  EXPECT_EQ(AtOnce(2, [&](int i) { return Decide(Either(i), ids[i]).status; }), "200x2");
  EXPECT_EQ(Decide(other(), ask(kAlice)).At("/prURL"), Forge::UrlOf(1));
  EXPECT_EQ(forge->Branches(), forge->Pull(1, "head") + "\nmain\n");
}

TEST_P(EqualChangeTest, OnlyTheForgesWordThatItIsClosedAllowsAnother) {
  ASSERT_EQ(Pause(a()).status, 200);
  forge->BeforeGh("[ $2 = create ] || exit 1");
  EXPECT_THAT(Pause(other()).Said(), HasSubstr("Halo will try again"));
  EXPECT_EQ(forge->PullRequests(), 1);
  Write("forge/list",
        R"([{"url":"old","state":"CLOSED","body":")" + forge->Pull(1, "head") + "\"}]");
  forge->BeforeGh("[ $2 = create ] || [ -d pulls/2 ] || exec cat list");
  EXPECT_EQ(Pause(other()).At("/prURL"), Forge::UrlOf(2));
}

}  // namespace
}  // namespace plane
