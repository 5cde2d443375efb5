#include <gmock/gmock.h>

#include "tests/engine/store/placed_fixture.h"

namespace engine::inline libhalo {
namespace {

class PlacedWriteTest : public testing::Test {
 protected:
  const std::string url = support::SharedCluster().CreateDatabase("placed").value();
  const std::unique_ptr<Store> store = OpenPlacing(url, {kSums});
  const std::unique_ptr<Store> other = OpenPlacing(url, {kSums});
};

TEST_F(PlacedWriteTest, AWriteOfAnotherKeyIsNoConflict) {
  Outpace(*store, *other);
  const std::uint64_t misses = MissesOf(*store);
  const auto theirs = other->Write([](const Reader&) { return Changes{kSums.Append("b", "1")}; });
  const auto ours = store->Write(
      [](const Reader&) { return Changes{kSums.Append("a", "2"), kSums.Append("a", "3")}; });
  ASSERT_OK(ours);
  EXPECT_EQ(ours->tx, Next(theirs.value().tx));
  EXPECT_EQ(MissesOf(*store), misses);
  EXPECT_EQ(store->Read(kSums, "b", Freshness::kCached).value(), 1);
  const std::vector<Record> history = OpenPlacing(url, {kSums})->History(kSums, "a").value();
  ASSERT_THAT(NumbersIn(history), ElementsAre(2, 3));
  EXPECT_EQ(history[1].previous, Position{2});
  EXPECT_EQ(history[1].tx, ours->tx);
  EXPECT_EQ(history[1].flags, kEventRecord | kPlaced);
}

}  // namespace
}  // namespace engine::inline libhalo
