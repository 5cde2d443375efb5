// Counters while a budget's window changes, and after an admin's correction.

#include "api/control/budgets/tally.h"
#include "tests/control_plane/budgets/fixture.h"

namespace plane {
namespace {

class BudgetChangeTest : public BudgetPlane {
 protected:
  // The budget `person` has a limit of 10.
  void UseWindow(const std::string& next) {
    Edit("user, window: " + std::exchange(window_, next), "user, window: " + next);
  }
  void StartAt(const std::string& time) {
    auto env = ClockOffBy("@2028-" + time + ":00");
    env.emplace_back("TZ=UTC");
    Start(env);
  }
  std::string SpentByAl() { return Check(b()).At("/budgets/0/spentUSD"); }
  bool MayReserve(const std::string& usd) {
    const Answer answer = Check(b(), R"({"subject":"al","reserve":{"usd":)" + usd + "}}");
    const std::string id = answer.At("/reservation/id");
    Use(a(), id, R"({"reservation":")" + id + "\"}");
    return answer.At("/reservation/granted") == "true";
  }
  Answer Correct(const std::string& amounts, const HttpHeaders& headers = As(kAlice)) {
    return a().Post("/api/v1/budgets/person/correct",
                    R"({"key":"user:AL","reason":"a wrong price",)" + amounts + "}", headers);
  }

 private:
  std::string window_ = "rolling, period: 24h";
};
ON_BOTH_STORES(BudgetChangeTest);

// Only the clock of a file store can be set.
class BudgetCalendarTest : public BudgetChangeTest {};
ON_STORES(BudgetCalendarTest, "Files");

TEST_P(BudgetCalendarTest, AShorterWindowFreesNothingUntilItHasPassed) {
  UseWindow("month");
  StartAt("02-16 12:10");
  Use(a(), "one", R"({"subject":"al","usd":12})");
  for (const char* window : {"day", "week", "rolling, period: 1h", "rolling, period: 3d"}) {
    UseWindow(window);
    ASSERT_TRUE(Eventually(
        [&] { return std::string(window).starts_with(Check(a()).At("/budgets/0/window")); }));
    EXPECT_EQ(Listed("?budget=person"), "user:al=12") << window;
    EXPECT_FALSE(MayReserve("1")) << window;
    EXPECT_GT(Check(a()).At("/budgets/0/resetAt"), "2028-02-16T13:10") << window;
  }
  UseWindow("day");
  StartAt("02-16 23:50");
  EXPECT_EQ(Correct(R"("spentUSD":7)").At("/spentUSD"), "7");
  EXPECT_FALSE(MayReserve("3.1"));
  EXPECT_TRUE(MayReserve("3"));
  StartAt("02-17 00:01");
  EXPECT_EQ(SpentByAl(), "0");
}

TEST_P(BudgetCalendarTest, ALongerWindowKeepsWhatWasCounted) {
  UseWindow("day");
  StartAt("02-16 23:10");
  Use(a(), "one");
  UseWindow("month");
  // The server prunes at its start, and a batch's id shows when it has done so.
  flags["confirm-time"] = "2028-02-17T08:00:00Z";
  StartAt("02-17 08:00");
  ASSERT_TRUE(Eventually([&] {
    return Sql("select count(*) from halo_budget_batches where cast(id as text) = 'one'") == "0";
  }));
  EXPECT_EQ(SpentByAl(), "6");
  StartAt("03-01 00:01");
  EXPECT_EQ(SpentByAl(), "0");
}

TEST_P(BudgetChangeTest, AnAdminCorrectsACounterAndTheAuditSaysSo) {
  StartTwo();
  Use(a(), "one", R"({"subject":"al","usd":600,"tokens":3})");
  EXPECT_EQ(Correct(R"("spentUSD":6)", Session(kCarol, {"operators"})).status, 403);
  EXPECT_THAT(Correct(R"("spentUSD":6)").body, HasSubstr(R"("spentUSD":6,"spentTokens":3,)"));
  EXPECT_THAT(b().Get("/api/v1/audit").body,
              HasSubstr(R"("details":{"key":"user:al","previousTokens":"3","previousUSD":"600",)"
                        R"("reason":"a wrong price","spentTokens":"3","spentUSD":"6"})"));
  Use(b(), "two", R"({"subject":"al","usd":1})");
  EXPECT_EQ(Spent(Check(b())), "user:al=7 org=601");
  EXPECT_TRUE(MayReserve("3"));
  EXPECT_FALSE(MayReserve("3.1"));
  EXPECT_THAT(Correct(R"("spentUSD":9,"spentTokens":1)").body,
              HasSubstr(R"("spentUSD":9,"spentTokens":1,)"));
  UseWindow("month");
  ASSERT_TRUE(Eventually([&] { return Check(b()).At("/budgets/0/window") == "month"; }));
  EXPECT_EQ(SpentByAl(), "9");
}

TEST_P(BudgetCalendarTest, AWrongCorrectionChangesNothing) {
  Start();
  Use(a(), "one");
  EXPECT_EQ(Correct(R"("spentUSD":-1)").Said(), "422 spentUSD must be from 0 to 1e9");
  EXPECT_EQ(Correct(R"("spentUSD":null)").Said(), "422 spentUSD or spentTokens is required");
  EXPECT_EQ(Correct(R"("spentUSD":0,"tokens":0)").Said(),
            R"(400 invalid JSON: "tokens" is an unknown member)");
  const auto send = [this](const std::string& budget, const std::string& rest) {
    return a().Post("/api/v1/budgets/" + budget + "/correct", R"({"spentUSD":0,)" + rest).status;
  };
  EXPECT_EQ(send("person", R"("key":"user:al"})"), 422);
  EXPECT_EQ(send("person", R"("key":"al","reason":"x"})"), 422);
  EXPECT_EQ(send("teams", R"("key":"group:other","reason":"x"})"), 422);
  EXPECT_EQ(send("nothing", R"("key":"org","reason":"x"})"), 404);
  EXPECT_EQ(SpentByAl(), "6");
  // An overflowed bucket would count no further usage.
  EXPECT_EQ(Correct(R"("spentUSD":1)").status, 200);
  Use(a(), "two", R"({"subject":"al","usd":1e300})");
  EXPECT_EQ(Correct(R"("spentUSD":1)").status, 409);
}

class BudgetAuditTest : public BudgetChangeTest {};
ON_STORES(BudgetAuditTest, "Postgres");

TEST_P(BudgetAuditTest, NoCounterIsCorrectedWithoutAnAuditEntry) {
  Start();
  Use(a(), "one");
  Sql("revoke insert on halo_journal from halo_app");
  EXPECT_GE(Correct(R"("spentUSD":0)").status, 500);
  EXPECT_EQ(SpentByAl(), "6");
}

TEST(BudgetTallyTest, CorrectionsOfOneVersionShareTheirBatchId) {
  const api::BudgetRule rule{"all", "org", {}, {},    api::BudgetWindow::Parse("day", "").value(),
                             "day", "",    {}, false, false,
                             ""};
  const api::BudgetTally tally(rule, "org", {1'800'000'000'000'000});
  EXPECT_EQ(tally.Correction({1, 0}, 4)->id, tally.Correction({2, 0}, 4)->id);
  EXPECT_NE(tally.Correction({1, 0}, 4)->id, tally.Correction({1, 0}, 5)->id);
}

}  // namespace
}  // namespace plane
