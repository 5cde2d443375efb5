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

TEST(FixtureTest, WhenTakesAnOutcomeAndOptions) {
  test::Fixture fixture({kAccounts, Store::MetadataLog()});
  const auto deposit = [](const Reader& state) {
    return Outcome<int>{{kAccounts.Append("a", "5")}, state.Get(kAccounts, "a") + 5};
  };
  const WriteOptions once = {.retry_key = "k", .request = "r", .metadata = {{"actor", "ann"}}};
  const auto first = fixture.When(deposit, once);
  EXPECT_THAT(first, Commits({kAccounts.Append("a", "5")}));
  EXPECT_THAT(first, Not(Commits({})));
  EXPECT_EQ(testing::PrintToString(first), R"(commits { accounts["a"] gets "5" } and returns 5)");
  const auto retry = fixture.When(deposit, once);
  EXPECT_THAT(retry, Commits({}));
  EXPECT_EQ(retry.value().result, 5);
  EXPECT_EQ(fixture.When(deposit).value().result, 10);
  EXPECT_EQ(fixture.store().History(kAccounts, "a").value().at(0).metadata.Get("actor"), "ann");
  const auto refuse = [](const Reader&) -> absl::StatusOr<Outcome<std::unique_ptr<int>>> {
    return absl::NotFoundError("gone");
  };
  EXPECT_THAT(fixture.When(refuse), IsRefused(StatusCode::kNotFound));
  EXPECT_THAT(fixture.When(refuse), Not(Commits({})));

  const WriteOptions other = {.retry_key = "other", .request = "r"};
  EXPECT_THAT(fixture.When(Deposit, other), Commits({kAccounts.Append("a", "1")}));
  EXPECT_THAT(fixture.When(Deposit, other), Commits({}));
}

TEST(FixtureTest, ACodecThatLosesAStateFailsTheWrite) {
  const StateCodec<int> one_digit = {
      .save = [](int sum) { return std::to_string(sum % 10); },
      .load = [](std::string_view saved) { return std::stoi(std::string(saved)); }};
  const EventTable<int> sums(1, "sums", AddNumber, one_digit);
  const DerivedTable<int> total(
      sums, "total", [](const Record&) { return "all"; }, AddNumber, one_digit);
  test::Fixture fixture({sums, total});
  fixture.Given({sums.Append("a", "6")});
  EXPECT_THAT(Commit(fixture.store(), {sums.Append("a", "4"), sums.Append("b", "-4")}),
              StatusIs(StatusCode::kInvalidArgument,
                       "a new state of sums: it loads as another state; mend the StateCodec"));
  EXPECT_THAT(Commit(fixture.store(), {sums.Append("b", "4")}),
              StatusIs(StatusCode::kInvalidArgument, HasSubstr("a new state of total")));
}

TEST(FixtureTest, AStateThatCannotBeComparedMustStillLoad) {
  struct Text {
    std::string text;
  };
  const auto load = [](std::string_view saved) -> absl::StatusOr<Text> {
    return saved == "good" ? absl::StatusOr<Text>(Text{"good"}) : absl::DataLossError("bad text");
  };
  const StateTable<Text> texts(
      1, "texts", [](std::string_view payload) { return Text{std::string(payload)}; },
      StateCodec<Text>{.save = [](const Text& state) { return state.text; }, .load = load});
  test::Fixture fixture({texts});
  EXPECT_OK(Commit(fixture.store(), {texts.Put("a", "good")}));
  EXPECT_THAT(Commit(fixture.store(), {texts.Put("a", "bad")}),
              StatusIs(StatusCode::kInvalidArgument, "a new state of texts: bad text"));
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
