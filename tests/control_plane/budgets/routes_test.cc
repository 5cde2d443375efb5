// These tests call the budget routes as gateways and administrators do.

#include <absl/strings/str_format.h>

#include "engine/base/thread.h"
#include "tests/control_plane/budgets/fixture.h"

namespace plane {
namespace {

ON_BOTH_STORES(BudgetTest);
class BudgetRulesTest : public BudgetPlane {};
ON_STORES(BudgetRulesTest, "Files");

// Makes the calls at once, and returns the answers that have `value` at `pointer`.
std::vector<Answer> RaceForBudget(int calls, const std::function<Answer(int)>& call,
                                  const char* pointer, const char* value) {
  std::vector<Answer> answers(calls);
  std::vector<engine::Thread> threads(calls);
  for (int i = 0; i < calls; ++i) {
    threads[i] = engine::Thread("gateway", [&, i] {
      answers[i] = call(i);
      EXPECT_EQ(answers[i].Said(), "200");
    });
  }
  threads.clear();
  std::erase_if(answers, [&](const Answer& answer) { return answer.At(pointer) != value; });
  return answers;
}

// Joins copies of `item` with commas, and replaces a `#` in each with its number.
std::string NumberedItems(int count, const std::string& item) {
  std::string items;
  const std::size_t mark = item.find('#');
  for (int i = 0; i < count; ++i) {
    items += (i == 0 ? "" : ",") + std::string(item).replace(mark, 1, std::to_string(i));
  }
  return items;
}

TEST_P(BudgetTest, C51ABatchSentFourTimesAtOnceCountsOnce) {
  StartTwo();
  const auto send = [this](int i) { return Use(i % 2 == 0 ? a() : b(), "one"); };
  EXPECT_EQ(RaceForBudget(4, send, "/duplicate", "false").size(), 1U);
  Start();
  EXPECT_THAT(Use(a(), "one").body, HasSubstr(R"({"records":1,"duplicate":true})"));
  EXPECT_EQ(Spent(Check(a())), "user:al=6 org=6");
  EXPECT_THAT(a().Get("/metrics").body, HasSubstr("budget_batches_total{outcome=\"duplicate\"} 1"));
}

TEST_P(BudgetTest, GV10BothReplicasShowTheSum) {
  StartTwo();
  Use(a(), "one");
  Use(b(), "two", R"({"subject":" AL ","usd":6,"tokens":4})");
  for (const Replica* replica : {&a(), &b()}) {
    EXPECT_THAT(Check(*replica).body,
                HasSubstr(R"({"budgets":[{"budget":"person","scope":"user","key":"user:al",)"
                          R"("window":"rolling","period":"24h","action":"enforce","limitUSD":10,)"
                          R"("spentUSD":12,"spentTokens":7,"alertAt":[0.8],"resetAt":")"));
  }
}

TEST_P(BudgetTest, GV11WithoutASubjectOnlyRingAndOrgCount) {
  Start();
  Use(a(), "free", R"({"subject":"al","usd":0,"tokens":0})");
  EXPECT_EQ(Listed(), "group:eng=0 group:ml=0 ring:canary=0 ring:ga=0 ring:team=0 org=0");
  const std::string nobody = R"({"groups":["ml"],"ring":"ga","usd":0.1})";
  Use(a(), "one", nobody + R"(,{"subject":"bo","groups":["eng","x","eng"],"usd":0.2})");
  EXPECT_EQ(Spent(Check(a(), nobody)), "ring:ga=0.1 org=0.3");
  EXPECT_EQ(Spent(Check(a(), R"({"subject":"al","groups":["eng","ml"]})")),
            "user:al=0 group:ml=0 group:eng=0.2 org=0.3");
  EXPECT_EQ(Listed("?budget=person"), "user:bo=0.2");
  EXPECT_EQ(Listed("?key=group:ml"), "group:ml=0");
  EXPECT_EQ(Listed("?key=user:b") + Listed("?budget=al") + Listed("?budget=all&key=user:bo"), "");
  EXPECT_EQ(a().Get("/api/v1/budgets", Session(kAlice)).status, 403);
  EXPECT_EQ(a().Get("/api/v1/budgets", Bearer(kGatewayToken)).status, 401);
}

TEST_P(BudgetTest, GV13ARefusedBatchCountsNothingAndKeepsItsId) {
  Start();
  const auto text = [](int size) { return '"' + std::string(size, 'x') + '"'; };
  const std::pair<std::string, const char*> refused[] = {
      {NumberedItems(5000, R"({"usd":#})"), "422 more than 5000 records"},
      {R"({"usd":-1e-20})", "422 records[1]: usd and tokens"},
      {R"({"tokens":-1})", "422 records[1]: usd and tokens"},
      {R"({"subject":)" + text(257) + "}", "422 records[1]: subject"},
      {R"({"ring":)" + text(129) + "}", "422 records[1]: ring"},
      {R"({"usd":-1},{"usd":"1"})", "400 invalid JSON"},
      {R"({"usd":1e999})", "400 invalid JSON"},
      {R"({"at":"today"})", "400 invalid JSON"},
      {"7", "400 invalid JSON"},
      {text(32 << 20), "413"}};
  const std::string id(64, 'i');
  for (const auto& [record, said] : refused) {
    EXPECT_THAT(Use(a(), id, R"({"usd":1},)" + record).Said(), testing::StartsWith(said));
  }
  EXPECT_EQ(Use(a(), id + "i").Said(), "422 batch id required (at most 64 bytes)");
  EXPECT_EQ(Use(a(), "").Said(), "422 batch id required (at most 64 bytes)");
  EXPECT_EQ(Check(a(), text(8 << 20)).status, 413);
  EXPECT_EQ(Check(a(), "").status, 400);
  Use(a(), id,
      NumberedItems(4999, R"({"subject":"\u0000#","usd":1e-9})") +
          absl::StrFormat(R"(,{"subject":%1$s,"ring":%2$s,"groups":[%1$s,%3$s],"usd":123456789.1})",
                          text(256), text(128), NumberedItems(511, "\"#\"")));
  EXPECT_THAT(Check(a()).body, HasSubstr(R"("spentUSD":123456789.100004999,)"));
}

TEST_P(BudgetTest, ReservationsStopConcurrentCallsUntilTheyAreSettledOrLapse) {
  StartTwo();
  const auto reserve = [this](int replica, const std::string& amount) {
    return Check(replica % 2 == 0 ? a() : b(), R"({"subject":"al","reserve":{)" + amount + "}}");
  };
  const auto granted = RaceForBudget(
      20, [&](int i) { return reserve(i, R"("usd":3)"); }, "/reservation/granted", "true");
  ASSERT_EQ(granted.size(), 3U);
  EXPECT_EQ(Check(a()).At("/budgets/0/reservedUSD"), "9");
  Use(b(), "one",
      R"({"subject":"al","usd":1,"reservation":")" + granted[0].At("/reservation/id") + "\"}");
  EXPECT_EQ(reserve(0, R"("usd":3.000000001)").At("/reservation/refusedBy"),
            R"([{"budget":"person","key":"user:al"}])");
  EXPECT_EQ(reserve(0, R"("usd":3,"ttlSeconds":1)").At("/reservation/granted"), "true");
  EXPECT_TRUE(Eventually([&] { return Check(b()).At("/budgets/0/reservedUSD") == "6"; }));
  for (const char* wrong : {"", R"("usd":-1)", R"("usd":1,"ttlSeconds":3601)"}) {
    EXPECT_EQ(reserve(0, wrong).status, 422) << wrong;
  }
}

TEST_P(BudgetRulesTest, UsageIsCountedOrRefusedHoweverItsMembersAreSpelled) {
  Start();
  const auto send = [this](const std::string& body) {
    return a().Post("/api/v1/gateway/budget/usage", body, Bearer(kGatewayToken)).Said();
  };
  EXPECT_EQ(send(R"({"Batch":"one","Records":[{"Subject":"al","USD":1}]})"), "200");
  Use(a(), "two", R"({"subject":"al","USD":2,"tokens":0,"model":"large"})");
  EXPECT_EQ(Spent(Check(a(), R"({"SUBJECT":"al"})")), "user:al=3 org=3");
  EXPECT_EQ(send(R"({"batch":"x","items":[]})"),
            R"(422 "items" is unknown, and records is missing)");
  const char* const refused[][2] = {
      {R"({"subject":"al","cost":1,"tokens":1})", R"("cost" is unknown, and usd is missing)"},
      {R"({"user":"al","usd":1,"tokens":1})", R"("user" is unknown, and subject is missing)"},
      {R"({"subject":"al","usd":1,"tokens":1,"group":"ml"})", R"("group" is unknown)"},
      {R"({"subject":"al","usd":1,"tokens":1,"Group":"ml"})", R"("Group" is unknown)"},
      {R"({"subject":"al","usd":1,"tokns":1})", "tokens is missing"},
      {R"({"subjcet":"al","usd":1})", "subject is missing"},
      {R"({"subject":"al","price":"1"})", "usd is missing"},
      {R"({"reservation":"r","price":1})", "usd is missing"},
      {R"({"usd":0,"USD":1})", "usd is given twice"}};
  for (const auto& [record, said] : refused) {
    EXPECT_THAT(Use(a(), "x", record).Said(), HasSubstr(said));
  }
  EXPECT_EQ(Check(a(), R"({"user":"al"})").status, 422);
  EXPECT_EQ(Check(a(), R"({"reserve":{"cost":99,"tokens":1}})").status, 422);
  EXPECT_EQ(Check(a(), R"({"reserve":{"usd":1,"ttl_seconds":0}})").status, 422);
}

TEST_P(BudgetRulesTest, ExtraMembersAreIgnoredWhenOptionalOnesAreMissing) {
  Start();
  EXPECT_EQ(Use(a(), "one", R"({"usd":1,"tokens":1,"model":"m","project":"p","object":"o"},
                               {"subject":"al","usd":2,"model":"m","cachedTokens":0},
                               {"subject":"al","tokens":4,"uid":7,"iat":8},
                               {"reservation":"lapsed","model":"m"})")
                .Said(),
            "200");
  EXPECT_EQ(Spent(Check(a())), "user:al=2 org=3");
  EXPECT_EQ(
      Check(a(), R"({"model":"m","reserve":{"usd":1,"model":"m"}})").At("/reservation/granted"),
      "true");
  EXPECT_EQ(a().Post("/api/v1/gateway/budget/usage", R"({"batch":"idle","gateway":"eu"})",
                     Bearer(kGatewayToken))
                .Said(),
            "200");
}

TEST_P(BudgetRulesTest, AnyNumberAndLengthOfGroupsIsCounted) {
  const std::string longest(600, 'g');
  Edit("[ml, eng]", "[ml, " + longest + "]");
  Start();
  const std::string spender =
      absl::StrFormat(R"("subject":"al","groups":["",%s,"ml","%s"])",
                      NumberedItems(513, "\"#" + std::string(300, 'x') + '"'), longest);
  // The batch is over 8 MiB, and the check over 64 KiB.
  EXPECT_EQ(Use(a(), "one", NumberedItems(60, R"({"tokens":#,"usd":1,)" + spender + "}")).Said(),
            "200");
  EXPECT_THAT(Spent(Check(a(), "{" + spender + "}")),
              testing::MatchesRegex("user:al=60 group:ml=60 group:sha256:[0-9a-f]{64}=60 org=60"));
  EXPECT_THAT(Listed("?budget=teams"), testing::MatchesRegex("group:ml=60 group:sha256:.{64}=60"));
}

// A search of the record for each of its unknown members would take minutes.
TEST_P(BudgetRulesTest, ARecordWithManyUnknownMembersIsCounted) {
  Start();
  const std::string more = NumberedItems(100'000, R"("x#":1)");
  EXPECT_EQ(Use(a(), "one", R"({"subject":"al","usd":1,"tokens":1,)" + more + "}").Said(), "200");
}

TEST_P(BudgetRulesTest, TheListHasPagesAndTotals) {
  Start();
  Use(a(), "one",
      NumberedItems(120, R"({"subject":"u#","usd":1})") +
          R"(,{"subject":"u7","usd":9},{"subject":"u8","usd":7})");
  EXPECT_EQ(a().Get("/api/v1/budgets?budget=person").Count("/budgets"), 120);
  const Answer first = a().Get("/api/v1/budgets?limit=100");
  EXPECT_EQ(first.Count("/budgets"), 100);
  EXPECT_EQ(first.At("/matched"), "126");
  EXPECT_THAT(first.body, HasSubstr(R"("totals":[{"budget":"person","counters":120,"full":1,)"
                                    R"("near":1,"fullest":{"budget":"person","scope":"user",)"
                                    R"("key":"user:u7")"));
  const Answer second = a().Get("/api/v1/budgets?limit=100&cursor=" + first.At("/next"));
  EXPECT_EQ(Spent(first) + " " + Spent(second), Listed());
  EXPECT_EQ(second.At("/next"), "<absent>");
  EXPECT_EQ(Listed("?sort=-used&limit=3"), "org=136 user:u7=10 user:u8=8");
  EXPECT_EQ(Listed("?use=near"), "user:u8=8");
  EXPECT_EQ(Listed("?q=U119"), "user:u119=1");
  EXPECT_EQ(a().Get("/api/v1/budgets?limit=1001").status, 400);
  Use(a(), "two", R"({"subject":"u3","usd":1,"tokens":900000})");
  EXPECT_EQ(Listed("?budget=person&sort=-usd&limit=3"), "user:u7=10 user:u8=8 user:u3=2");
  EXPECT_EQ(Listed("?budget=person&sort=-tokens&limit=1"), "user:u3=2");
}

TEST_P(BudgetRulesTest, UsageLandsInTheWindowOfItsTime) {
  Edit("window: rolling, period: 24h", "window: day");
  Edit("window: rolling, period: 2160h", "window: month");
  auto env = ClockOffBy("@2028-02-28 12:00:00");
  env.emplace_back("TZ=UTC");
  Start(env);
  Use(a(), "one", R"({"subject":"al","usd":1}, {"subject":"al","usd":2,"at":"2099-01-01T00:00:00Z"},
      {"subject":"al","usd":3,"at":"0001-01-01T00:00:00Z"},
      {"subject":"al","usd":1,"at":"0001-01-01T00:00:00+00:00"},
      {"subject":"al","usd":8,"at":"2028-02-28T00:59:00+01:00"},
      {"usd":16,"at":"2028-01-31T23:59:00Z"}, {"usd":32,"at":"1960-01-01T00:00:00Z"})");
  EXPECT_EQ(Spent(Check(a())), "user:al=7 org=15");
  EXPECT_EQ(Check(a()).At("/budgets/0/resetAt"), "2028-02-29T00:00:00Z");
  Start(ClockOffBy("@2028-02-29 12:00:00"));
  EXPECT_EQ(Spent(Check(a())), "user:al=0 org=15");
}

TEST_P(BudgetRulesTest, ThePolicyInForceMapsRecordsToCounters) {
  Edit("scope: org,", "scope: org, groups: [ml], rings: [ga],");
  Start();
  Use(a(), "one", R"({"subject":"al","groups":["ml"],"ring":"ga","usd":1},
                     {"groups":["ml"],"usd":2}, {"ring":"ga","usd":4})");
  ASSERT_EQ(Listed("?key=org"), "org=1");
  Edit("- {name: person", "# {name: person");
  EXPECT_TRUE(Eventually([&] { return Spent(Check(a())).empty(); }));
  EXPECT_EQ(Use(a(), "two").At("/records"), "1");
  Start();
  Edit("# {name: person", "- {name: person");
  EXPECT_TRUE(Eventually([&] { return Spent(Check(a())) == "user:al=1"; }));
}

TEST_P(BudgetRulesTest, ALimitOfZeroStopsSpending) {
  Start();
  const std::string call = R"({"subject":"al","reserve":{"tokens":1}})";
  std::string written = "limitUSD: 10, action: enforce";
  for (const char* closed : {"limitUSD: 0, limitTokens: 900, action: enforce",
                             "limitUSD: 500, limitTokens: 0, action: Enforce",
                             "limitUSD: -1, limitTokens: 900, action: block"}) {
    Edit(std::exchange(written, closed), closed);
    const Answer answer = Check(a(), call);
    EXPECT_EQ(answer.At("/reservation/refusedBy"), R"([{"budget":"person","key":"user:al"}])");
    // A gateway refuses a call if a positive limit is reached.
    EXPECT_THAT(answer.body, HasSubstr(R"("action":"enforce","limitUSD":0.000000001,)"
                                       R"("spentUSD":0.000000001,)"));
  }
  Use(a(), "one");
  EXPECT_THAT(a().Get("/api/v1/budgets?budget=person").body,
              HasSubstr(R"("limitUSD":0,"spentUSD":6,)"));
  Edit(written, "limitUSD: 0, action: warn");
  EXPECT_EQ(Check(a(), call).At("/reservation/granted"), "true");
}

TEST_P(BudgetRulesTest, AFaultyBudgetRefusesCallsAndCountsNothingTwice) {
  Edit("upstreams:", R"(  - {name: all, scope: org, window: day, limitUSD: 99, action: enforce}
  - {name: odd, scope: person, window: daily, limitUSD: 99, action: enforce}
upstreams:)");
  Start();
  Use(a(), "one");
  EXPECT_EQ(Listed("?budget=all"), "org=6");
  EXPECT_EQ(Check(a(), R"({"reserve":{"usd":1}})").At("/reservation/refusedBy"),
            R"([{"budget":"faulty-1","key":"org"},{"budget":"odd","key":"org"}])");
}

TEST_P(BudgetRulesTest, AGroupThatLeftABudgetIsNotListed) {
  Edit("upstreams:",
       "  - {name: two, scope: group, groups: [a, b], window: day, action: warn}\nupstreams:");
  Start();
  Use(a(), "one", R"({"subject":"al","groups":["a"],"usd":9})");
  ASSERT_EQ(Listed("?budget=two"), "group:a=9 group:b=0");
  Edit("[a, b]", "[b]");
  EXPECT_TRUE(Eventually([&] { return Listed("?budget=two") == "group:b=0"; }));
}

TEST_P(BudgetRulesTest, ABatchMayNotChangeTooManyBuckets) {
  for (int i = 0; i < 50; ++i) {
    Edit("upstreams:",
         absl::StrFormat("  - {name: b%d, scope: user, window: day, action: warn}\nupstreams:", i));
  }
  Start();
  EXPECT_THAT(Use(a(), "one", NumberedItems(5000, R"({"subject":"#","usd":1})")).Said(),
              HasSubstr("422 the batch changes more than 250000 buckets"));
}

TEST_P(BudgetRulesTest, TheRoutesNeedAPolicyAndAToken) {
  Write("policy/halos.yaml", "{");
  Start();
  for (const Answer& answer : {Check(a()), Use(a(), ""), a().Get("/api/v1/budgets")}) {
    EXPECT_EQ(answer.Said(), "503 policy not loaded");
  }
  flags.erase("gateway-token-file");
  flags.erase("killswitch-key-file");
  Start();
  EXPECT_EQ(Check(a()).Said(), "404 budgets not configured");
  EXPECT_EQ(Use(a(), "one").Said(), "404 budgets not configured");
}

}  // namespace
}  // namespace plane
