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
  void Does(const std::vector<Operation>& operations) {
    for (const Operation& operation : operations) {
      ASSERT_TRUE(Accepts(operation)) << operation.text;
    }
  }
  // Backs up, does these and restores.
  void Loses(const std::vector<Operation>& operations) {
    const Checker::Backup backup = checker.Save();
    Does(operations);
    checker.Restore(backup, model::AfterLoss);
  }
  // Does `first`, goes back before that, does `second`, and returns to the end of `first`.
  void Returns(const std::vector<Operation>& first, const std::vector<Operation>& second) {
    const Checker::Backup fork = checker.Save();
    Does(first);
    const Checker::Backup end = checker.Save();
    checker.Restore(fork, model::AfterLoss);
    Does(second);
    checker.Restore(end, model::AfterReturn(fork, end));
  }
  bool Creates(const std::string& name) {
    return Accepts(model::Create(name, 1), model::ResourceText(1, 1, 1));
  }
  bool PatchesTo(const std::string& name, std::int64_t generation) {
    return Accepts(model::Patch(name, 1, {}, 9), model::ResourceText(1, generation, 9));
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
  Does({model::Spend("spender-0", 1), model::Kill("toggle-0", 7)});
  Loses({model::Spend("spender-0", 2), model::Unkill("toggle-0"), model::Launch("device-0"),
         model::Enroll("device-0"), model::Kill("toggle-1", 8), model::Unkill("toggle-1")});
  EXPECT_FALSE(Accepts(model::ReadSpent("spender-0"), "3"));
  EXPECT_TRUE(Accepts(model::ReadSpent("spender-0"), "1"));
  EXPECT_FALSE(Accepts(model::ReadKill("toggle-0"), model::kAbsent));
  EXPECT_FALSE(Accepts(model::ReadKill("toggle-1"), "8"));
  EXPECT_FALSE(Accepts(model::UseDevice("device-0")));
}

TEST_F(SoakCheckerTest, DenialsOutliveARestore) {
  Does({model::Launch("device-0"), model::Enroll("device-0"), model::Launch("device-1"),
        model::Launch("device-2"), model::Enroll("device-2"), model::LogIn("user-0", 1)});
  Loses({model::Kill("toggle-0", 7), model::RevokeDevice("device-0"), model::Enroll("device-1"),
         model::RevokeSessions("user-0")});
  EXPECT_FALSE(Accepts(model::ReadKill("toggle-0"), model::kAbsent));
  EXPECT_FALSE(Accepts(model::UseDevice("device-0")));
  EXPECT_FALSE(Accepts(model::Enroll("device-1")));
  EXPECT_FALSE(Accepts(model::UseSession("user-0", 1)));
  EXPECT_TRUE(Accepts(model::UseDevice("device-2")));
}

TEST_F(SoakCheckerTest, OnlyALostRevocationEndsTheSessionsOfLostLogins) {
  Does({model::LogIn("user-0", 1), model::LogIn("user-1", 2)});
  Loses({model::LogIn("user-0", 3), model::RevokeSessions("user-1"), model::LogIn("user-1", 4)});
  EXPECT_FALSE(Accepts(model::UseSession("user-0", 3), model::kRefused));
  EXPECT_FALSE(Accepts(model::UseSession("user-1", 4)));
}

TEST_F(SoakCheckerTest, OnlyANewKillComesBeforeALostOne) {
  Loses({model::Kill("toggle-0", 7), model::Kill("toggle-1", 8), model::Kill("toggle-2", 9)});
  EXPECT_TRUE(Accepts(model::Kill("toggle-0", 10)));
  EXPECT_FALSE(Accepts(model::ReadKill("toggle-0"), "7"));
  EXPECT_FALSE(Accepts(model::Unkill("toggle-1"), model::kUnchanged));
  EXPECT_TRUE(Accepts(model::ReadKill("toggle-2"), "9"));
  EXPECT_FALSE(Accepts(model::Kill("toggle-2", 11)));
}

TEST_F(SoakCheckerTest, OpenWritesAreBounded) {
  for (int i = 0; i < Checker::kMaxOpenWrites; ++i) {
    Fails(model::Spend("a", 1 << i), Outcome::kUnknown);
  }
  EXPECT_FALSE(checker.Begin(model::Spend("a", 100)).has_value());
  EXPECT_TRUE(Accepts(model::ReadSpent("a"), "10"));
}

TEST_F(SoakCheckerTest, APatchGoesAboveTheLostGeneration) {
  ASSERT_TRUE(Creates("channel-0") && Creates("channel-1") && Creates("channel-2"));
  const Checker::Backup backup = checker.Save();
  ASSERT_TRUE(PatchesTo("channel-0", 2) && PatchesTo("channel-0", 3) && PatchesTo("channel-1", 2));
  checker.Restore(backup, model::AfterLoss);
  EXPECT_TRUE(Accepts(model::ReadResource("channel-0"), model::ResourceText(1, 1, 1)));
  EXPECT_TRUE(PatchesTo("channel-0", 4) && PatchesTo("channel-0", 5));
  EXPECT_FALSE(PatchesTo("channel-1", 2));
  EXPECT_FALSE(PatchesTo("channel-2", 3));
}

TEST_F(SoakCheckerTest, APatchMaySkipOnlyTheGenerationsOfUnknownWrites) {
  ASSERT_TRUE(Creates("channel-0"));
  checker.Restore({}, model::BeforeUnknownLoss);
  EXPECT_TRUE(PatchesTo("channel-0", 2) && PatchesTo("channel-0", 6));
  EXPECT_FALSE(PatchesTo("channel-0", 8));
}

TEST_F(SoakCheckerTest, AnUnkillBeatsOnlyTheKillThatItsHistoryHad) {
  Does({model::Kill("toggle-0", 7)});
  Returns({model::Unkill("toggle-0"), model::Kill("toggle-1", 8), model::Unkill("toggle-1")},
          {model::Kill("toggle-1", 9)});
  EXPECT_FALSE(Accepts(model::ReadKill("toggle-0"), "7"));
  EXPECT_FALSE(Accepts(model::ReadKill("toggle-1"), model::kAbsent));
  EXPECT_TRUE(Accepts(model::ReadKill("toggle-1"), "9"));
}

TEST_F(SoakCheckerTest, AReturnKeepsTheDenialsOfBothHistoriesAndAddsNone) {
  Does({model::Launch("device-0"), model::Enroll("device-0"), model::Launch("device-1"),
        model::Enroll("device-1"), model::LogIn("user-0", 1), model::LogIn("user-1", 2)});
  Returns({model::RevokeDevice("device-0"), model::Launch("device-2"), model::Enroll("device-2")},
          {model::RevokeDevice("device-1"), model::RevokeSessions("user-0")});
  EXPECT_FALSE(Accepts(model::UseDevice("device-0")));
  EXPECT_FALSE(Accepts(model::UseDevice("device-1")));
  EXPECT_FALSE(Accepts(model::UseSession("user-0", 1)));
  EXPECT_FALSE(Accepts(model::UseDevice("device-2"), model::kRefused));
  EXPECT_FALSE(Accepts(model::UseSession("user-1", 2), model::kRefused));
}

TEST_F(SoakCheckerTest, ALostKillReplacesAnOlderOne) {
  Does({model::Kill("toggle-0", 7)});
  Loses({model::Unkill("toggle-0"), model::Kill("toggle-0", 8)});
  EXPECT_FALSE(Accepts(model::ReadKill("toggle-0"), "7"));
  EXPECT_TRUE(Accepts(model::ReadKill("toggle-0"), "8"));
}

}  // namespace
}  // namespace soak
