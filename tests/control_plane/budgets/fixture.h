// The fixture of the budget routes. Its windows are rolling, so tests also pass at midnight.

#pragma once

#include "tests/control_plane/plane.h"
#include "tests/support/process.h"

namespace plane {

class BudgetPlane : public Plane {
 protected:
  void SetUp() override {
    Plane::SetUp();
    Edit("upstreams:", R"(budgets:
  - {name: person, scope: user, window: rolling, period: 24h, limitUSD: 10, action: enforce}
  - {name: teams, scope: group, groups: [ml, eng], window: rolling, period: 1h, limitTokens: 9,
     action: warn}
  - {name: rings, scope: ring, window: rolling, period: 7d, limitUSD: 0.5, action: warn}
  - {name: all, scope: org, window: rolling, period: 2160h, limitUSD: 1, alertAt: [0.5, 1],
     action: warn}
upstreams:)");
  }

  void Edit(const std::string& from, const std::string& to) {
    Replace("policy/policy.yaml", from, to);
  }
  static Answer Check(const Replica& replica, const std::string& body = R"({"subject":"al"})") {
    return replica.Post("/api/v1/gateway/budget/check", body, Bearer(kGatewayToken));
  }
  static Answer Use(const Replica& replica, const std::string& batch,
                    const std::string& records = R"({"subject":"al","usd":6,"tokens":3})") {
    return replica.Post("/api/v1/gateway/budget/usage",
                        R"({"batch":")" + batch + R"(","records":[)" + records + "]}",
                        Bearer(kGatewayToken));
  }
  // Returns `key=dollars` of each counter.
  static std::string Spent(const Answer& answer) {
    std::string text;
    for (int i = 0; i < answer.Count("/budgets"); ++i) {
      const std::string at = "/budgets/" + std::to_string(i);
      text += (i == 0 ? "" : " ") + answer.At(at + "/key") + "=" + answer.At(at + "/spentUSD");
    }
    return text;
  }
  std::string Listed(const std::string& query = "") {
    return Spent(b().Get("/api/v1/budgets" + query));
  }
  // Runs SQL as the store's owner, and returns the first value.
  std::string Sql(const std::string& sql) {
    if (GetParam() != "Files") {
      const auto rows = Must(support::Sql(store->owner_url(), sql));
      return rows.empty() ? "" : rows[0][0];
    }
    const auto run = Must(support::RunProcess(
        {.argv = {"sqlite3", "-cmd", ".timeout 30000", store->data_dir() + "/halo.db", sql}},
        engine::Deadline::Infinite()));
    EXPECT_EQ(run.err, "");
    return run.out.substr(0, run.out.find('\n'));
  }
};

class BudgetTest : public BudgetPlane {};

}  // namespace plane
