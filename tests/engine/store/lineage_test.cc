#include "engine/store/own_streams.h"
#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {
namespace {

class LibraryLineageTest : public LibraryTest {
 protected:
  // Returns the transactions that began a branch.
  std::vector<std::uint64_t> Branches() const {
    EXPECT_OK(store->Id());
    const ViewPtr view = store->runtime().main().Last();
    std::vector<std::uint64_t> starts;
    std::ranges::transform(Lineage::In(*view, kOwnLineageStream).branches,
                           std::back_inserter(starts),
                           [](const Branch& branch) { return Raw(branch.tx); });
    return starts;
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
  Book("a", {1});
  const std::string id = store->Id().value();
  EXPECT_OK(Store::Open(url, {kAccounts}, {.expect_store = id}));
  EXPECT_THAT(Store::Open(":memory:", {kAccounts}, {.expect_store = id}).status(),
              StatusIs(StatusCode::kFailedPrecondition, HasSubstr("no id")));
}

TEST_F(LibraryLineageTest, StopsLeadingInAnotherStore) {
  Book("a", {1});
  const StoreOptions pinned{.lease_ttl = options.lease_ttl, .expect_store = store->Id().value()};
  const auto peer = Store::Open(url, {kAccounts}, pinned).value();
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
