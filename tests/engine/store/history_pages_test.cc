// Pages of one key's records.

#include <numeric>

#include "engine/testing.h"
#include "tests/engine/store/fixture.h"
#include "tests/support/seeded_random.h"

namespace engine::inline libhalo {
namespace {

TEST(HistoryPagesTest, AnyPagesAddUpToTheRecordsOfTheirTimes) {
  constexpr int kSeconds = 25;
  constexpr int kEventsOfSecond = 100;
  support::SeededRandom random;
  test::Fixture fixture({kAccounts});
  const Timestamp start = fixture.now();
  for (int second = 0; second < kSeconds; ++second) {
    Changes changes = {kAccounts.Append("other", "0")};
    for (int i = 0; i < kEventsOfSecond; ++i) {
      changes.push_back(kAccounts.Append("a", std::to_string(second * kEventsOfSecond + i)));
    }
    fixture.Given(changes);
    ASSERT_OK(fixture.Advance(std::chrono::seconds(1)));
  }
  for (int round = 0; round < 24; ++round) {
    const int since = round < 4 ? 0 : static_cast<int>(random.Below(kSeconds));
    const int until = round < 4 ? kSeconds : static_cast<int>(random.Below(kSeconds + 1));
    HistoryOptions page = {.limit = round < 2 ? SIZE_MAX : 90 + random.Below(1200),
                           .descending = round % 2 == 0,
                           .since = start + std::chrono::seconds(since),
                           .until = start + std::chrono::seconds(until)};
    std::vector<int> found;
    for (bool is_full = true; is_full;) {
      ASSERT_OK_AND_ASSIGN(const std::vector<Record> records,
                           fixture.store().History(kAccounts, "a", page));
      ASSERT_LE(records.size(), page.limit);
      std::ranges::transform(records, std::back_inserter(found), NumberIn);
      is_full = records.size() == page.limit;
      page.after = is_full ? Checkpoint::After(records.back()) : Checkpoint();
    }
    const int count = std::max(0, until - since) * kEventsOfSecond;
    std::vector<int> expected(count);
    std::iota(expected.begin(), expected.end(), since * kEventsOfSecond);
    std::ranges::reverse(expected.begin(), page.descending ? expected.end() : expected.begin());
    ASSERT_EQ(found, expected) << since << " " << until << " " << page.limit;
  }
}

TEST_F(LibraryTest, APageFollowsOnlyARecordOfItsKeyInThisHistory) {
  Book("other", {7});
  Book("a", {1, 2, 3});
  const auto after = [&](const char* key) {
    return Checkpoint::After(store->History(kAccounts, key).value().back());
  };
  const Checkpoint third = after("a");
  EXPECT_THAT(
      NumbersIn(store->History(kAccounts, "a", {.limit = 1, .descending = true, .after = third})),
      ElementsAre(2));
  EXPECT_TRUE(IsHistoryChanged(store->History(kAccounts, "a", {.after = after("other")}).status()));
  RestoreTo(3);
  Book("a", {4});
  for (const bool descending : {false, true}) {
    EXPECT_TRUE(IsHistoryChanged(
        store->History(kAccounts, "a", {.descending = descending, .after = third}).status()));
  }
}

TEST_F(LibraryTest, APageReportsAMissingEvent) {
  Book("a", {1, 2, 3, 4});
  Sql("delete from halo_journal where stream_id = 1 and position = 2");
  for (const bool descending : {false, true}) {
    EXPECT_THAT(store->History(kAccounts, "a",
                               {.descending = descending, .timeout = std::chrono::seconds(3)}),
                StatusIs(StatusCode::kDataLoss));
  }
}

}  // namespace
}  // namespace engine::inline libhalo
