// A faulty value in a served policy opens nothing, neither here nor for a reader of the snapshot.

#include "api/policy/assign.h"
#include "api/policy/snapshot.h"
#include "tests/api/policy/fixture.h"

namespace api::policy {
namespace {

class PolicyFaultTest : public PolicyTest {
 protected:
  // Returns the policy as a gateway gets it.
  std::shared_ptr<const Policy> Compiled() {
    const std::string snapshot = WriteSnapshot(Loaded());
    auto compiled = ReadSnapshot(snapshot).value();
    EXPECT_EQ(WriteSnapshot(*compiled), snapshot);
    return compiled;
  }
};

TEST_F(PolicyFaultTest, NoFaultyRuleTurnsAToggleOn) {
  for (const Row& row :
       {Row{"rules: [{users: []}]", "off toggles[t].rules[0].users"},
        {"rules: [{users: , percent: 100}]", "off toggles[t].rules[0].users"},
        {"rules: [{groups: ['']}]", "off toggles[t].rules[0].groups"},
        {"rules: [{rings: [~], effect: on}]", "off toggles[t].rules[0].rings"},
        {"rules: [{rings: [GA]}]", "off toggles[t].rules[0].rings[0]"},
        {"rules: [{percent: }]", "off toggles[t].rules[0].percent"},
        {"rules: [{percent: 500}]", "off toggles[t].rules[0].percent"},
        {"rules: [{effect: }]", "off toggles[t].rules[0].effect"},
        {"rules: [{effect: disabled}]", "off toggles[t].rules[0].effect"},
        {"rules: [{effect: false}, {}]", "off "},
        {"rules: [{effect: Off}, {}]", "off "},
        {"rules: [{effect: no}, {}]", "off "},
        {"rules: [{effect: off, percent: }, {}]", "off toggles[t].rules[0].percent"},
        {"rules: [{effect: off, percent: -5}, {}]", "off toggles[t].rules[0].percent"},
        {"rules: [{effect: off, rings: [GA]}, {}]", "off toggles[t].rules[0].rings[0]"},
        {"rules: [{effect: True}]", "on "},
        {"rules: [{effect: off, users: []}, {}]", "off toggles[t].rules[0].users"}}) {
    Write("a.yaml", Doc("Toggle", "t", std::string("expires: 2999-01-01, ") + row.given));
    const bool is_on = DecideToggle(Compiled()->toggles.at(0), "pat", {}, "ga", false).on;
    EXPECT_EQ((is_on ? "on " : "off ") + IssuePaths(), row.expected) << row.given;
  }
}

TEST_F(PolicyFaultTest, ACommentedOutConditionOrEffectTurnsNothingOn) {
  for (const Row& row :
       {Row{"- name: a\n  # groups: [x]", "off toggles[t].rules[0].groups"},
        {"- effect: off\n  # users: [x]\n- name: all", "off toggles[t].rules[0].users"},
        {"- users: [pat]\n  # effect: off", "off toggles[t].rules[0].effect"},
        {"- rings: [ga]\n  # percent: 5", "on ?toggles[t].rules[0].percent"},
        {"- # groups: [x]\n  name: a", "off toggles[t].rules[0].groups"},
        {"- percent: 0\n  # percent: 5\n- name: all", "on ?toggles[t].rules[1].percent"},
        {"- name: all", "on "}}) {
    Write("a.yaml",
          std::string(
              "apiVersion: halos.dev/v1\nkind: Toggle\nname: t\nexpires: 2999-01-01\nrules:\n") +
              row.given);
    const bool is_on = DecideToggle(Compiled()->toggles.at(0), "pat", {}, "ga", false).on;
    EXPECT_EQ((is_on ? "on " : "off ") + IssuePaths(), row.expected) << row.given;
  }
}

TEST_F(PolicyFaultTest, ATeamWhoseLimitIsCommentedOutGetsNothing) {
  const std::string team = "identity:\n  teams:\n    - groups: [pay]\n      role: editor\n      ";
  for (const std::string limit : {"tenant: {team: pay}", "kinds: [Database]"}) {
    WriteRoot(team + limit);
    EXPECT_EQ(Loaded().identity.teams.size(), 1U);
    WriteRoot(team + "# " + limit);
    EXPECT_EQ(Loaded().identity.teams.size(), 0U);
    EXPECT_EQ(IssuePaths(), "identity.teams[0]");
    WriteRoot(team + "\n    # - groups: [web]\n    #   " + limit);
    EXPECT_EQ(Loaded().identity.teams.size(), 1U);
  }
}

TEST_F(PolicyFaultTest, OnlyHalosOwnMetricsNeedNoDirection) {
  const auto compile = [this](const std::string& metrics) {
    Write(
        "a.yaml",
        Doc("Experiment", "e",
            "status: running, rings: [ga], variants: [{name: t, weight: 1}], metrics: " + metrics));
    return Compiled()->experiments.at(0);
  };
  const Experiment known = compile(
      "{primary: {metric: halo.edit.accept_rate}, guardrails: [{metric: halo.api.error_rate}]}");
  EXPECT_EQ(known.status + IssuePaths(), "running");
  ExpectJson(known.json, "metrics.primary.direction", "'increase'");
  ExpectJson(ListAt(known.json, "metrics.guardrails").at(0), "direction", "'decrease'");
  ExpectJson(compile("{primary: {metric: halo.edit.accept_rate, direction: decrease}}").json,
             "metrics.primary.direction", "'decrease'");
  EXPECT_EQ(compile("{primary: {metric: sales, direction: increase}}").status, "running");
  EXPECT_EQ(compile("{guardrails: [{metric: sales}]}").status, "paused");
  EXPECT_EQ(compile("{primary: {metric: sales}}").status, "paused");
  EXPECT_EQ(IssuePaths(), "experiments[e].metrics.primary.direction experiments[e].status");
  Write("a.yaml", Doc("Rollout", "r",
                      "steps: [{name: a, strategy: progressive, ring: ga, gates: {guardrails: "
                      "[{metric: sales}]}}]"));
  EXPECT_EQ(IssuePaths(), "rollouts[r].steps[0].gates.guardrails[0].direction");
}

TEST_F(PolicyFaultTest, ABudgetWithoutAnActionIsEnforced) {
  WriteRoot("gateway: https://ai.example.com");
  Write("ga.yaml", "");
  Write("gateway.yaml", Doc("Gateway", "acme-gateway",
                            "budgets: [{name: b, scope: user, window: day, limitUSD: 50}]"));
  ExpectJson(ListAt(Compiled()->gateway.value().json, "budgets").at(0), "action", "'enforce'");
  EXPECT_THAT(IssuePaths(), HasSubstr("gateway.budgets[0].action"));
}

TEST_F(PolicyFaultTest, AFaultyRingTakesNobodyAndKeepsItsGates) {
  Write("a.yaml", Doc("Ring", "r", R"(profile: base, membership: {percent: 500},
                                      posture: Enforce, versionGate: on)"));
  const auto policy = Compiled();
  EXPECT_EQ(RingOf(*policy, "pat", {})->name, "ga");
  ExpectJson(policy->FindRing("r")->json, "membership", "{}");
  ExpectJson(policy->FindRing("r")->json, "posture", "'enforce'");
  ExpectJson(policy->FindRing("r")->json, "versionGate", "'enforce'");
  EXPECT_EQ(IssuePaths(), "rings[r].posture rings[r].versionGate rings[r].membership.percent");
}

TEST_F(PolicyFaultTest, AnEmptyListKeepsTheOtherConditionsOfABan) {
  const Names contractors = {"contractors"};
  for (const std::string empty : {"users: []", "users: ", "rings: []"}) {
    Write("a.yaml",
          Doc("Toggle", "t",
              "default: true, rules: [{effect: off, groups: [contractors], " + empty + "}]"));
    const Toggle toggle = Compiled()->toggles.at(0);
    EXPECT_FALSE(DecideToggle(toggle, "pat", contractors, "ga", false).on) << empty;
    EXPECT_TRUE(DecideToggle(toggle, "pat", {}, "ga", false).on) << empty;
  }
  Write("a.yaml", Doc("Toggle", "t", "default: true, rules: [{effect: off, users: ['']}]"));
  EXPECT_TRUE(DecideToggle(Compiled()->toggles.at(0), "pat", {}, "ga", false).on);
}

TEST_F(PolicyFaultTest, AFaultyExperimentTreatsNobody) {
  const auto write = [this](const std::string& fields) {
    Write(
        "a.yaml",
        Doc("Experiment", "e",
            "<<: {status: running, rings: [ga], variants: [&t {name: t, weight: 1}]}, " + fields));
  };
  write("type: ab");
  EXPECT_TRUE(VariantOf(Compiled()->experiments.at(0), "pat", "ga"));
  for (const char* fault :
       {"variants: [{name: c, weight: }, *t]", "variants: [{name: c, control: true}, *t]",
        "variants: [{name: c, control: true, weight: -9}, *t]", "type: Shadow", "type: ",
        "sampleRate: 5", "stopping: {maxSpendUSD: }", "stopping: {maxDays: -1}", "rings: []",
        "metrics: {guardrails: [{metric: m, direction: Decrease}]}", "status: Running"}) {
    write(fault);
    EXPECT_FALSE(VariantOf(Compiled()->experiments.at(0), "pat", "ga")) << fault;
    EXPECT_THAT(IssuePaths(), HasSubstr("experiments[e].")) << fault;
  }
}

TEST_F(PolicyFaultTest, ABlankApprovalIsRequired) {
  Write("a.yaml", Doc("Rollout", "r",
                      "steps: [{name: a, strategy: progressive, ring: ga, gates: {approval: }}]"));
  ExpectJson(ListAt(Compiled()->rollouts.at(0).json, "steps").at(0), "gates.approval", "true");
  EXPECT_EQ(IssuePaths(), "rollouts[r].steps[0].gates.approval");
}

TEST_F(PolicyFaultTest, AFaultyBudgetIsAtLeastAsStrictAsMeant) {
  const std::string rows[][3] = {{"action: Enforce", "action", "'enforce'"},
                                 {"action: block", "action", "'enforce'"},
                                 {"action: ", "action", "'enforce'"},
                                 {"action: WARN", "action", "'warn'"},
                                 {"scope: User", "limitUSD", "5"},
                                 {"scope: person", "limitUSD", "0"},
                                 {"scope: group", "limitUSD", "0"},
                                 {"scope: group, groups: []", "scope", "'org'"},
                                 {"window: daily", "limitUSD", "0"},
                                 {"window: rolling, period: 30m", "limitUSD", "0"},
                                 {"name: ''", "limitUSD", "0"},
                                 {"limitUSD: 0, limitTokens: 9", "limitUSD", "0"},
                                 {"limitUSD: , limitTokens: 9", "limitUSD", "0"},
                                 {"limitTokens: -1", "limitTokens", "0"},
                                 {"groups: ['']", "groups", "null"},
                                 {"rings: [GA]", "rings", "null"}};
  // Simple mode merges the document over its own, which must not lose a blank.
  WriteRoot("gateway: https://ai.example.com");
  Write("ga.yaml", "");
  for (const auto& [given, field, expected] : rows) {
    SCOPED_TRACE(given);
    Write("gateway.yaml",
          Doc("Gateway", "acme-gateway",
              "budgets: [{<<: {name: b, scope: user, window: day, limitUSD: 5, action: warn}, " +
                  given + "}]"));
    ExpectJson(ListAt(Compiled()->gateway.value().json, "budgets").at(0), field, expected);
    EXPECT_THAT(IssuePaths(), HasSubstr("gateway.budgets[0]."));
  }
}

TEST_F(PolicyFaultTest, AnUnusableLoginRequirementRefusesThePolicy) {
  for (const Row& row : {Row{"requireAmr: mfa", ""},
                         {"requireAmr: []", "?identity.requireAmr"},
                         {"requireAcr: ", "?identity.requireAcr"},
                         {"requireAmr: ''", "!identity.requireAmr[0]"},
                         {"requireAcr: [a, 'b c']", "!identity.requireAcr[1]"}}) {
    WriteRoot(std::string("identity: {") + row.given + "}");
    EXPECT_EQ(IssuePaths(), row.expected) << row.given;
  }
  WriteRoot("identity: {requireAmr: {mfa: true}}");
  EXPECT_THAT(LoadError(), HasSubstr("identity.requireAmr must be a list"));
}

}  // namespace
}  // namespace api::policy
