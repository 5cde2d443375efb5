#include "engine/runtime/own_store.h"
#include "engine/store/internals.h"
#include "engine/store/own_streams.h"
#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {
namespace {

class LibraryLineageTest : public LibraryTest {
 protected:
  // Returns the transactions that began a branch.
  std::vector<std::uint64_t> Branches() const {
    EXPECT_OK(store->Id());
    const ViewPtr view = RuntimeOf(*store).main().Last();
    std::vector<std::uint64_t> starts;
    std::ranges::transform(Lineage::In(*view, kOwnLineageStream).branches,
                           std::back_inserter(starts),
                           [](const Branch& branch) { return Raw(branch.tx); });
    return starts;
  }

  void ExpectRefusal(const std::string& why) const {
    const auto is_refused = [&] {
      return testing::Value(store->Health().ready,
                            StatusIs(StatusCode::kUnavailable, HasSubstr(why)));
    };
    ASSERT_TRUE(support::WaitFor(is_refused, Deadline::After(std::chrono::seconds(15))));
    const Duration timeout = std::chrono::milliseconds(100);
    EXPECT_FALSE(store->Read(kAccounts, "a", Freshness::kLatest, timeout).ok());
    EXPECT_FALSE(store->Write(Deposit, {.timeout = timeout}).ok());
  }
};

TEST_F(LibraryLineageTest, BeginsABranchWithTheFirstWriteOfEachProcess) {
  EXPECT_EQ(store->Id().value(), "");
  Book("a", {1, 2});
  const std::string id = store->Id().value();
  ASSERT_OK(Commit(*OpenPeer(), {kAccounts.Append("a", "3")}));
  Book("a", {4});
  EXPECT_THAT(Branches(), ElementsAre(1, 3));
  EXPECT_EQ(id.size(), 36U);
  EXPECT_EQ(store->Id().value(), id);
}

TEST_F(LibraryLineageTest, BeginsABranchOnANewIncarnationThatLostNothing) {
  Book("a", {1, 2});
  RestoreTo(2);
  Book("a", {3, 4});
  EXPECT_THAT(Branches(), ElementsAre(1, 3));
}

TEST_F(LibraryLineageTest, BeginsABranchAfterALossWithinOneIncarnation) {
  Book("a", {1, 2});
  Sql("delete from halo_journal where tx = 2");
  Book("a", {3});
  EXPECT_THAT(Branches(), ElementsAre(1, 2));
}

TEST_F(LibraryLineageTest, OpensOnlyTheExpectedStore) {
  support::ExpectErrorLogs();
  Book("a", {1});
  const std::string id = store->Id().value();
  EXPECT_OK(Store::Open(url, {kAccounts}, {.expect_store = id}));
  EXPECT_THAT(Store::Open(":memory:", {kAccounts}, {.expect_store = id}).status(),
              StatusIs(StatusCode::kFailedPrecondition, HasSubstr("no id")));
}

TEST_F(LibraryLineageTest, RefusesAnEmptiedAndThenAnotherStoreUntilItsOwnIsBack) {
  ASSERT_OK(Commit(*store, {kAccounts.Append("a", "100")}, {.audit = {{"ada", "deposit"}}}));
  const std::string id = store->Id().value();
  Sql("create table backup as select * from halo_journal");
  RestoreTo(0);
  ExpectRefusal("the store has no id, but this process belongs to store " + id);

  const auto fresh = OpenPeer();
  ASSERT_OK(Commit(*fresh, {kAccounts.Append("a", "5")}, {.audit = {{"bob", "deposit"}}}));
  ExpectRefusal("the store has the id " + fresh->Id().value());
  EXPECT_EQ(fresh->Read(kAccounts, "a").value(), 5);
  EXPECT_FALSE(RuntimeOf(*store).audit().Last()->refusal.ok());

  RestoreTo(0);
  Sql("insert into halo_journal select * from backup");
  Book("a", {1});
  EXPECT_EQ(store->Read(kAccounts, "a").value(), 101);
  EXPECT_EQ(store->Subscribe(Store::AuditLog()).Next().value().size(), 1U);
}

// The checkpoint of a subscriber at the start also fits the records of another store.
TEST_F(LibraryLineageTest, ASubscriberAtTheStartGetsNoRecordOfAnotherStore) {
  ASSERT_OK(Commit(*store, Changes(1500, kAccounts.Append("a", "2"))));
  store.reset();
  Sql("create table other (like halo_journal including all);"
      "insert into other select * from halo_journal");
  RestoreTo(0);
  store = OpenPeer(std::chrono::seconds(3));
  ASSERT_OK(Commit(*store, Changes(5000, kAccounts.Append("a", "1"))));
  Sql("drop table halo_journal cascade; alter table other rename to halo_journal");
  EXPECT_FALSE(store->Subscribe(kAccounts).Next().ok());
}

TEST_F(LibraryLineageTest, RefusesAStoreThatIsDetachedUnderIt) {
  support::ExpectErrorLogs();
  Book("a", {1});
  const ViewPtr view = RuntimeOf(*store).main().Last();
  Branch detached = Lineage::In(*view, kOwnLineageStream).newest();
  detached.store_id = "01234567-89ab-7def-8123-456789abcdef";
  detached.is_detached = true;
  support::AppendOne(engine->journal(), kOwnLineageStream, "", FormatBranch(detached));
  ExpectRefusal("the store has the id " + detached.store_id);
}

TEST_F(LibraryLineageTest, TakesTheFirstIdOfAStoreThatWasEmpty) {
  RestoreTo(0);
  ASSERT_OK(Commit(*OpenPeer(), {kAccounts.Append("a", "3")}));
  Book("a", {4});
  EXPECT_EQ(store->Read(kAccounts, "a").value(), 7);
}

TEST_F(LibraryLineageTest, StopsLeadingInAnotherStore) {
  Book("a", {1});
  const auto peer = OpenPeer();
  const auto job = peer->RunAsLeader("job", [](Term& term) {
    term.WaitUntilEnded(Deadline::Infinite());
    return absl::OkStatus();
  });
  ASSERT_TRUE(support::WaitFor([&] { return (*job)->is_leading(); }, support::Soon()));
  RestoreTo(0);
  EXPECT_TRUE(support::WaitFor([&] { return !(*job)->is_leading(); }, support::Soon()));
}

}  // namespace
}  // namespace engine::inline libhalo
