// A proposal that only time has ended keeps its pull request.

#include "tests/control_plane/requests/forges_fixture.h"

namespace plane {
namespace {

TEST_P(ForgesTest, ARestoreAndAJumpOfTheClockCloseNoPullRequest) {
  StartWriters();
  forge->BeforeGh("exit 1");
  ASSERT_EQ(ProposeExpiry("2998-01-01").status, 502);
  Must(a().server->Stop());
  std::filesystem::copy(store->data_dir(), PathOf("backup"),
                        std::filesystem::copy_options::recursive);
  forge->BeforeGh("");
  a() = StartWriter("a");
  ASSERT_EQ(ProposeExpiry("2998-01-01").status, 200);
  a() = {};
  std::filesystem::remove_all(store->data_dir());
  std::filesystem::rename(PathOf("backup"), store->data_dir());
  a() = StartWriter("a", ClockOffBy("+26h"));
  ASSERT_TRUE(Eventually(
      [&] { return a().Get("/api/v1/effects").body.find("abandoned") != std::string::npos; }));
  a() = {};
  a() = StartWriter("a");

  // An approval interrupts upkeep, so both come before the denials.
  forge->BeforeGh("case $2 in create) exit 1;; close) exit 0;; esac");
  const std::vector<std::string> ids = {AskAs("ann"), AskAs("ben")};
  for (const std::string& id : ids) {
    EXPECT_EQ(Decide(a(), id).status, 502);
    ASSERT_NE(BranchOfRequest(id), "");
  }
  // The second denial needs another round of upkeep, so the first has ended afterwards.
  for (const std::string& id : ids) {
    EXPECT_EQ(Decide(a(), id, "deny").status, 200);
    ASSERT_TRUE(Eventually([&] { return BranchOfRequest(id).empty(); }));
  }
  EXPECT_THAT(forge->Run("cat calls"), Not(HasSubstr("pr close")));
  EXPECT_NE(TipOfBranch(*forge, forge->Pull(1, "head")), "");
}

}  // namespace
}  // namespace plane
