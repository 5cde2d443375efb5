// The numbers that the callers of placed writes get are those that the database has chosen.

#include <future>

#include "engine/past.h"
#include "tests/engine/store/placing_pair.h"

namespace engine::inline libhalo {
namespace {

class PlacedNumberTest : public PlacingPairTest {
 protected:
  void SetUp() override { OpenBoth(usual_streams); }

  static WriteOptions KeyedBy(int number) {
    return {.retry_key = std::to_string(number), .request = "r"};
  }

  // Queues the writes while the committer is busy, and overtakes their batch. Write `i` appends two
  // events to the key `i`.
  std::vector<Tx> WriteOneBatch(int writes) const {
    LetBothPlace();
    std::promise<void> queued;
    const std::shared_future<void> gate = queued.get_future();
    Answers answers;
    const auto wait = [gate](const Reader&) {
      gate.wait();
      return Changes();
    };
    store->WriteAsync(wait, {}, answers.NewCallback());
    std::vector<Tx> numbers(writes);
    for (int i = 0; i < writes; ++i) {
      store->WriteAsync(
          [i](const Reader&) { return Changes(2, kSums.Append(std::to_string(i), "1")); },
          KeyedBy(i),
          [&numbers, i, done = answers.NewCallback()](const auto& result) {
            numbers[i] = result.value_or(WriteResult()).tx;
            done(result);
          });
    }
    // This overtakes the second batch too, because the first one's reply ends with its own rows.
    EXPECT_OK(Commit(*other, {kSums.Append("theirs", "1")}));
    queued.set_value();
    EXPECT_TRUE(answers.WaitForAll());
    return numbers;
  }
};

TEST_F(PlacedNumberTest, EachWriteOfABatchHasItsOwnNumberInTheJournalAndInItsRetry) {
  constexpr int kWrites = 6;
  const std::vector<Tx> numbers = WriteOneBatch(kWrites);
  for (int i = 0; i < kWrites; ++i) {
    const std::string key = std::to_string(i);
    const std::vector<Record> history = other->History(kSums, key).value();
    ASSERT_EQ(history.size(), 2U);
    for (const Record& record : history) {
      EXPECT_EQ(record.tx, numbers[i]);
      EXPECT_NE(record.flags & kPlaced, 0);
    }
    const PastStore past = PastStore::Open(*other, numbers[i]).value();
    EXPECT_EQ(past.Read(kSums, key).value(), 2);
    EXPECT_EQ(past.Read(kSums, std::to_string(i + 1)).value(), 0);
    const WriteResult retry = other->Write(AfterReading([](const Reader&) {}), KeyedBy(i)).value();
    EXPECT_TRUE(retry.is_repeated);
    EXPECT_EQ(retry.tx, numbers[i]);
  }
}

TEST_F(PlacedNumberTest, ARetryOnAnOlderViewGetsTheStoredResultAndWritesNothing) {
  const auto book = [](int amount) {
    return [amount](const Reader&) {
      return Outcome<int>{{kSums.Append(std::to_string(amount), "1")}, amount};
    };
  };
  LetBothPlace();
  ASSERT_OK(Commit(*other, {kSums.Append("theirs", "1")}));
  EXPECT_EQ(store->Execute(book(7), KeyedBy(1)).value(), 7);
  const Record booked = store->History(kSums, "7").value().at(0);
  EXPECT_NE(booked.flags & kPlaced, 0);

  // Only the key tells that this is a retry, because it reads nothing that has changed.
  EXPECT_EQ(other->Execute(book(8), KeyedBy(1)).value(), 7);
  EXPECT_EQ(other->Read(kSums, "7", Freshness::kCached).value(), 1);
  const auto refuse = [](const Reader&) { return absl::FailedPreconditionError("no"); };
  EXPECT_EQ(other->Write(refuse, KeyedBy(1)).value().tx, booked.tx);
  EXPECT_THAT(other->Execute(book(8), {.retry_key = "1", .request = "another"}),
              StatusIs(StatusCode::kAlreadyExists));
  EXPECT_EQ(store->Read(kSums, "8").value(), 0);
}

TEST_F(PlacedNumberTest, AWriteWithoutChangesFollowsEveryWriteThatWasAcknowledgedBeforeIt) {
  const Overtaken write =
      WriteAfter({kSums.Append("theirs", "1")}, [](const Reader&) { return Changes(); });
  EXPECT_EQ(write.runs, 1);
  EXPECT_FALSE(write.result.value().has_changes);
  EXPECT_EQ(write.result.value().tx, NewestTxOf(*other));
}

}  // namespace
}  // namespace engine::inline libhalo
