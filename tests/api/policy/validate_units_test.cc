#include "api/policy/merge.h"
#include "tests/api/policy/fixture.h"

namespace api::policy {
namespace {

using PolicyUnitsTest = PolicyTest;

std::string UnitDoc(const std::string& name, const std::string& fields = "") {
  return Doc("Unit", name, "<<: {owners: [pat], members: {groups: [g]}}, " + fields);
}

TEST_F(PolicyUnitsTest, M06AUnitNeedsAnOwnerMembersAndAValidParent) {
  for (const Row& row : {Row{"", ""},
                         {"owners: []", "!units[a].owners"},
                         {"owners: [' ']", "!units[a].owners[0]"},
                         {"members: {groups: []}", "!units[a].members"},
                         {"members: {users: [pat]}", "!units[a].members.users"},
                         {"parent: gone", "!units[a].parent"},
                         {"parent: a", "!units[a].parent"}}) {
    Write("a/unit.yaml", UnitDoc("a", row.given));
    EXPECT_EQ(IssuePaths(), row.expected) << row.given;
  }
}

TEST_F(PolicyUnitsTest, AUnitHasItsDirectoryToItself) {
  Write("a/a.yaml", UnitDoc("a"));
  for (const Row& row : {Row{"ab/b.yaml", ""},
                         {"b.yaml", "!units[b]"},
                         {"a/b.yaml", "!units[b]"},
                         {"a/x/b/b.yaml", "!units[b]"}}) {
    Write(row.given, UnitDoc("b"));
    EXPECT_EQ(IssuePaths(), row.expected) << row.given;
    Write(row.given, "");
  }
  Write("a/b/b.yaml", UnitDoc("b", "parent: a, members: {users: [pat]}"));
  EXPECT_EQ(IssuePaths(), "");
  Write("a/x/p.yaml", Doc("Profile", "p"));
  EXPECT_EQ(IssuePaths(), "!units[a]");
}

TEST_F(PolicyUnitsTest, AnOverlayMayOnlyTightenTheSandboxInEitherPlace) {
  for (const std::string mode :
       {"mode: workspace-write}", "}, permissions: {sandbox: workspace-write}"}) {
    Write("base.yaml",
          Doc("Profile", "base", "sandbox: {writableRoots: [a, b], protectedPaths: [p], " + mode));
    for (const Row& row :
         {Row{"sandbox: {mode: off}", "sandbox.mode"},
          {"sandbox: {mode: readonly}", "sandbox.mode"},
          {"permissions: {sandbox: off}", "permissions.sandbox"},
          {"permissions: {sandbox: read-only}, sandbox: {mode: off}", "sandbox.mode"},
          {"sandbox: {writableRoots: [a, c]}", "sandbox.writableRoots"}}) {
      Write("a/a.yaml", UnitDoc("a", std::string("overlay: {") + row.given + "}"));
      EXPECT_EQ(IssuePaths(), std::string("!units[a].overlay.") + row.expected) << mode;
    }
    Write(
        "a/a.yaml",
        UnitDoc("a",
                "overlay: {sandbox: {mode: read-only, writableRoots: [a], protectedPaths: [q]}}"));
    EXPECT_EQ(IssuePaths(), "");
    const Policy& policy = Loaded();
    const JsonValue merged = ResolveProfile(policy, "base", policy.FindUnit("a")).value();
    ExpectJson(merged, "sandbox",
               "{'mode':'read-only','writableRoots':['a'],'protectedPaths':['p','q']}");
    EXPECT_EQ(SandboxModeOf(merged), "read-only");
  }
}

TEST_F(PolicyUnitsTest, AnOverlayMayOnlyTighten) {
  WriteRoot(R"(delegation: {envKeys: [TEAM, OLD]}
selfService: {catalog: [{name: wiki, url: w}, {name: docs, url: other}]})");
  Write("base.yaml", Doc("Profile", "base", R"(env: {OLD: a}, models: {allowed: [small, large]},
      permissions: {sandbox: workspace-write, allow: [a, b], ask: [a]},
      egress: {allowedDomains: [a, b]}, mcp: {servers: [{name: docs, url: d}]},
      telemetry: {otlpEndpoint: a, attributes: {org: a}})"));
  Write("a/a.yaml", UnitDoc("a", R"(overlay: {env: {TEAM: a}, models: {allowed: [small]},
      permissions: {mode: plan, sandbox: read-only, allow: [a], ask: [a, b], deny: [c]},
      egress: {allowedDomains: [a]}, mcp: {servers: [{url: w, name: wiki}]},
      telemetry: {attributes: {team: a}}, agents: {maxDepth: 1}})"));
  EXPECT_EQ(IssuePaths(), "");
  for (const Row& row : {Row{"permissions: {mode: acceptEdits}", "permissions.mode"},
                         {"permissions: {sandbox: off}", "permissions.sandbox"},
                         {"permissions: {allow: [c]}", "permissions.allow"},
                         {"permissions: {ask: [b]}", "permissions.ask"},
                         {"egress: {allowedDomains: [c]}", "egress.allowedDomains"},
                         {"egress: {presets: [c]}", "egress.presets"},
                         {"egress: {default: allow}", "egress.default"},
                         {"telemetry: {otlpEndpoint: b}", "telemetry.otlpEndpoint"},
                         {"telemetry: {logPrompts: true}", "telemetry.logPrompts"},
                         {"telemetry: {attributes: {org: b}}", "telemetry.attributes.org"},
                         {"env: {OLD: b}", "env.OLD"},
                         {"env: {NEW: ''}", "env.NEW"},
                         {"mcp: {servers: [{name: wiki, url: x}]}", "mcp.servers"},
                         {"mcp: {servers: [{name: docs, url: other}]}", "mcp.servers"},
                         {"models: {allowed: [huge]}", "models.allowed"},
                         {"models: {default: huge}", "models.default"},
                         {"agents: {maxDepth: 3}", "agents.maxDepth"},
                         {"hooks: {items: [{event: Stop, command: a}]}", "hooks.items"}}) {
    Write("a/a.yaml", UnitDoc("a", std::string("overlay: {") + row.given + "}"));
    EXPECT_EQ(IssuePaths(), std::string("!units[a].overlay.") + row.expected);
  }
  WriteRoot("delegation: {allowHooks: true}");
  EXPECT_EQ(IssuePaths(), "");
}

TEST_F(PolicyUnitsTest, AnOverlayIsComparedWithItsParentAndWithVariants) {
  Write("a/a.yaml", UnitDoc("a", "parent: b, overlay: {permissions: {mode: default}}"));
  Write("b/b.yaml", UnitDoc("b", "overlay: {permissions: {mode: plan}}"));
  EXPECT_EQ(IssuePaths(), "!units[a].overlay.permissions.mode");
  Write("b/b.yaml", UnitDoc("b"));
  Write("p.yaml", Doc("Profile", "p", "permissions: {mode: plan}"));
  EXPECT_EQ(IssuePaths(), "");
  Write("e.yaml",
        Doc("Experiment", "e", "rings: [ga], variants: [{name: a, weight: 1, profile: p}]"));
  EXPECT_EQ(IssuePaths(), "!units[a].overlay.permissions.mode");
}

TEST_F(PolicyUnitsTest, AnOverlayIsComparedWithTheNearestAncestorThatSetsTheField) {
  Write("a/a.yaml", UnitDoc("a", "overlay: {permissions: {ask: [x]}}"));
  Write("b/b.yaml", UnitDoc("b", "parent: a, overlay: {permissions: {deny: [y]}}"));
  Write("c/c.yaml", UnitDoc("c", "parent: b, overlay: {permissions: {ask: [z]}}"));
  EXPECT_EQ(IssuePaths(), "!units[c].overlay.permissions.ask");
}

TEST_F(PolicyUnitsTest, OverlaysThatAreTooLargeToCompareRefuseThePolicy) {
  Write("base.yaml", Doc("Profile", "base", "env: {A: " + Repeated("x", 1'000'000) + "}"));
  WriteRoot("delegation: {envKeys: [B]}");
  for (int i = 0; i < 40; ++i) {
    const std::string name = "u" + std::to_string(i);
    Write(name + "/unit.yaml", UnitDoc(name, "overlay: {env: {B: b}}"));
  }
  EXPECT_THAT(Loaded().issues.at(0).ToString(), HasSubstr("too large to compare"));
  EXPECT_TRUE(Loaded().Refusal());
}

}  // namespace
}  // namespace api::policy
