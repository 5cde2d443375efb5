#include "engine/past.h"

#include "engine/store/backend.h"
#include "engine/store/internals.h"
#include "engine/store/past.h"
#include "tests/engine/tables/read_models.h"
#include "tests/support/private_directory.h"

namespace engine::inline libhalo {
namespace {

class PastTest : public LibraryTest {
 protected:
  Tx Write(const Changes& changes) const {
    return store->Write([&](const Reader&) { return changes; }).value().tx;
  }
  Timestamp TimeOfLastWrite() const { return RuntimeOf(*store).main().Last()->at; }
};

TEST_F(PastTest, AKeyIsReadAtATransactionOrATime) {
  const Tx first = Write({kAccounts.Append("a", "1"), kLimits.Put("a", "10")});
  const Timestamp then = TimeOfLastWrite();
  const Tx second =
      Write({kAccounts.Append("a", "2"), kLimits.Put("a", "20"), kLimits.Put("b", "5")});
  const Tx removed = Write({kLimits.Remove("a"), kLimits.Remove("b")});
  const Tx again = Write({kAccounts.Append("a", "4"), kLimits.Put("a", "30")});
  const auto states = [&](AsOf point) {
    return std::vector{store->ReadAsOf(kAccounts, "a", point).value(),
                       store->ReadAsOf(kLimits, "a", point).value(),
                       store->ReadAsOf(kLimits, "b", point).value()};
  };
  EXPECT_THAT(states(AsOf::Ago(std::chrono::hours(1))), ElementsAre(0, 0, 0));
  EXPECT_THAT(states(first), ElementsAre(1, 10, 0));
  EXPECT_THAT(states(then), ElementsAre(1, 10, 0));
  EXPECT_THAT(states(second), ElementsAre(3, 20, 5));
  EXPECT_THAT(states(removed), ElementsAre(3, 0, 0));
  EXPECT_THAT(states(again), ElementsAre(7, 30, 0));
}

TEST_F(PastTest, OnlyATableThatWasCompactedPastThePointFails) {
  const Tx first = Write({kAccounts.Append("a", "1"), kLimits.Put("a", "10")});
  Write({kAccounts.Append("a", "2"), kLimits.Put("a", "20")});
  ASSERT_OK(store->Purge(kLimits));
  const Tx purged = Write({kAccounts.Append("a", "4")});
  const auto is_gone = StatusIs(StatusCode::kOutOfRange, HasSubstr("limits was compacted or"));
  EXPECT_THAT(store->ReadAsOf(kLimits, "a", first).status(), is_gone);
  for (const Tx point : {Tx::kBeforeFirst, first}) {
    const PastStore past = PastStore::Open(url, {kAccounts, kLimits}, point).value();
    EXPECT_EQ(past.Read(kAccounts, "a").value(), point == first ? 1 : 0);
    EXPECT_THAT(past.Read(kLimits, "a").status(), is_gone);
  }
  EXPECT_EQ(PastStore::Open(url, {kLimits}, purged)->Read(kLimits, "a").value(), 20);
}

TEST_F(PastTest, AWholeStoreOpensWithNewFunctionsAndIsNotChanged) {
  const auto directory = support::PrivateDirectory::Make().value();
  const EventTable<int> counts(1, "accounts", [](int count, const Record&) { return count + 1; });
  const Index<int> by_parity(counts, "by-parity", ParityOf);
  const StateTable<int> absent(9, "absent", NumberIn);
  for (const std::string& where : {url, directory->path() + "/data"}) {
    store = Store::Open(where, {kAccounts}).value();
    const Tx tx = Write({kAccounts.Append("a", "5"), kAccounts.Append("a", "5")});
    const Timestamp then = TimeOfLastWrite();
    Write({kAccounts.Append("a", "5")});
    const PastStore past = PastStore::Open(where, {absent, counts, by_parity}, then).value();
    EXPECT_EQ(ReadRows(past, by_parity).value(), "even:a=2 ");
    EXPECT_EQ(ReadRows(past, absent).value(), "");
    EXPECT_EQ(past.tx(), tx);
    EXPECT_OK(past.Read([&](const Reader& state) { EXPECT_EQ(state.now(), then); }));
    store.reset();
  }
  EXPECT_EQ(support::SqlValue(url, "select count(*) from halo_streams where stream_id = 9").value(),
            "0");
}

TEST_F(PastTest, AnOpenStoreGivesItsOwnPastUntilItIsStopped) {
  const Tx tx = Write({kAccounts.Append("a", "5"), kLimits.Put("a", "1")});
  Write({kAccounts.Append("a", "5")});
  const PastStore past = PastStore::Open(*store, tx).value();
  store->Stop();
  EXPECT_THAT(PastStore::Open(*store, tx).status(), StatusIs(StatusCode::kCancelled));
  store.reset();
  EXPECT_EQ(past.Read(kAccounts, "a").value(), 5);
}

TEST_F(PastTest, AMissingStoreAnotherProgramsAndADamagedOneAreRefused) {
  const auto directory = support::PrivateDirectory::Make().value();
  const Tx tx = Write({kAccounts.Append("a", "5")});
  for (const std::string& where : {NewDatabase(), directory->path() + "/absent"}) {
    EXPECT_THAT(PastStore::Open(where, {kAccounts}, tx).status(), StatusIs(StatusCode::kNotFound));
  }
  EXPECT_THAT(PastStore::Open(url, {EventLog(1, "other")}, tx).status(),
              StatusIs(StatusCode::kFailedPrecondition));
  Sql("update halo_journal set record = '6' where stream_id = 1");
  EXPECT_THAT(PastStore::Open(url, {kAccounts}, tx).status(), StatusIs(StatusCode::kDataLoss));
}

}  // namespace
}  // namespace engine::inline libhalo
