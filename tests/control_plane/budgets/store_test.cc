// Budgets when the store fails, ages or lacks its tables.

#include "tests/control_plane/budgets/fixture.h"

namespace plane {
namespace {

class BudgetDatabaseTest : public BudgetPlane {};
ON_STORES(BudgetDatabaseTest, "Pooler");

TEST_P(BudgetTest, GV12ABatchThatTheStoreMissedCountsOnceLater) {
  Start();
  const bool on_files = GetParam() == "Files";
  // SQLite then fails after it has written the batch's id.
  on_files ? void(Sql("alter table halo_budget_buckets rename to away")) : TakeStoreAway();
  for (const Answer& answer : {Check(a()), Use(a(), "one"), a().Get("/api/v1/budgets")}) {
    EXPECT_EQ(answer.Said(), "503 budget store unavailable");
  }
  on_files ? void(Sql("alter table away rename to halo_budget_buckets")) : BringStoreBack();
  EXPECT_TRUE(Eventually([&] { return Use(a(), "one").At("/duplicate") == "false"; }));
  EXPECT_EQ(Use(a(), "one").At("/duplicate"), "true");
  EXPECT_EQ(Spent(Check(a())), "user:al=6 org=6");
}

TEST_P(BudgetTest, ABatchIdIsForgottenAndPrunedAfterAnHour) {
  const auto age = [this](const std::string& minutes) {
    Sql("update halo_budget_batches set expires_at = expires_at - " + minutes +
        (GetParam() == "Files" ? " * 60000000" : " * interval '1 minute'"));
  };
  Start();
  Use(a(), "one");
  Use(a(), "two");
  age("58");
  EXPECT_EQ(Use(a(), "one").At("/duplicate"), "true");
  age("2");
  EXPECT_EQ(Use(a(), "one").At("/duplicate"), "false");
  Start();
  EXPECT_TRUE(Eventually([&] { return Sql("select count(*) from halo_budget_batches") == "1"; }));
  EXPECT_EQ(Spent(Check(a())), "user:al=18 org=18");
}

TEST_P(BudgetDatabaseTest, AReplicasClockDoesNotMatter) {
  Start(ClockOffBy("-100d"));
  Use(a(), "one");
  Start(ClockOffBy("+100d"));
  EXPECT_EQ(Use(a(), "one").At("/duplicate"), "true");
  EXPECT_EQ(Spent(Check(a())), "user:al=6 org=6");
}

}  // namespace
}  // namespace plane
