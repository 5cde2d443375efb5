#include "engine/base/fair_queue.h"

#include <gtest/gtest.h>

namespace engine::inline libhalo {
namespace {

struct NumberedItem {
  std::string tenant;
  int number = 0;
};

std::string Drain(FairQueue<NumberedItem>& queue) {
  std::string order;
  while (const std::optional<NumberedItem> item = queue.Pop()) {
    order += item->tenant + std::to_string(item->number) + " ";
  }
  return order;
}

class FairQueueTest : public testing::Test {
 protected:
  FairQueueTest() {
    for (const NumberedItem& item :
         {NumberedItem{"a", 1}, {"a", 2}, {"a", 3}, {"b", 1}, {"b", 2}, {"c", 1}}) {
      queue.PushBack(item);
    }
  }

  FairQueue<NumberedItem> queue;
};

TEST_F(FairQueueTest, TenantsTakeTurnsAndKeepTheirOwnOrder) {
  EXPECT_EQ(queue.CountOf("b"), 2U);
  EXPECT_EQ(Drain(queue), "a1 b1 c1 a2 b2 a3 ");
  EXPECT_TRUE(queue.empty());
}

TEST_F(FairQueueTest, ItemsThatComeBackAreNextAgain) {
  std::vector<NumberedItem> taken;
  while (std::optional<NumberedItem> item = queue.Pop()) {
    taken.push_back(*item);
  }
  for (; taken.size() > 1; taken.pop_back()) {
    queue.PushFront(taken.back());
  }
  EXPECT_EQ(Drain(queue), "b1 c1 a2 b2 a3 ");
}

TEST_F(FairQueueTest, ATenantThatMayNotGoKeepsItsTurn) {
  const auto item = queue.Pop([](const std::string& tenant) { return tenant != "a"; });
  EXPECT_EQ(item.value_or(NumberedItem()).tenant, "b");
  EXPECT_EQ(Drain(queue), "a1 c1 b2 a2 a3 ");
}

TEST_F(FairQueueTest, TakeIfLeavesTheOthersInOrder) {
  EXPECT_EQ(queue.TakeIf([](const NumberedItem& item) { return item.number == 1; }).size(), 3U);
  EXPECT_EQ(queue.size(), 3U);
  EXPECT_EQ(Drain(queue), "a2 b2 a3 ");
}

TEST(HasPlaceTest, ALoneTenantGetsExactlyTheLimit) {
  for (const std::size_t limit : {1, 2, 5, 1000}) {
    EXPECT_TRUE(HasPlace(limit, limit - 1, limit - 1));
    EXPECT_FALSE(HasPlace(limit, limit, limit));
  }
}

TEST(HasPlaceTest, NoTenantGetsTheLastPlacesOfTheReserve) {
  std::size_t used = 1000;
  std::vector<std::size_t> shares;
  while (HasPlace(1000, used, 0)) {
    std::size_t& own = shares.emplace_back(0);
    for (; HasPlace(1000, used, own); ++own) {
      ++used;
    }
  }
  EXPECT_EQ(shares, (std::vector<std::size_t>{125, 63, 31, 16, 8, 4, 2, 1}));
  EXPECT_EQ(used, 1250U);
}

}  // namespace
}  // namespace engine::inline libhalo
