#include "api/policy/role_bindings.h"

#include "api/policy/assign.h"
#include "tests/api/policy/fixture.h"

namespace api::policy {
namespace {

using PolicyBindingsTest = PolicyTest;

TEST_F(PolicyBindingsTest, AnEntryWithoutAScopeGivesItsRoleToGroupsAndUsers) {
  WriteRoot(R"(identity: {roles: {operator: [old]}, roleBindings: [
      {role: operator, groups: [oncall, 007]}, {role: admin, users: [Pat@Example.com]}]})");
  EXPECT_EQ(IssuePaths(), "");
  const Policy& policy = Loaded();
  for (const char* group : {"old", "oncall", "007"}) {
    EXPECT_EQ(RolesOf(policy, "lee", Names{group}), Names{"operator"}) << group;
  }
  EXPECT_EQ(RolesOf(policy, "pat@example.COM", Names{"oncall"}), (Names{"operator", "admin"}));
  EXPECT_EQ(RolesOf(policy, "oncall", Names{"pat@example.com", "Pat@Example.com"}), Names{});
}

TEST_F(PolicyBindingsTest, AScopeOrAnotherFaultGrantsNothingAndTheOthersHold) {
  for (const std::string rest :
       {"role: admin\n    scope: {rings: [ga]}", "role: admin\n    scope: {units: []}",
        "role: admin\n    scope: {}", "role: admin\n    scope:",
        "role: admin\n    Scope: {rings: [ga]}", "role: admin\n    rings: [ga]",
        "role: admin\n    # scope: {rings: [ga]}", "role: admin\n    # scope:\n    #   rings: [ga]",
        "# scope: {rings: [ga]}\n    role: admin", "role: Admin", "role: [admin]", "role:"}) {
    WriteRoot("identity:\n  roleBindings:\n  - groups: [g]\n    users: [u]\n    " + rest +
              "\n  - {role: viewer, groups: [g]}");
    EXPECT_THAT(IssuePaths(), testing::StartsWith("identity.roleBindings[0]")) << rest;
    const Policy& policy = Loaded();
    EXPECT_EQ(policy.Refusal(), nullptr) << rest;
    EXPECT_EQ(RolesOf(policy, "u", Names{"g"}), Names{"viewer"}) << rest;
  }
}

TEST_F(PolicyBindingsTest, AnEntryNeedsAListOfNames) {
  for (const std::string value :
       {"[{role: admin}]", "[{role: admin, groups: g}]", "[{role: admin, users: [u, ' ']}]",
        "[{role: admin, groups: [g, ~, [h]]}]", "[g]", "{role: admin, groups: [g]}"}) {
    WriteRoot("identity: {roleBindings: " + value + "}");
    EXPECT_THAT(IssuePaths(), testing::StartsWith(kRoleBindingsPath)) << value;
    EXPECT_EQ(RolesOf(Loaded(), "u", Names{"g"}), Names{}) << value;
  }
}

}  // namespace
}  // namespace api::policy
