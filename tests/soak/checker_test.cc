#include "tests/soak/checker.h"

#include <gmock/gmock.h>

#include "engine/base/status_message.h"
#include "tests/soak/model.h"

namespace soak {
namespace {

class SoakCheckerTest : public testing::Test {
 protected:
  Checker::Ticket Begin(const Operation& operation) { return checker.Begin(operation).value(); }
  bool Ends(const Checker::Ticket& ticket, const std::string& answer) {
    return checker.End(ticket, {Outcome::kAnswered, answer}).ok();
  }
  // A rejected answer binds nothing, so a test may try another.
  bool Accepts(const Operation& operation, const std::string& answer = model::kDone) {
    return Ends(Begin(operation), answer);
  }
  void Fails(const Operation& operation, Outcome outcome) {
    ASSERT_TRUE(checker.End(Begin(operation), {outcome}).ok());
  }

  Checker checker;
};

TEST_F(SoakCheckerTest, AStaleReadIsReportedWithTheWriteThatItMissed) {
  ASSERT_TRUE(Accepts(model::Kill("a", 7)));
  EXPECT_TRUE(Accepts(model::ReadKill("b"), model::kAbsent));
  const absl::Status verdict =
      checker.End(Begin(model::ReadKill("a")), {Outcome::kAnswered, model::kAbsent});
  for (const char* part : {"read the kill list: absent", "allows: [7]", "kill 7: done"}) {
    EXPECT_THAT(engine::MessageOf(verdict), testing::HasSubstr(part));
  }
}

TEST_F(SoakCheckerTest, AReadMayShowAnyStateThatItOverlapped) {
  const auto first = Begin(model::ReadSpent("a"));
  const auto second = Begin(model::ReadSpent("a"));
  const auto third = Begin(model::ReadSpent("a"));
  ASSERT_TRUE(Accepts(model::Spend("a", 1)));
  ASSERT_TRUE(Accepts(model::Spend("a", 2)));
  EXPECT_TRUE(Ends(first, "3"));
  EXPECT_TRUE(Ends(second, "0"));
  EXPECT_FALSE(Ends(third, "2"));
}

TEST_F(SoakCheckerTest, ReadsDoNotGoBackDuringAWrite) {
  Begin(model::Kill("a", 7));
  EXPECT_TRUE(Accepts(model::ReadKill("a"), model::kAbsent));
  EXPECT_TRUE(Accepts(model::ReadKill("a"), "7"));
  EXPECT_FALSE(Accepts(model::ReadKill("a"), model::kAbsent));
}

TEST_F(SoakCheckerTest, AWriteWithTheOutcomeNoneNeverAppears) {
  Fails(model::Kill("a", 7), Outcome::kNone);
  EXPECT_FALSE(Accepts(model::ReadKill("a"), "7"));
  const auto seen = Begin(model::Kill("a", 8));
  ASSERT_TRUE(Accepts(model::ReadKill("a"), "8"));
  EXPECT_FALSE(checker.End(seen, {Outcome::kNone}).ok());
}

TEST_F(SoakCheckerTest, AnUnknownWriteMayAppearLateButOnlyOnce) {
  Fails(model::Spend("a", 5), Outcome::kUnknown);
  EXPECT_TRUE(Accepts(model::ReadSpent("a"), "0"));
  EXPECT_TRUE(Accepts(model::ReadSpent("a"), "5"));
  EXPECT_FALSE(Accepts(model::ReadSpent("a"), "10"));
  EXPECT_FALSE(Accepts(model::ReadSpent("a"), "0"));
}

TEST_F(SoakCheckerTest, AnExpiredWriteHasAppearedOrNeverWill) {
  Fails(model::Kill("a", 7), Outcome::kUnknown);
  Fails(model::Kill("b", 8), Outcome::kUnknown);
  checker.Expire({});
  EXPECT_TRUE(checker.HasOpenOperations());
  checker.Expire(engine::Duration::max());
  EXPECT_FALSE(checker.HasOpenOperations());
  EXPECT_TRUE(Accepts(model::ReadKill("a"), "7"));
  EXPECT_TRUE(Accepts(model::ReadKill("b"), model::kAbsent));
  EXPECT_FALSE(Accepts(model::ReadKill("b"), "8"));
}

TEST_F(SoakCheckerTest, ATentativeAnswerMustBePossibleButDoesNotBind) {
  Fails(model::Spend("a", 5), Outcome::kUnknown);
  EXPECT_FALSE(checker.End(Begin(model::ReadSpent("a")), {Outcome::kTentative, "6"}).ok());
  EXPECT_TRUE(checker.End(Begin(model::ReadSpent("a")), {Outcome::kTentative, "5"}).ok());
  EXPECT_TRUE(Accepts(model::ReadSpent("a"), "0"));
}

TEST_F(SoakCheckerTest, OnlyOneOfTwoRacingWritesWins) {
  const auto wins_once = [this](const Operation& first, const std::string& first_answer,
                                const Operation& second, const std::string& second_answer) {
    const auto one = Begin(first);
    const auto two = Begin(second);
    return Ends(two, second_answer) && !Ends(one, first_answer);
  };
  EXPECT_TRUE(wins_once(model::Create("a", 1), model::ResourceText(1, 1, 1), model::Create("a", 2),
                        model::ResourceText(2, 1, 2)));
  EXPECT_TRUE(wins_once(model::Patch("a", 2, 2, 3), model::ResourceText(2, 3, 3),
                        model::Patch("a", 2, 2, 4), model::ResourceText(2, 2, 4)));
  ASSERT_TRUE(Accepts(model::Launch("b")));
  EXPECT_TRUE(wins_once(model::Enroll("b"), model::kDone, model::Enroll("b"), model::kDone));
}

TEST_F(SoakCheckerTest, RevokedCredentialsNeverPass) {
  for (const Operation& operation :
       {model::Launch("a"), model::Enroll("a"), model::UseDevice("a"), model::RevokeDevice("a"),
        model::LogIn("b", 1), model::RevokeSessions("b"), model::LogIn("b", 2),
        model::LogOut("b", 1), model::UseSession("b", 2)}) {
    ASSERT_TRUE(Accepts(operation)) << operation.text;
  }
  EXPECT_FALSE(Accepts(model::UseDevice("a")));
  EXPECT_FALSE(Accepts(model::UseSession("b", 1)));
  ASSERT_TRUE(Accepts(model::LogOut("b", 2)));
  EXPECT_FALSE(Accepts(model::UseSession("b", 2)));
}

TEST_F(SoakCheckerTest, ARestoreGoesBackToTheBackup) {
  ASSERT_TRUE(Accepts(model::Spend("a", 1)));
  const Checker::Backup backup = checker.Save();
  ASSERT_TRUE(Accepts(model::Spend("a", 2)));
  ASSERT_TRUE(Accepts(model::Kill("b", 7)));
  checker.Restore(backup);
  EXPECT_FALSE(Accepts(model::ReadSpent("a"), "3"));
  EXPECT_TRUE(Accepts(model::ReadSpent("a"), "1"));
  EXPECT_FALSE(Accepts(model::ReadKill("b"), "7"));
}

TEST_F(SoakCheckerTest, OpenWritesAreBounded) {
  for (int i = 0; i < Checker::kMaxOpenWrites; ++i) {
    Fails(model::Spend("a", 1 << i), Outcome::kUnknown);
  }
  EXPECT_FALSE(checker.Begin(model::Spend("a", 100)).has_value());
  EXPECT_TRUE(Accepts(model::ReadSpent("a"), "10"));
}

}  // namespace
}  // namespace soak
