// What becomes of pull requests once they are open.

#include "tests/control_plane/requests/forges_fixture.h"

namespace plane {
namespace {

TEST_P(ForgesTest, EachForgeKeepsReviewsAndEndsConflictsAndDeniedRequests) {
  for (const ForgeManner& manner : kForgeManners) {
    SCOPED_TRACE(manner.kind);
    StartOn(manner);
    const auto lose_answer = [&](const std::string& id) {
      server->Change([](ForgeServer::State& state) { state.loses_next_answer = true; });
      EXPECT_THAT(Decide(a(), id).Said(), HasSubstr("answered 502"));
      server->Change([](ForgeServer::State& state) { state.is_api_down = false; });
      return BranchOfRequest(id);
    };
    const std::string first = AskAs("ann");
    const std::string reviewed = lose_answer(first);
    const std::string review = CommitAsReviewer(*forge, reviewed, "--allow-empty -m Review");
    server->Change([&](ForgeServer::State& state) {
      state.pulls.push_back({.head = reviewed, .is_fork = true});
    });
    ASSERT_EQ(Decide(a(), first).At("/prURL"), server->UrlOf(1));
    EXPECT_EQ(TipOfBranch(*forge, reviewed), review);

    const std::string later = AskAs("ben");
    ASSERT_EQ(Decide(a(), later).At("/prURL"), server->UrlOf(3));
    Merge(reviewed);
    ExpectRefreshed(BranchOfRequest(later));

    const std::string denied = AskAs("dan");
    lose_answer(denied);
    EXPECT_EQ(Decide(a(), denied, "deny").status, 200);
    EXPECT_TRUE(Eventually([&] { return BranchOfRequest(denied).empty(); }));
    EXPECT_FALSE(server->state().pulls.at(3).is_open);
    EXPECT_TRUE(server->state().pulls.at(2).is_open);
  }
}

TEST_P(ForgesTest, ASignOffKeepsItsBranchAfterADenial) {
  StartWriters();
  const std::string signed_off = AskAs("ann");
  const std::string plain = AskAs("ben");
  forge->BeforeGh("exit 1");
  EXPECT_EQ(Decide(a(), signed_off).status, 502);
  EXPECT_EQ(Decide(a(), plain).status, 502);
  const std::string branch = BranchOfRequest(signed_off);
  const std::string review =
      forge->Run("git clone -q --template= -b " + branch + " remote review; cd review; " +
                 "GIT_COMMITTER_EMAIL=rita@example.com " + kReviewersGit +
                 "commit -q --amend --no-edit --signoff; git push -qf; git rev-parse HEAD");
  forge->BeforeGh("");
  EXPECT_EQ(Decide(a(), signed_off, "deny").status, 200);
  EXPECT_EQ(Decide(a(), plain, "deny").status, 200);
  ASSERT_TRUE(Eventually([&] { return BranchOfRequest(plain).empty(); }));

  // This needs another round, so the first has ended afterwards.
  const std::string last = AskAs("dan");
  forge->BeforeGh("exit 1");
  EXPECT_EQ(Decide(a(), last).status, 502);
  forge->BeforeGh("");
  EXPECT_EQ(Decide(a(), last, "deny").status, 200);
  ASSERT_TRUE(Eventually([&] { return BranchOfRequest(last).empty(); }));
  EXPECT_EQ(TipOfBranch(*forge, branch), review);
}

TEST_P(ForgesTest, OnlyUntouchedAndCompatibleChangesAreRefreshed) {
  StartWriters();
  std::vector<std::string> branches;
  for (const char* name : {"ann", "ben", "dan"}) {
    const std::string id = AskAs(name);
    ASSERT_EQ(Decide(a(), id).status, 200);
    branches.push_back(BranchOfRequest(id));
  }
  ASSERT_EQ(ProposeExpiry("2998-01-01").status, 200);
  ASSERT_EQ(ProposeExpiry("2997-01-01").status, 200);
  const std::string other_value = TipOfBranch(*forge, forge->Pull(5, "head"));
  const std::string review = CommitAsReviewer(*forge, branches[2]);
  const std::string interrupted = AskAs("eve");
  forge->BeforeGh("exit 1");
  EXPECT_EQ(Decide(a(), interrupted).status, 502);
  forge->BeforeGh(R"([ $2 = close ] && exit; echo "[{\"url\":\"$6\"}]"; exit)");
  Merge(branches[0] + " " + forge->Pull(4, "head"));
  ExpectRefreshed(branches[1]);
  EXPECT_EQ(forge->Changes(2), "+    - ben-gh@example.com\n");

  // This needs another round, so the first has ended afterwards.
  EXPECT_EQ(Decide(a(), interrupted, "deny").status, 200);
  EXPECT_TRUE(Eventually([&] { return BranchOfRequest(interrupted).empty(); }));
  EXPECT_THAT(forge->Run("cat calls"), HasSubstr("pr close"));
  EXPECT_EQ(TipOfBranch(*forge, branches[2]), review);
  EXPECT_EQ(TipOfBranch(*forge, forge->Pull(5, "head")), other_value);
}

TEST_P(ForgesTest, AnAbandonedApprovalKeepsItsBranchWhileTheRequestIsPending) {
  StartWriters();
  const std::string pending = Ask(a(), kAlice, "mcp-server", "wiki").At("/id");
  forge->BeforeGh("exit 1");
  EXPECT_EQ(Decide(a(), pending).status, 502);
  a() = {};
  a() = StartWriter("a", ClockOffBy("+26h"));
  EXPECT_TRUE(Eventually([&] { return Story(a(), pending).starts_with("pending abandoned"); }));
  a() = {};
  a() = StartWriter("a");
  const std::vector<std::string> denied = {AskAs("ann"), AskAs("ben")};
  for (const std::string& id : denied) {
    EXPECT_EQ(Decide(a(), id).status, 502);
  }
  forge->BeforeGh("");
  for (const std::string& id : denied) {
    EXPECT_EQ(Decide(a(), id, "deny").status, 200);
    ASSERT_TRUE(Eventually([&] { return BranchOfRequest(id).empty(); }));
  }
  EXPECT_NE(BranchOfRequest(pending), "");
}

}  // namespace
}  // namespace plane
