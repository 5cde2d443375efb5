// Tests the shop's decisions on a store in memory. docs/library/testing.md explains it.

#include "shop.h"

#include <engine/matchers.h>

namespace shop {
namespace {

using engine::test::Commits;
using engine::test::IsRefused;

class ShopTest : public testing::Test {
 protected:
  ShopTest() {
    shop.Given(Register("ada", {{}, "Ada", "ada@example.com"}).changes);
    shop.Given({kStock.Append("tea", fb::DeliveredT{{}, 3, 250})});
  }

  absl::StatusOr<engine::Outcome<std::string>> OrderTea(const std::string& id, int count) {
    return shop.When([&](const engine::Reader& state) {
      return Place(state, id, "ada", {{"tea", count}}, shop.now());
    });
  }

  engine::test::Fixture shop{kStreams};
};

TEST_F(ShopTest, SellsNoMoreThanItHas) {
  EXPECT_EQ(OrderTea("first", 2).value().result, "first");
  EXPECT_THAT(OrderTea("second", 2), IsRefused(absl::StatusCode::kFailedPrecondition));
  EXPECT_EQ(shop.store().Read(kStock, "tea")->count, 1);
}

TEST_F(ShopTest, ForgetsACustomerOnlyAfterShipping) {
  ASSERT_TRUE(OrderTea("first", 1).ok());
  const auto forget = [](const engine::Reader& state) { return Forget(state, "ada"); };
  EXPECT_THAT(shop.When(forget), IsRefused(absl::StatusCode::kFailedPrecondition));
  const auto ship = [](const engine::Reader& state) { return Ship(state, "first"); };
  EXPECT_THAT(shop.When(ship), Commits({kOrders.Append("first", fb::ShippedT())}));
  EXPECT_THAT(shop.When(forget), Commits({kCustomers.Remove("ada")}));
}

TEST_F(ShopTest, CountsEachSaleForItsDay) {
  ASSERT_TRUE(OrderTea("first", 1).ok());
  ASSERT_TRUE(shop.Advance(std::chrono::hours(24)).ok());
  ASSERT_TRUE(OrderTea("second", 2).ok());
  EXPECT_EQ(shop.store().Read(kSalesByDay, "2020-01-02/ada")->cents, 500);
}

}  // namespace
}  // namespace shop
