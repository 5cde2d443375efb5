#include <absl/strings/str_format.h>

#include "api/policy/assign.h"
#include "tests/api/policy/fixture.h"

namespace api::policy {
namespace {

class PolicySimpleTest : public PolicyTest {
 protected:
  PolicySimpleTest() {
    for (const char* file : {"gateway.yaml", "base.yaml", "ga.yaml"}) {
      Write(file, "");
    }
    WriteRoot(R"(gateway: https://ai.example.com
tools: {claude-code: 2.1.280, codex: {version: 0.99.0, model: code}}
provider: {name: vertex, project: p, region: us-east5}
models: {default: [a/b, bedrock/c], code: openai/d})");
  }
};

TEST_F(PolicySimpleTest, M04OneFileMakesAGatewayAProfileAndRings) {
  ASSERT_EQ(IssuePaths(), "");
  const Policy& policy = Loaded();
  EXPECT_EQ(RingOf(policy, "carol@example.com", {})->name, "ring1-canary");
  EXPECT_EQ(RingOf(policy, "alice@example.com", {})->name, "ring3-ga");
  for (const Row& row :
       {Row{"name", "'acme-gateway'"},
        {"protocols.codex", "'openai-responses'"},
        {"models.code", "{'upstream':'openai','model':'d'}"},
        {"models.default.targets",
         "[{'upstream':'vertex','model':'a/b'},{'upstream':'bedrock','model':'c','priority':1}]"},
        {"upstreams.vertex.url", "'https://us-east5-aiplatform.googleapis.com'"}}) {
    ExpectJson(policy.gateway->json, row.given, row.expected);
  }
  for (const Row& row :
       {Row{"harnesses.claude-code", "{'version':'2.1.280'}"},
        {"models", "{'default':'default','allowed':['code','default'],'enforce':true}"},
        {"permissions",
         "{'mode':'default','disableBypass':true,'sandbox':'workspace-write','deny':['Read(./"
         ".env)', 'Read(./.env.*)', 'Read(./secrets/**)', 'Read(~/.aws/**)', 'Read(~/.ssh/**)']}"},
        {"mcp.managedOnly", "true"},
        {"hooks.managedOnly", "true"},
        {"telemetry.enabled", "true"}}) {
    ExpectJson(policy.FindProfile("default")->json, row.given, row.expected);
  }
}

TEST_F(PolicySimpleTest, PresetsChooseRingsTeamAndSafety) {
  for (const Row& row :
       {Row{"rollout: fast", "ring0-team:0 ring1-ga:0 "},
        {"safety: standard", "ring0-team:0 ring1-canary:5 ring2-early:25 ring3-ga:0 "},
        {"rollout: careful",
         "ring0-team:0 ring1-canary:1 ring2-early:5 ring3-broad:25 ring4-ga:0 "}}) {
    WriteRoot(row.given);
    std::string rings;
    for (const Ring& ring : Loaded().rings) {
      rings += absl::StrFormat("%s:%g ", ring.name, ring.percent);
    }
    EXPECT_EQ(rings, row.expected);
  }
  for (const Row& row :
       {Row{"team: [a@example.com, b]", "{'users':['a@example.com'],'groups':['b']}"},
        {"rollout: fast\nidentity: {adminGroups: [c]}", "{'groups':['c']}"},
        {"safety: relaxed", "{'groups':['acme-ai-platform']}"}}) {
    WriteRoot(row.given);
    ExpectJson(Loaded().rings.at(0).json, "membership", row.expected);
  }
  ExpectJson(Loaded().profiles.at(0).json, "permissions.mode", "'acceptEdits'");
  WriteRoot("safety: strict\ngateway: https://ai.example.com:8443/v1");
  ExpectJson(Loaded().profiles.at(0).json, "egress.allowedDomains",
             "['ai.example.com','github.com','*.githubusercontent.com']");
}

TEST_F(PolicySimpleTest, OwnDocumentsMergeOverGeneratedOnes) {
  Write("own.yaml",
        Doc("Ring", "ring1-canary", "membership: {groups: [a]}") +
            Doc("Gateway", "acme-gateway", "models: {default: {upstream: openai, model: e}}"));
  EXPECT_EQ(IssuePaths(), "");
  EXPECT_EQ(Loaded().rings.at(1).file, "own.yaml");
  ExpectJson(Loaded().rings.at(1).json, "membership", "{'groups':['a'],'percent':5}");
  ExpectJson(Loaded().gateway->json, "models.default", "{'upstream':'openai','model':'e'}");
}

TEST_F(PolicySimpleTest, MistakesPointToTheRoot) {
  for (const Row& row : {Row{"rollout: slow", "unknown rollout"},
                         {"provider: other", "unknown provider"},
                         {"safety: none", "unknown safety"},
                         {"provider: vertex", "vertex requires"},
                         {"models: {fast: a}", "models needs the alias `default`"},
                         {"tools: {codex: {pin: 1}}", "unknown field"}}) {
    WriteRoot(row.given);
    EXPECT_THAT(LoadError(), HasSubstr(std::string("halos.yaml:2: ") + row.expected));
  }
  WriteRoot("gateway: https://ai.example.com\ntools:\n  codex: 2.10");
  EXPECT_THAT(Loaded().issues.at(0).ToString(),
              HasSubstr("halos.yaml:4: error: profiles[default].harnesses.codex.version"));
}

}  // namespace
}  // namespace api::policy
