// The contract of engine/backend/budgets.h, on every backend.

#include "engine/backend/budgets.h"

#include <atomic>

#include <gmock/gmock.h>

#include "engine/backend/budget_check.h"
#include "engine/base/thread.h"
#include "tests/conformance/conformance.h"
#include "tests/support/status_matchers.h"

namespace conformance {
namespace {

using engine::BudgetBucket;
using engine::kMaxSpend;
using engine::Spend;
using Refusing = std::vector<std::size_t>;

constexpr engine::Timestamp kNextCentury{4'200'000'000'000'000};

BudgetBucket Increment(const std::string& key, Spend spent, std::int64_t start = 0) {
  return {"b", key, {start}, kNextCentury, spent};
}

bool Counts(engine::Budgets& budgets, const engine::BudgetBatch& batch) {
  return budgets.Add(batch, Soon()).value();
}

engine::BudgetCounter CounterOf(engine::Budgets& budgets, const std::string& key) {
  return budgets.Read({{"b", key}}, Soon()).value()[0][key];
}

void OnSixThreads(const std::function<void(int)>& work) {
  std::vector<engine::Thread> threads(6);
  for (int i = 0; i < 6; ++i) {
    threads[i] = engine::Thread("gateway", [&work, i] { work(i); });
  }
}

TEST(BudgetBatchTest, TheLockOrderIsTheSameInEveryRelease) {
  const std::vector order = {Increment("user:a", {}, 2), Increment("user:a", {}, 1),
                             Increment("org", {})};
  engine::BudgetBatch batch{"1", {order[2], order[1], order[0], order[2]}};
  ASSERT_OK(engine::PrepareBudgetBatch(batch));
  EXPECT_TRUE(batch.increments == order);
}

TEST_P(BudgetConformance, ABatchCountsOnceAndWholeAndSurvivesARestart) {
  for (const BudgetBucket& bad : {Increment("a", {-1, 0}), Increment("a", {0, -1}),
                                  Increment("", {}), Increment(std::string(513, 'a'), {})}) {
    EXPECT_TRUE(absl::IsInvalidArgument(
        budgets().Add({"1", {Increment("k", {9, 9}), bad}}, Soon()).status()));
  }
  const std::string odd("\xff\0'", 3);
  const std::vector all = {Increment("k", {1, 2}, 5), Increment("k", {3, 4}, 6),
                           Increment(odd, {7, 0}, 6)};
  EXPECT_TRUE(Counts(budgets(), {"1", all}));
  store().Reopen();
  EXPECT_FALSE(Counts(budgets(1), {"1", all}));
  EXPECT_TRUE(budgets().List(Soon()).value() == all);
  auto found = budgets().Read({{"b", "k"}, {"b", "", {6}}, {"c", ""}}, Soon()).value();
  EXPECT_EQ(found[0].size(), 1U);
  EXPECT_EQ(found[0]["k"].buckets.at(0).first.micros, 5);
  EXPECT_EQ(found[0]["k"].Spent(), (Spend{4, 6}));
  EXPECT_EQ(found[1]["k"].Spent(), (Spend{3, 4}));
  EXPECT_EQ(found[1][odd].Spent(), (Spend{7, 0}));
  EXPECT_TRUE(found[2].empty());
}

TEST_P(BudgetConformance, SumsAreExactAndNeverOverflow) {
  const BudgetBucket one = Increment("k", {1, 1});
  const BudgetBucket huge = Increment("k", {kMaxSpend - 3, kMaxSpend - 4});
  Counts(budgets(), {"1", {huge}});
  Counts(budgets(), {"2", {one, one}});
  EXPECT_EQ(CounterOf(budgets(), "k").Spent(), (Spend{kMaxSpend - 1, kMaxSpend - 2}));
  Counts(budgets(), {"3", {huge, huge, Increment("k", {5, 5}, 1)}});
  EXPECT_EQ(CounterOf(budgets(), "k").Spent(), (Spend{kMaxSpend, kMaxSpend}));
  for (const char* id : {"r", "s"}) {
    ASSERT_OK(budgets().Reserve({id, {{"b", "k"}}, huge.spent, kNextCentury}, Soon()));
  }
  EXPECT_EQ(CounterOf(budgets(), "k").reserved, (Spend{kMaxSpend, kMaxSpend}));
}

TEST_P(BudgetConformance, ConcurrentBatchesInOppositeOrdersCountOnce) {
  store().second();
  std::atomic<int> counted = 0;
  OnSixThreads([&](int thread) {
    engine::BudgetBatch batch;
    for (int i = 0; i < 200; ++i) {
      batch.increments.push_back(Increment(std::to_string(thread % 2 == 0 ? i : 199 - i), {1, 2}));
    }
    for (int round = 0; round < 8; ++round) {
      batch.id = std::to_string(round * 3 + thread / 2);
      ASSERT_OK_AND_ASSIGN(const bool is_new, budgets(thread).Add(batch, Soon()));
      counted += is_new ? 1 : 0;
    }
  });
  EXPECT_EQ(counted.load(), 24);
  EXPECT_EQ(CounterOf(budgets(), "77").Spent(), (Spend{24, 48}));
}

TEST_P(BudgetConformance, ConcurrentReservationsStayWithinTheLimit) {
  store().second();
  std::atomic<int> granted = 0;
  OnSixThreads([&](int thread) {
    for (int round = 0; round < 8; ++round) {
      const std::string key = std::to_string(round);
      const std::string id = key + std::to_string(thread);
      std::vector<engine::BudgetRange> counters = {{"b", key, {}, {5, 0}}, {"b", "all"}};
      std::swap(counters[0], counters[thread % 2]);
      ASSERT_OK_AND_ASSIGN(const Refusing refusing,
                           budgets(thread).Reserve({id, counters, {2, 0}, kNextCentury}, Soon()));
      if (refusing.empty() && ++granted % 2 == 0) {
        ASSERT_OK(budgets(thread + 1).Add({id, {Increment(key, {2, 0})}, {id}}, Soon()));
      }
    }
  });
  EXPECT_EQ(granted.load(), 16);
  EXPECT_EQ(CounterOf(budgets(), "all").reservations, 8);
}

TEST_P(BudgetConformance, AReservationNeedsRoomInEveryCounterUntilItIsSettled) {
  const auto reserve = [this](const char* id, Spend amount) {
    const std::vector<engine::BudgetRange> counters = {{"b", "usd", {1}, {10, 0}},
                                                       {"b", "tokens", {}, {0, 10}}};
    return budgets().Reserve({id, counters, amount, kNextCentury, 2}, Soon()).value();
  };
  Counts(budgets(), {"1", {Increment("usd", {99, 0}), Increment("usd", {4, 0}, 1)}});
  EXPECT_EQ(reserve("a", {7, 1}), Refusing{0});
  EXPECT_EQ(reserve("b", {1, kMaxSpend}), Refusing{1});
  EXPECT_EQ(reserve("c", {6, 10}), Refusing{});
  Counts(budgets(), {"1", {}, {"c"}});
  EXPECT_EQ(reserve("d", {}), (Refusing{0, 1})) << "A duplicate batch settles nothing.";
  Counts(budgets(), {"2", {}, {"c", "unknown"}});
  EXPECT_EQ(reserve("e", {1, 1}), Refusing{});
  EXPECT_EQ(reserve("f", {1, 1}), Refusing{});
  EXPECT_EQ(reserve("g", {1, 1}), (Refusing{0, 1})) << "Only two may be open.";
}

TEST_P(BudgetConformance, RemovingAKeyLeavesTheOthers) {
  BudgetBucket elsewhere = Increment("k", {1, 1});
  elsewhere.budget = "c";
  const BudgetBucket other = Increment("kk", {2, 2});
  EXPECT_TRUE(Counts(budgets(), {"1", {Increment("k", {1, 1}), elsewhere, other}}));
  ASSERT_OK(budgets().Reserve({"r", {{"b", "k"}, {"b", "kk"}}, {1, 1}, kNextCentury}, Soon()));
  EXPECT_EQ(budgets().Remove("k", Soon()).value(), 3);
  EXPECT_TRUE(budgets().List(Soon()).value() == std::vector{other});
  EXPECT_EQ(CounterOf(budgets(), "k").reservations, 0);
  EXPECT_EQ(CounterOf(budgets(), "kk").reservations, 1);
}

TEST_P(BudgetConformance, OnlyExpiredRowsArePruned) {
  const engine::Timestamp now = budgets().Now(Soon()).value();
  const auto old = [now](const char* key) { return BudgetBucket{"b", key, {}, now, {1, 0}}; };
  Counts(budgets(), {"1", {Increment("k", {1, 0}), old("x"), old("y"), old("z")}});
  Counts(budgets(), {"2", {old("k")}});
  for (const auto& [id, expiry] : {std::pair("lapsed", now), {"live", kNextCentury}}) {
    EXPECT_EQ(budgets().Reserve({id, {{"b", "k", {}, {5, 0}}}, {3, 0}, expiry}, Soon()).value(),
              Refusing{});
  }
  for (const int removed : {3, 1, 0}) {
    EXPECT_EQ(CounterOf(budgets(), "k").reserved, (Spend{3, 0}));
    EXPECT_EQ(budgets().Prune(2, Soon()).value(), removed);
  }
  EXPECT_TRUE(budgets().List(Soon()).value() == std::vector{Increment("k", {2, 0})});
  EXPECT_FALSE(Counts(budgets(), {"1", {}}));
}

}  // namespace
}  // namespace conformance
