// Writes that share a commit still have an order, which subscribers and past states must keep.

#include "engine/past.h"
#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {
namespace {

class WriteOrderTest : public LibraryTest {
 protected:
  // Commits the writes in one batch, and returns their numbers.
  std::vector<Tx> CommitTogether(const std::vector<Store::Decide>& writes) const {
    std::vector<Tx> numbers(writes.size());
    std::atomic<std::size_t> ended = 0;
    engine->holds_writes = true;
    for (std::size_t i = 0; i < writes.size(); ++i) {
      store->WriteAsync(writes[i], {}, [&, i](const absl::StatusOr<WriteResult>& written) {
        numbers[i] = written.value().tx;
        ++ended;
      });
    }
    engine->holds_writes = false;
    EXPECT_TRUE(support::WaitFor([&] { return ended == writes.size(); }, support::Soon()));
    return numbers;
  }

  // An order is a key of kAccounts, and a payment a note. Cancelling has the lower stream number.
  static Decision Pay(const Reader& state) {
    return state.Find(kAccounts, "order") == nullptr ? Changes{kNotes.Append("1")} : Changes();
  }
  static Decision Cancel(const Reader& /*state*/) {
    return Changes{kAccounts.Append("order", "2")};
  }
  std::vector<int> Delivered() const {
    return NumbersIn(store->Subscribe({kAccounts, kNotes}, MergedCheckpoint()).Next());
  }
};

TEST_F(WriteOrderTest, ASubscriberGetsNoPaymentAfterItsOrdersCancellation) {
  CommitTogether({Pay, Pay, Cancel});
  EXPECT_THAT(Delivered(), ElementsAre(1, 1, 2));
}

TEST_F(WriteOrderTest, AJobsReactionsKeepTheirOrderToo) {
  ASSERT_OK(Commit(*store, {kNotes.Append("3"), kNotes.Append("4")}));
  const auto react = [](const Reader& state, const Record& event) {
    return NumberIn(event) == 3 ? Pay(state) : NumberIn(event) == 4 ? Cancel(state) : Decision();
  };
  const auto job = store->SubscribeAsLeader("orders", kNotes, react).value();
  ASSERT_TRUE(support::WaitFor([&] { return Delivered().size() == 4; }, support::Soon()));
  EXPECT_THAT(Delivered(), ElementsAre(3, 4, 1, 2));
}

TEST_F(WriteOrderTest, ThePastAtAWriteHasNoLaterWrite) {
  ASSERT_OK(Commit(*store, {kLimits.Put("price", "10")}));
  const auto invoice = [](const Reader& state) {
    return Changes{kNotes.Append(std::to_string(state.Get(kLimits, "price")))};
  };
  const auto raise = [](const Reader&) { return Changes{kLimits.Put("price", "11")}; };
  const std::vector<Tx> numbers = CommitTogether({invoice, raise});
  EXPECT_EQ(store->ReadAsOf(kLimits, "price", numbers[0]).value(), 10);
  EXPECT_EQ(PastStore::Open(*store, numbers[0]).value().Read(kLimits, "price").value(), 10);
  EXPECT_EQ(store->ReadAsOf(kLimits, "price", numbers[1]).value(), 11);
}

TEST_F(WriteOrderTest, APurgeThatSharesACommitWithAWriteBringsItIntoNoEarlierPast) {
  ASSERT_OK(Commit(*store, {kLimits.Put("old", "1")}));
  const Tx before = store->Write(Deposit).value().tx;
  const int begun = engine->begins;
  engine->holds_writes = true;
  Thread purge("purge", [&] { EXPECT_OK(store->Purge(kLimits)); });
  ASSERT_TRUE(support::WaitFor([&] { return engine->begins > begun; }, support::Soon()));
  CommitTogether({[](const Reader&) {
    return Changes{kLimits.Put("new", "1"), kAccounts.Append("new", "1")};
  }});
  purge.Join();
  EXPECT_EQ(PastStore::Open(*store, before).value().Read(kLimits, "new").value(), 0);
  EXPECT_EQ(store->ReadAsOf(kLimits, "new", before).value(), 0);
}

TEST_F(WriteOrderTest, AWriteWithoutChangesHasTheNumberOfTheStateThatItSaw) {
  Book("a", {-5});
  const WriteResult nothing = store->Write([](const Reader&) { return Changes(); }).value();
  EXPECT_FALSE(nothing.has_changes);
  EXPECT_TRUE(store->Write(Deposit).value().has_changes);
  EXPECT_EQ(store->ReadAsOf(kAccounts, "a", nothing.tx).value(), -5);
}

}  // namespace
}  // namespace engine::inline libhalo
