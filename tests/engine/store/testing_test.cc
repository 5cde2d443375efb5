// The fixture and the matchers with which users test their programs.

#include "engine/matchers.h"
#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {
namespace {

using test::Commits;
using test::IsRefused;
using testing::Not;

TEST(FixtureTest, MatchersTellWhatAWriteHasDone) {
  test::Fixture fixture({kAccounts, kLimits});
  const auto deposited = fixture.When(Deposit);
  EXPECT_THAT(deposited, Commits({kAccounts.Append("a", "1")}));
  EXPECT_THAT(deposited, Not(Commits({kAccounts.Append("a", "2")})));
  EXPECT_THAT(deposited, Not(Commits({kLimits.Put("a", "1")})));
  EXPECT_THAT(deposited, Not(IsRefused(StatusCode::kNotFound)));
  const auto refused = fixture.When([](const Reader&) { return absl::NotFoundError("gone"); });
  EXPECT_THAT(refused, IsRefused(StatusCode::kNotFound));
  EXPECT_THAT(refused, Not(Commits({})));
  EXPECT_THAT(fixture.When([](const Reader&) { return Changes{kAccounts.Append("a", "ten")}; }),
              IsRefused(StatusCode::kInternal));
}

TEST(FixtureTest, AdvanceWaitsForAChainOfJobsAndEndsNoTerm) {
  test::Fixture fixture({kAccounts, kNotes});
  std::vector<int> mails;
  const auto mail = [&mails](const Record& note, Term&) {
    mails.push_back(NumberIn(note));
    return absl::OkStatus();
  };
  const auto note = [](const Reader&, const Record& event) {
    return Changes{kNotes.Append(std::to_string(2 * NumberIn(event)))};
  };
  const auto outbox = fixture.store().RunOutbox("mail", kNotes, mail).value();
  const auto job = fixture.store().SubscribeAsLeader("note", kAccounts, note).value();
  for (int day = 1; day <= 20; ++day) {
    fixture.Given({kAccounts.Append("a", std::to_string(day))});
    ASSERT_OK(fixture.Advance(std::chrono::days(1)));
    ASSERT_EQ(std::ssize(mails), day);
    EXPECT_EQ(mails.back(), 2 * day);
  }
  EXPECT_EQ(fixture.store().Query([](const Reader& state) { return state.now(); }).value(),
            fixture.now());
  EXPECT_THAT(fixture.Advance(std::chrono::days(-1)), StatusIs(StatusCode::kInvalidArgument));
}

TEST(FixtureTest, ADerivedTableSeesItsKeyAndRemovesItsRow) {
  const auto count = [](std::string_view key, int rows,
                        std::string_view payload) -> absl::StatusOr<int> {
    if (key == "open" && payload == "0") {
      return RemoveRow();
    }
    return rows + 1;
  };
  const DerivedTable<int> counts(
      kAccounts, "counts", [](std::string_view) { return std::vector<std::string>{"open", "all"}; },
      count);
  EXPECT_FALSE(counts.definition().needs_place);
  test::Fixture fixture({kAccounts, counts});
  const auto after = [&](const std::vector<std::string>& events) {
    Changes changes;
    for (const std::string& event : events) {
      changes.push_back(kAccounts.Append("a", event));
    }
    fixture.Given(changes);
    return fixture.store()
        .Query([&](const Reader& state) {
          return std::vector{state.Get(counts, "open"), state.Get(counts, "all"),
                             static_cast<int>(state.CountPrefix(counts, ""))};
        })
        .value();
  };
  EXPECT_THAT(after({"1", "1"}), ElementsAre(2, 2, 2));
  EXPECT_THAT(after({"0"}), ElementsAre(0, 3, 1));
  EXPECT_THAT(after({"0", "1"}), ElementsAre(1, 5, 2));
  EXPECT_THAT(after({"0", "1"}), ElementsAre(1, 7, 2));
}

}  // namespace
}  // namespace engine::inline libhalo
