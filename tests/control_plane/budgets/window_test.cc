// The arithmetic of windows and amounts.

#include "api/control/budgets/window.h"

#include <gtest/gtest.h>

namespace plane {
namespace {

engine::Timestamp UtcMinute(const std::string& text) {
  return engine::ParseTimestamp(text + ":00Z").value();
}

TEST(BudgetWindowTest, ABucketCountsFromItsStartUntilItsExpiry) {
  const char* const cases[][4] = {
      {"day", "", "2027-01-03T00:00", "2027-01-04T00:00"},
      {"week", "", "2026-12-28T00:00", "2027-01-04T00:00"},
      {"month", "", "2027-01-01T00:00", "2027-02-01T00:00"},
      {"rolling", "1h", "2027-01-03T23:59", "2027-01-04T01:00"},
      {"rolling", "5h40m", "2027-01-03T23:53", "2027-01-04T05:40"},
      {"rolling", "2160h", "2027-01-03T18:00", "2027-04-05T15:00"},
  };
  for (const auto& [name, period, start, expiry] : cases) {
    SCOPED_TRACE(start);
    const auto window = api::BudgetWindow::Parse(name, period).value();
    EXPECT_EQ(window.BucketOf(UtcMinute("2027-01-03T23:59")), UtcMinute(start));
    EXPECT_EQ(window.ExpiryOf(UtcMinute(start)), UtcMinute(expiry));
    EXPECT_LE(window.From({UtcMinute(expiry).micros - 1}), UtcMinute(start));
    EXPECT_GT(window.From(UtcMinute(expiry)), UtcMinute(start));
  }
}

TEST(BudgetWindowTest, AnExhaustedCounterResetsWhenEnoughBucketsHaveLeft) {
  const auto at = [](const std::string& time) { return UtcMinute("2027-01-01T" + time); };
  const auto window = api::BudgetWindow::Parse("rolling", "1h").value();
  engine::BudgetCounter counter;
  EXPECT_EQ(window.ResetAt(counter, {9, 0}, at("10:30")), at("11:30"));
  counter.buckets = {{at("10:00"), {1, 1}}, {at("10:10"), {4, 1}}, {at("10:20"), {4, 7}}};
  EXPECT_EQ(window.ResetAt(counter, {99, 0}, at("10:30")), at("11:01"));
  EXPECT_EQ(window.ResetAt(counter, {8, 0}, at("10:30")), at("11:11"));
  EXPECT_EQ(window.ResetAt(counter, {8, 7}, at("10:30")), at("11:21"));
}

TEST(BudgetAmountTest, DollarsAreRoundedAsDecimals) {
  const std::pair<double, std::int64_t> cases[] = {{1e-300, 0},
                                                   {4.9e-10, 0},
                                                   {5e-10, 1},
                                                   {0.1 + 0.2, 300'000'000},
                                                   {0.9999999996, 1'000'000'000},
                                                   {7, 7'000'000'000},
                                                   {9223372036.9, engine::kMaxSpend},
                                                   {1e300, engine::kMaxSpend}};
  for (const auto& [usd, nanos] : cases) {
    EXPECT_EQ(engine::NanoDollars(usd), nanos) << usd;
  }
}

}  // namespace
}  // namespace plane
