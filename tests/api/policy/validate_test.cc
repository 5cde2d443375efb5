#include <absl/strings/str_format.h>
#include <openssl/evp.h>
#include <openssl/pem.h>

#include "engine/base/bytes.h"
#include "engine/base/sha256.h"
#include "tests/api/policy/fixture.h"

namespace api::policy {
namespace {

class PolicyValidateTest : public PolicyTest {
 protected:
  // Puts each row in place of the `$` in `text`, and expects its one issue below `prefix`, or none.
  void ExpectIssues(const std::string& file, const std::string& text, const std::string& prefix,
                    std::initializer_list<Row> rows) {
    for (const Row& row : rows) {
      Write(file, std::string(text).replace(text.find('$'), 1, row.given));
      EXPECT_EQ(IssuePaths(), *row.expected == '\0' ? "" : prefix + row.expected) << row.given;
    }
  }
};

TEST_F(PolicyValidateTest, MistakesInRingsAndProfilesAreListed) {
  ExpectIssues("a.yaml", Doc("Ring", "r", "<<: {profile: base}, $"), "rings[r].",
               {{"membership: {percent: 100}, posture: off", ""},
                {"membership: {percent: 101}", "membership.percent"},
                {"profile: gone", "profile"},
                {"versionGate: on", "versionGate"},
                {"order: 10, membership: {default: true}", "membership.default"}});
  const std::string fields = "profile: base, membership: {percent: 60, users: [pat]}";
  Write("a.yaml", Doc("Ring", "A", fields) + Doc("Ring", "b", fields));
  EXPECT_EQ(IssuePaths(), "rings[A].name rings[b].order rings[b].membership.users rings");
  Write("a.yaml", "");
  ExpectIssues(
      "base.yaml", Doc("Profile", "base", "$"), "profiles[base].",
      {{"harnesses: {codex: {version: latest}}", "harnesses.codex.version"},
       {"harnesses: {codex: {}}", "harnesses.codex.version"},
       {"harnesses: {vim: {version: 1.0.0}}", "harnesses.vim"},
       {"models: {allowed: [gone]}", "models.allowed[0]"},
       {"models: {default: large, allowed: [small], enforce: true}", "models.default"},
       {"permissions: {mode: bypassPermissions}", "permissions.mode"},
       {"permissions: {sandbox: off, sandboxRequired: true}", "permissions.sandboxRequired"},
       {"harnesses: {codex: {version: 1.0.0-rc.1, model: small}}", ""}});
  Write("gateway.yaml", "");
  Write("ga.yaml", "");
  EXPECT_EQ(IssuePaths(), "gateway rings");
}

TEST_F(PolicyValidateTest, MistakesInOtherDocumentsAreListed) {
  ExpectIssues("a.yaml",
               Doc("Experiment", "e", "<<: {rings: [ga], variants: [&v {name: a, weight: 1}]}, $"),
               "experiments[e].",
               {{"status: live", "status"},
                {"rings: [gone]", "rings[0]"},
                {"sampleRate: 5", "sampleRate"},
                {"variants: [*v, *v]", "variants[1].name"},
                {"variants: [{name: a}]", "variants"}});
  ExpectIssues("a.yaml",
               Doc("Rollout", "r", "steps: [{name: a, <<: {strategy: progressive, ring: ga}, $}]"),
               "rollouts[r].",
               {{"bake: 1.5d", "steps[0].bake"},
                {"bake: -1h", "steps[0].bake"},
                {"bake: 999999d", "steps[0].bake"},
                {"ring: ''", "steps[0].ring"},
                {"strategy: canary", "experiment"},
                {"bake: 1h30m", ""}});
  EXPECT_TRUE(ParseBake("14d") == std::chrono::hours(336));
  ExpectIssues("gateway.yaml", Doc("Gateway", "g", "<<: {baseURL: 'https://example.com'}, $"),
               "gateway.",
               {{"baseURL: example.com", "baseURL"},
                {"models: {a: {upstream: gone, model: m}}", "models.a.upstream"},
                {"models: {a: {}}", "models.a"},
                {"models: {a: {model: m}}", "models.a"},
                {"engine: external, models: {a: {model: m}}", ""},
                {"upstreams: {v: {kind: vertex, region: global}}", "upstreams.v.project"},
                {"budgets: [{name: b, scope: org, window: day, action: warn}]", "budgets[0]"},
                {"budgets: [{name: b, scope: group, window: day, limitUSD: 1, action: warn}]",
                 "budgets[0].groups"},
                {"budgets: [{name: b, scope: org, window: rolling, limitUSD: 1, action: warn}]",
                 "budgets[0].period"}});
}

TEST_F(PolicyValidateTest, AToggleIsStaleAfterItsLastDay) {
  ExpectIssues("a.yaml", Doc("Toggle", "t", "$"), "",
               {{"", "?toggles[t].expires"},
                {"expires: 2030-02-30", "toggles[t].expires"},
                {"expires: 2030-12-31", ""}});
  EXPECT_TRUE(Loaded().IssuesAt(*engine::ParseTimestamp("2030-12-31T23:59:59Z")).empty());
  EXPECT_THAT(Loaded().IssuesAt(*engine::ParseTimestamp("2031-01-01T00:00:00Z")).at(0).ToString(),
              HasSubstr("a.yaml:2: warning: toggles[t].expires"));
}

TEST_F(PolicyValidateTest, ArtifactsMustExistAndMatchTheirDigest) {
  Write("skill/a.md", "text");
  const auto hex = [](const std::string& text) { return engine::ToHex(engine::Sha256Of(text)); };
  Write("other/a.md", "edited");
  ExpectIssues(
      "halos.yaml",
      absl::StrFormat("org: a\nsupplyChain: {artifacts: [{name: s, path: $, digest: 'sha256:%s'}]}",
                      hex(hex("text") + "  a.md\n")),
      "supplyChain.artifacts",
      {{"skill", ""},
       {"skill/a.md", ""},
       {"other", "[s].digest"},
       {"gone", "[s]"},
       {".", "[s]"},
       {Path("skill").c_str(), "[s]"}});
}

TEST_F(PolicyValidateTest, UnsafeWorkloadIssuersRefuseThePolicy) {
  WriteRoot("workloads: {}");
  EXPECT_EQ(IssuePaths(), "!workloads.audience");
  ExpectIssues("halos.yaml", R"(org: a
workloads: {audience: a, issuers: [{name: a, url: 'https://gitlab.com'},
  {<<: {name: b, url: 'https://ci.example.com', tenantClaim: t}, $}]})",
               "!workloads.issuers[1].",
               {{"", ""},
                {"name: a", "name"},
                {"url: 'https://gitlab.com', tenantClaim: project_id", "url"},
                {"url: 'http://127.0.0.1:81/a'", ""},
                {"url: 'http://127.0.0.1.example.com'", "url"},
                {"url: 'https://example.com/?a'", "url"},
                {"url: 'https://example.com/#a'", "url"},
                {"tenantClaim: ''", "tenantClaim"},
                {"url: 'https://Accounts.Google.com:443'", "tenantClaim"},
                {"url: 'https://sts.windows.net/a/', tenantClaim: tid", ""},
                {"url: 'https://oidc.circleci.com/org/a', tenantClaim: ''", ""},
                {"url: 'https://gitlab.com.example.com', tenantClaim: ''", "tenantClaim"}});
}

TEST_F(PolicyValidateTest, UnsafeWorkloadRulesRefuseThePolicy) {
  ExpectIssues("halos.yaml", R"(org: a
workloads: {audience: a, issuers: [{name: gh, url: 'https://token.actions.githubusercontent.com'}],
  rules: [&a {name: a, issuer: gh, match: &pin {repository_id: 7}, subject: 'workload:{sub}'},
          {<<: [{name: b}, *a], $}]})",
               "!workloads.rules[1].",
               {{"match: {repository: acme/*, ref: 'v[0-9a][^x]?\\[*'}, maxTTLSeconds: 3600", ""},
                {"name: a", "name"},
                {"issuer: gone", "issuer"},
                {"match: {}", "match"},
                {"match: {ref: main}", "match"},
                {"match: {repository: acme*}", "match"},
                {"match: {repository: '*/*'}", "match"},
                {"match: {repository: ''}", "match"},
                {"match: {<<: *pin, ref: '[a'}", "match.ref"},
                {"match: {<<: *pin, ref: '[a-]'}", "match.ref"},
                {"match: {<<: *pin, ref: 'a\\'}", "match.ref"},
                {"subject: alice", "subject"},
                {"subject: 'workload:'", "subject"},
                {"subject: 'workload:}a{'", "subject"},
                {"maxTTLSeconds: 3601", "maxTTLSeconds"},
                {"maxTTLSeconds: -1", "maxTTLSeconds"}});
}

TEST_F(PolicyValidateTest, ReservedVariablesCannotBeDelegated) {
  ExpectIssues("halos.yaml", "org: a\ndelegation: {envKeys: [$]}", "!delegation.envKeys",
               {{"TEAM, MY_PATH, HOMEPAGE, NODE", ""},
                {"path", "[0]"},
                {"A, x_api_key", "[1]"},
                {"Ld_Preload", "[0]"},
                {"PYTHON", "[0]"},
                {"CLOUD_ML_REGION", "[0]"},
                {"PATH=a", "[0]"}});
}

// Frees `key`.
std::string PublicKeyField(EVP_PKEY* key) {
  BIO* pem = BIO_new(BIO_s_mem());
  PEM_write_bio_PUBKEY(pem, key);
  char* text = nullptr;
  const auto size = static_cast<std::size_t>(BIO_get_mem_data(pem, &text));
  std::string field = "publicKey: ";
  engine::AppendJsonText({text, size}, field);
  BIO_free(pem);
  EVP_PKEY_free(key);
  return field;
}

TEST_F(PolicyValidateTest, UnsafeAgentsRefuseThePolicy) {
  ExpectIssues(
      "halos.yaml", "org: a\nagents: {$}", "!agents.",
      {{"maxDepth: 5, actors: [{name: a, harnesses: [opencode], models: [small]}]", ""},
       {"maxDepth: 6", "maxDepth"},
       {"maxTTLSeconds: 3601", "maxTTLSeconds"},
       {"allowedModels: [gone]", "allowedModels[0]"},
       {"allowedModels: [small], actors: [{name: a, models: [large]}]", "actors[0].models"},
       {"actors: [{name: a}, {name: a}]", "actors[1].name"},
       {"actors: [{name: a, harnesses: [vim]}]", "actors[0].harnesses[0]"}});
  ExpectIssues("halos.yaml",
               "org: a\nagents: {remote: [{name: a, <<: {cardURL: 'https://example.com/a', digest: "
               "'sha256:" +
                   Repeated("a", 64) + "'}, $}]}",
               "!agents.remote[0].",
               {{"rings: [ga]", ""},
                {"cardURL: 'http://example.com'", "cardURL"},
                {"cardURL: 'https://a:b@example.com'", "cardURL"},
                {"jwksURL: 'https://example.com/#a'", "jwksURL"},
                {"digest: 'sha256:ab'", "digest"},
                {"rings: [gone]", "rings[0]"},
                {"units: [gone]", "units[0]"},
                {"publicKey: text", "publicKey"},
                {PublicKeyField(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519")).c_str(), ""},
                {PublicKeyField(EVP_EC_gen("P-256")).c_str(), ""},
                {PublicKeyField(EVP_EC_gen("P-384")).c_str(), ""},
                {PublicKeyField(EVP_EC_gen("P-521")).c_str(), "publicKey"},
                {PublicKeyField(EVP_RSA_gen(2048)).c_str(), ""},
                {PublicKeyField(EVP_RSA_gen(1024)).c_str(), "publicKey"}});
}

TEST_F(PolicyValidateTest, ManyIssuesDoNotHideARefusal) {
  Write("a.yaml",
        Doc("Experiment", "e", "rings: [" + Repeated("gone,", 2000) + "]") + Doc("Unit", "u"));
  const Policy& policy = Loaded();
  EXPECT_EQ(policy.issues.size(), 1001U);
  EXPECT_TRUE(policy.Refusal());
}

}  // namespace
}  // namespace api::policy
