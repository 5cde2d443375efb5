// Gateways report usage while replicas and the database are killed.

#include "tests/nemesis/budget_site.h"
#include "tests/nemesis/replicas.h"
#include "tests/support/poll.h"
#include "tests/support/status_matchers.h"

namespace nemesis {
namespace {

TEST(BudgetFailoverTest, NoBatchIsLostOrDoubled) {
  BudgetSite site({.gateways = 9, .records = 20, .users = 50});
  const auto goes_on = [&site] {
    const std::size_t goal = site.progress().micros.size() + 30;
    return support::WaitFor([&] { return site.progress().micros.size() >= goal; }, Patience());
  };
  ASSERT_OK(site.Start());
  // Replicas are killed until one has died between a commit and its answer.
  for (int kills = 0; site.progress().duplicates == 0; ++kills) {
    ASSERT_LT(kills, 50);
    ASSERT_OK(site.Replace(kills % BudgetSite::kReplicas));
    ASSERT_TRUE(goes_on());
  }
  ASSERT_OK(site.FailOver());
  ASSERT_OK(site.Replace(0));
  ASSERT_TRUE(goes_on());
  site.StopGateways();
  EXPECT_OK(site.Verify());
}

}  // namespace
}  // namespace nemesis
