// What is valid YAML and unlikely to be meant gives a warning, and what is meant gives none.

#include "api/policy/snapshot.h"
#include "tests/api/policy/fixture.h"

namespace api::policy {
namespace {

class PolicySlipTest : public PolicyTest {
 protected:
  // Each row continues `head`, and expects the start of its only issue after the file's name.
  void ExpectWarnings(const std::string& file, const std::string& head,
                      std::initializer_list<Row> rows) {
    for (const Row& row : rows) {
      Write(file, head + row.given);
      std::string issues;
      for (const Issue& issue : Loaded().issues) {
        issues += issue.ToString().substr(file.size() + 1) + "\n";
      }
      EXPECT_THAT(issues, testing::StartsWith(row.expected)) << row.given;
      EXPECT_EQ(Loaded().issues.size(), *row.expected == '\0' ? 0U : 1U) << row.given << issues;
    }
  }
};

TEST_F(PolicySlipTest, AFieldThatDecidesIsNotCommentedOutOrBlankInSilence) {
  ExpectWarnings(
      "t.yaml", "apiVersion: halos.dev/v1\nkind: Toggle\nname: t\nexpires: 2999-01-01\n",
      {{"rules:\n  - name: a\n    # groups: [x]\n",
        "7: error: toggles[t].rules[0].groups: the rule's only condition is"},
       {"rules:\n  - percent: 5\n    # groups: [x]\n",
        "7: warning: toggles[t].rules[0].groups: the field is"},
       {"rules:\r\n  - name: a\r\n#    percent: 5 # few\r\n",
        "7: error: toggles[t].rules[0].percent"},
       {"rules:\n  - {name: a} # users: [x]\n", "6: error: toggles[t].rules[0].users"},
       {"rules:\n  # - name: a\n  #   effect: off\n  - name: b\n",
        "6: warning: toggles[t].rules: an entry is"},
       {"rules:\n  - users:\n      - a\n      # - b\n",
        "8: warning: toggles[t].rules[0].users: an"},
       {"rules:\n  - groups: [\n      a,\n      # b,\n    ]\n",
        "8: warning: toggles[t].rules[0].groups"},
       {"# rules:\n#   - effect: off\n", "5: warning: toggles[t].rules: the field is"},
       {"---\n# kind: Ring\n# rules: []\n", "6: warning: a Ring in \"t.yaml\" is commented out"},
       {"rules:\n", "5: warning: toggles[t].rules: the value is blank"},
       {"rules:\n  - users:\n      - a\n      -\n", "8: warning: toggles[t].rules[0].users[1]"},
       {"rules:\n  - percent: 5\n    # percent: 10\n", ""},
       {"rules:\n  - percent: 5\n    # users: nobody has asked for it yet\n# owner: a\n", ""},
       {"rules:\n  - users: [a]\n    # - this rule is for one person only\n", ""},
       {"description: |\n  # rules:\n  text\nowner:\n", ""}});
}

TEST_F(PolicySlipTest, ValuesThatYamlReadsOtherwiseGiveAWarning) {
  ExpectWarnings(
      "p.yaml", "apiVersion: halos.dev/v1\nkind: Profile\nname: p\n",
      {{"permissions: {deny: [Bash(a, b)]}",
        "4: warning: profiles[p].permissions.deny[0]: the bracket"},
       {"permissions:\n  deny:\n    - Read(a), Read(b)",
        "6: warning: profiles[p].permissions.deny[0]: this is one"},
       {"permissions: {deny: [WebFetch WebSearch]}",
        "4: warning: profiles[p].permissions.deny[0]: this is one"},
       {"permissions:\n  deny:\n    - Bash(rm:*), WebSearch",
        "6: warning: profiles[p].permissions.deny[0]: this is one"},
       {"permissions: {deny: [\"Read(secrets\\new)\"]}",
        "4: warning: profiles[p].permissions.deny[0]: the value has a tab or a line break"},
       {"egress: {deniedDomains: [a.com b.com]}",
        "4: warning: profiles[p].egress.deniedDomains[0]: this is one"},
       {"sandbox:\n  protectedPaths:\n    - /a, /b",
        "6: warning: profiles[p].sandbox.protectedPaths[0]: this is one"},
       {"env: {A: \"C:\\temp\"}", "4: warning: profiles[p].env.A: the value has a control"},
       {"env: {A: 20,000}", "4: warning: profiles[p].env.000: a comma splits"},
       {"env: {A\u200B: b}", "4: warning: profiles[p].env.A\\u200b: the value has a no-break"},
       {"env: {A: 025, B: !!str 1}\ninstructions: “Be\u00A0brief”, and\n  kind", ""},
       {"permissions:\n  deny:\n    - Bash(echo $(a), b)", ""}});
  ExpectWarnings("halos.yaml", "org: acme\nidentity:\n",
                 {{"  adminGroups: ['CN=a,DC=b', Domain Admins]", ""},
                  {"  adminGroups: [CN=a,DC=b]", "3: warning: identity.adminGroups[1]: a comma"},
                  {"  adminGroups: ['a ']", "3: warning: identity.adminGroups[0]: the blanks"},
                  {"  adminGroups: [a]\n  roles: {viewer: [A]}",
                   "4: warning: identity.roles.viewer[0]: \"A\" is written"}});
  ExpectWarnings("halos.yaml", "org: acme\n",
                 {{"mcp: {quorum: '2'}", "2: warning: mcp.quorum: gateways expect"},
                  {"mcp: {servers: [{rings: ga}]}", "2: warning: mcp.servers[0].rings: gateways"},
                  {"mcp: {servers: [{rings: [ga], version: 025}]}", ""}});
}

TEST_F(PolicySlipTest, ALoginRuleThatAdmitsNobodyStaysAndIsReported) {
  const std::string rows[][3] = {
      {"allowedDomains: example.com", "{'allowedDomains':['example.com']}", ""},
      {"allowedDomains: ", "{'allowedDomains':[]}", "?identity.allowedDomains"},
      {"allowedDomains: [~]", "{'allowedDomains':[]}", "?identity.allowedDomains"},
      {"allowedDomains: ''", "{'allowedDomains':['']}", "!identity.allowedDomains[0]"},
      {"allowedDomains: ['@a.com']", "{'allowedDomains':['@a.com']}",
       "!identity.allowedDomains[0]"},
      {"allowedDomains: ['*.a.com']", "{'allowedDomains':['*.a.com']}",
       "!identity.allowedDomains[0]"},
      {"requiredClaims: {a.b: [x y, z], c: true, d: 1.10}",
       "{'requiredClaims':{'a.b':['x y','z'],'c':['true'],'d':['1.10']}}", ""},
      {"requiredClaims: {a: }", "{'requiredClaims':{'a':[]}}", "?identity.requiredClaims.a"},
      {"requiredClaims: {a: []}", "{'requiredClaims':{'a':[]}}", "?identity.requiredClaims.a"},
      {"requiredClaims: {a: ''}", "{'requiredClaims':{'a':['']}}", "!identity.requiredClaims.a[0]"},
      {"requiredClaims: ", "{'requiredClaims':{}}", "?identity.requiredClaims"},
      {"scopes: [a], caFile: ca.pem", "{'scopes':['a'],'caFile':'ca.pem'}", ""},
      {"scopes: [a b]", "{'scopes':['a b']}", "!identity.scopes[0]"}};
  for (const auto& [given, json, issues] : rows) {
    SCOPED_TRACE(given);
    WriteRoot("identity: {" + given + "}");
    EXPECT_EQ(IssuePaths(), issues);
    ExpectJson(ReadSnapshot(WriteSnapshot(Loaded())).value()->root.json, "identity", json);
  }
  WriteRoot("identity: {allowedDomains: []}");
  EXPECT_THAT(Loaded().issues.at(0).message, HasSubstr("nobody can log in"));
}

TEST_F(PolicySlipTest, AnIssuerThatServesEverybodyNeedsARestriction) {
  const std::string entra = "https://login.microsoftonline.com/";
  for (const std::string& issuer :
       Names{"https://accounts.google.com", "https://GitLab.com/", entra + "common/v2.0",
             entra + "organizations/v2.0", entra + "consumers/v2.0",
             entra + "9188040d-6c67-4c5b-b112-36a304b66dad/v2.0"}) {
    WriteRoot("identity:\n  issuer: " + issuer);
    EXPECT_EQ(IssuePaths(), "identity.issuer") << issuer;
    WriteRoot("identity:\n  issuer: " + issuer + "\n  requiredClaims: {email_verified: true}");
    EXPECT_EQ(IssuePaths(), "identity.issuer") << issuer;
    for (const char* rule : {"allowedDomains: example.com", "requiredClaims: {tid: a}"}) {
      WriteRoot("identity:\n  issuer: " + issuer + "\n  " + rule);
      EXPECT_EQ(IssuePaths(), "") << issuer;
    }
  }
  for (const std::string& issuer :
       Names{"https://gitlab.com.example.com", entra + "a-tenant/v2.0"}) {
    WriteRoot("identity:\n  issuer: " + issuer);
    EXPECT_EQ(IssuePaths(), "") << issuer;
  }
}

TEST_F(PolicySlipTest, AFieldThatCannotCountIsNamed) {
  WriteRoot("identity:\n  clientID: halo");
  EXPECT_EQ(IssuePaths(), "?identity.clientID");
  WriteRoot("");
  Write("gateway.yaml", Doc("Gateway", "main", R"(baseURL: "https://ai.example.com", budgets: [
      {name: a, scope: org, window: day, period: 168h, limitUSD: 1, action: enforce}])"));
  EXPECT_THAT(IssuePaths(), HasSubstr("budgets[0].period"));
}

TEST_F(PolicySlipTest, ADamagedDocumentIsNeverTakenForAnotherTools) {
  for (const char* text :
       {"apiVersion: halos.dev/v1\nkind: Rnig\nname: r\ncolour: red", "kind: ring\ncolour: red",
        "apiVersion: Halos.dev/v1\nmetadata: {name: r}", "name: r\nKind: Rnig\norder: 1",
        "permissions: {deny: [a]}", "identity: {adminGroups: [a]}", "- kind: Ring\n  name: r",
        "stages: [a]\n---\nkind: Ring", "apiVersion: halos.dev/v1\nname: {{ .name }}: [",
        "kind: Ring\nname: ["}) {
    for (const std::string file : {"r.yaml", ".r.yaml"}) {
      Write(file, text);
      EXPECT_THAT(LoadError(), testing::StartsWith(file + ":")) << text;
      Write(file, "");
    }
  }
  Write(".r.yaml", "ring:\n  apiVersion: halos.dev/v1\n  kind: Ring");
  EXPECT_THAT(Loaded().issues.at(0).message, HasSubstr("Halo skips \".r.yaml\""));
}

TEST_F(PolicySlipTest, ADocumentThatIsNestedOrPastedFailsTheLoad) {
  for (const char* text :
       {"Our ring:\n  apiVersion: halos.dev/v1\n  kind: Ring", "+apiVersion: halos.dev/v1\n+a: b",
        "apiVersion: v1\nkind: List\nitems: [{apiVersion: halos.dev/v1, kind: Ring}]",
        "apiversion: halos.dev/v1\nkind: Rnig\ncolour: red"}) {
    Write("r.yaml", text);
    EXPECT_THAT(LoadError(), testing::StartsWith("r.yaml:")) << text;
  }
}

TEST_F(PolicySlipTest, EscapesOfAnEmojiCountOnlyWithinDoubleQuotes) {
  Write("base.yaml", Doc("Profile", "base", R"(env: {A: "a\ud83d\ude00\uD83D\uDE00b",
      B: '\ud83d\ude00', C: \ud83d\ude00, D: "\\ud83d\\ude00"})"));
  ExpectJson(Loaded().profiles.at(0).json, "env",
             R"({'A':'a😀😀b','B':'\\ud83d\\ude00','C':'\\ud83d\\ude00','D':'\\ud83d\\ude00'})");
}

}  // namespace
}  // namespace api::policy
