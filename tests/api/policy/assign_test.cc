#include "api/policy/assign.h"

#include "tests/api/policy/fixture.h"

namespace api::policy {
namespace {

using PolicyAssignTest = PolicyTest;

std::string Address(const std::string& name) {
  return name + "@example.com";
}

TEST_F(PolicyAssignTest, M05BucketsMatchThePublishedVectors) {
  const auto buckets = [](const char* salt, const Names& names) {
    std::string all;
    for (const std::string& name : names) {
      all += std::to_string(Bucket(salt, Address(name))) + " ";
    }
    return all;
  };
  EXPECT_EQ(buckets("halos/rings", {"alice", "bob", "carol", "Alice", "zoë"}),
            "4417 7059 387 8480 4230 ");
  EXPECT_EQ(buckets("halos/rings", {"u18003", "u9973", "u15565", "u289", "u12171", "u12390"}),
            "0 499 500 2999 3000 9999 ");
  EXPECT_EQ(buckets("opus-canary", {"alice", "bob", "carol", "zoë", "u5878", "u664"}),
            "8744 5226 2158 9326 8999 9000 ");
  EXPECT_EQ(buckets("thirds", {"alice", "bob", "carol"}), "304 1333 3912 ");
  EXPECT_EQ(buckets("halos/toggles/github-mcp", {"alice", "bob", "carol", "zoë"}),
            "3604 8142 9617 822 ");
  EXPECT_EQ(Bucket("halos/rings", "dev@acme.example"), 1904);
  EXPECT_EQ(Bucket("halos/rings", ""), 1172);
  for (int share = -5; share < kBuckets + 5; ++share) {
    ASSERT_EQ(BucketsOfPercent(share / 100.0), std::clamp(share, 0, kBuckets));
  }
}

TEST_F(PolicyAssignTest, UsersComeBeforeGroupsThenPercentagesThenTheDefault) {
  Write("a.yaml",
        Doc("Ring", "second",
            "order: 2, membership: {percent: 25, groups: [b], users: [alice@example.com]}") +
            Doc("Ring", "first", "order: 1, membership: {percent: 5, groups: [a]}") +
            Doc("Ring", "also-first", "order: 1, membership: {groups: [a]}"));
  const Policy& policy = Loaded();
  for (const Row& row : {Row{"u18003", "first"},
                         {"u9973", "first"},
                         {"u15565", "second"},
                         {"u289", "second"},
                         {"u12171", "ga"},
                         {"u12390", "ga"},
                         {"Alice", "ga"}}) {
    EXPECT_EQ(RingOf(policy, Address(row.given), {})->name, row.expected) << row.given;
  }
  EXPECT_EQ(RingOf(policy, Address("alice"), Names{"a"})->name, "second");
  EXPECT_EQ(RingOf(policy, Address("carol"), Names{"b"})->name, "second");
  EXPECT_EQ(RingOf(policy, Address("bob"), Names{"b", "a"})->name, "first");
  Write("ga.yaml", "");
  EXPECT_FALSE(RingOf(Loaded(), Address("bob"), {}));
}

TEST_F(PolicyAssignTest, VariantsFollowTheRunningSumOfWeights) {
  Write("a.yaml", Doc("Experiment", "opus-canary", R"(status: running, rings: [ga],
      variants: [{name: x, weight: -5}, {name: c, weight: 90}, {name: y},
                 {name: t, weight: 10}])") +
                      Doc("Experiment", "salted", R"(status: running, rings: [ga], salt: thirds,
      variants: [{name: a, weight: 1}, {name: b, weight: 1}, {name: c, weight: 1}])"));
  Experiment experiment = Loaded().experiments.at(0);
  for (const Row& row : {Row{"alice", "c"}, {"zoë", "t"}, {"u5878", "c"}, {"u664", "t"}}) {
    EXPECT_EQ(VariantOf(experiment, Address(row.given), "ga")->name, row.expected);
  }
  experiment = Loaded().experiments.at(1);
  for (const Row& row : {Row{"alice", "a"}, {"bob", "a"}, {"carol", "b"}}) {
    EXPECT_EQ(VariantOf(experiment, Address(row.given), "ga")->name, row.expected);
  }
  EXPECT_FALSE(VariantOf(experiment, "alice", "other"));
  experiment.status = "paused";
  EXPECT_FALSE(VariantOf(experiment, "alice", "ga"));
}

TEST_F(PolicyAssignTest, M24TheFirstRuleThatHoldsDecidesAToggle) {
  for (const Row& row :
       {Row{"rules: [{percent: 0}]", "off -1"},
        {"rules: [{}]", "on 0"},
        {"default: true", "on -1"},
        {"default: true, rules: [{effect: off}, {}]", "off 0"},
        {"rules: [{rings: [ga], groups: [b]}, {rings: [x]}, {groups: [a, b]}]", "on 2"},
        {"rules: [{users: [Alice@example.com]}, {users: [alice@example.com]}]", "on 1"},
        {"rules: [{percent: 36.04}, {name: more, percent: 36.05}]", "on 1"}}) {
    Write("a.yaml", Doc("Toggle", "github-mcp", row.given));
    const auto decision =
        DecideToggle(Loaded().toggles.at(0), Address("alice"), Names{"a"}, "ga", false);
    EXPECT_EQ((decision.on ? "on " : "off ") + std::to_string(decision.rule), row.expected)
        << row.given;
  }
  const auto killed = DecideToggle(Loaded().toggles.at(0), Address("alice"), {}, "ga", true);
  EXPECT_TRUE(killed.killed && !killed.on);
  EXPECT_EQ(killed.trace, (Names{"rule #0 did not match: bucket 3604 is not below 3604",
                                 "rule more matched and turns it on: bucket 3604 is below 3605",
                                 "the toggle is killed"}));
}

TEST_F(PolicyAssignTest, TheDeepestUnitWinsAndThenTheSmallestName) {
  Write("a.yaml", Doc("Unit", "b", "members: {groups: [b]}") +
                      Doc("Unit", "a", "members: {groups: [a]}") +
                      Doc("Unit", "z", "parent: b, members: {users: [pat]}"));
  EXPECT_EQ(UnitOf(Loaded(), "lee", Names{"b", "a"})->name, "a");
  EXPECT_EQ(UnitOf(Loaded(), "pat", Names{"b", "a"})->name, "z");
  EXPECT_FALSE(UnitOf(Loaded(), "pat", {}));
}

TEST_F(PolicyAssignTest, IdentityHasDefaultsAndGroupsHoldRoles) {
  WriteRoot("identity: {clientID: app, adminGroups: [a], roles: {viewer: [a], admin: [b]}}");
  const Policy& policy = Loaded();
  EXPECT_EQ(RolesOf(policy, "u", Names{"a"}), (Names{"viewer", "admin"}));
  EXPECT_EQ(RolesOf(policy, "u", Names{"b", "c"}), Names{"admin"});
  EXPECT_EQ(
      (Names{policy.identity.audience, policy.identity.user_claim, policy.identity.groups_claim}),
      (Names{"app", "email", "groups"}));
  EXPECT_EQ(policy.self_service.enrollment_ttl_seconds, 900);
}

}  // namespace
}  // namespace api::policy
