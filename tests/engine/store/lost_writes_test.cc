// Health names the writes that a restore has removed.

#include "engine/store/lost_writes.h"

#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {
namespace {

class LostWritesTest : public LibraryTest {
 protected:
  Tx Write(const Change& change) {
    return store->Write([&](const Reader&) { return Changes{change}; }).value().tx;
  }
  bool WaitForBalance(int balance) {
    return support::WaitFor([&] { return store->Read(kAccounts, "a").value() == balance; },
                            support::Soon());
  }
};

TEST_F(LostWritesTest, HealthNamesTheWritesThatEachRestoreHasRemoved) {
  const Tx first = Write(kAccounts.Append("a", "1"));
  const Tx kept = Write(kLimits.Put("a", "1"));
  Write(kAccounts.Append("a", "2"));
  const Tx last = Write(kNotes.Append("3"));
  const Timestamp last_at = store->Subscribe(kNotes).Next().value().back().at;
  EXPECT_THAT(store->Health().lost_writes, testing::IsEmpty());

  RestoreTo(static_cast<int>(Raw(kept)));
  ASSERT_TRUE(WaitForBalance(1));
  // These get the numbers of the lost writes.
  Book("a", {10, 20, 30});
  std::vector<LostWrites> losses = store->Health().lost_writes;
  ASSERT_EQ(losses.size(), 1U);
  EXPECT_EQ(losses[0].after, kept);
  EXPECT_EQ(losses[0].last, last);
  EXPECT_EQ(losses[0].last_at, last_at);
  EXPECT_THAT(losses[0].streams, ElementsAre("accounts", "notes"));
  EXPECT_OK(store->Health().ready);

  RestoreTo(static_cast<int>(Raw(first)));
  ASSERT_TRUE(WaitForBalance(1));
  losses = store->Health().lost_writes;
  ASSERT_EQ(losses.size(), 2U);
  EXPECT_EQ(losses[1].after, first);
  EXPECT_THAT(losses[1].streams, ElementsAre("accounts", "limits"));
}

TEST_F(LostWritesTest, WritesThatANewerBackupBringsBackAreNotListed) {
  const Tx kept = Write(kAccounts.Append("a", "1"));
  Write(kAccounts.Append("a", "2"));
  Sql("create table backup as table halo_journal");
  RestoreTo(static_cast<int>(Raw(kept)));
  ASSERT_TRUE(WaitForBalance(1));
  ASSERT_EQ(store->Health().lost_writes.size(), 1U);

  Sql("lock halo_journal; create table newer (like halo_journal including all);"
      "insert into newer table backup; drop table halo_journal cascade;"
      "alter table newer rename to halo_journal");
  ASSERT_TRUE(WaitForBalance(3));
  EXPECT_THAT(store->Health().lost_writes, testing::IsEmpty());
}

}  // namespace
}  // namespace engine::inline libhalo
