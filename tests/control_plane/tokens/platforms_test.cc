// The tokens that Kubernetes, GitLab and Azure really issue, and groups as directories name them.

#include <absl/strings/str_format.h>

#include "tests/control_plane/scim/calls.h"
#include "tests/control_plane/tokens/fixture.h"
#include "tests/control_plane/tokens/private_issuer.h"

namespace plane {
namespace {

class PlatformTokenTest : public TokenPlane {
 protected:
  // Adds a rule for the issuer `other`, whose tenant is in `tenant_claim`.
  void AddRule(const std::string& tenant_claim, const std::string& rule) {
    Replace("policy/halos.yaml", "tenantClaim: tenant", "tenantClaim: " + tenant_claim);
    Replace("policy/halos.yaml", R"(match: {tenant: "12345678901"}, subject: "workload:cloud")",
            rule);
  }

  Answer ExchangeWith(const std::string& claims) {
    return ExchangeOn(a(), CiToken(absl::StrFormat(R"({"aud":["special"],"iss":"%s",%s})",
                                                   other_issuer.issuer(), claims)));
  }

  static std::vector<std::string> DirectoryNames(int count) {
    std::vector<std::string> names;
    names.reserve(count);
    for (int i = 0; i < count; ++i) {
      names.push_back(absl::StrFormat("%08d-6c67-4c5b-b112-36a304b66dad", i));
    }
    return names;
  }
};
ON_STORES(PlatformTokenTest, "Files");

TEST_P(PlatformTokenTest, RulesAndSubjectsTakePathsIntoClaims) {
  AddRule("kubernetes.io.namespace", R"(match: {kubernetes.io.namespace: builds},
       subject: "workload:k8s:{kubernetes.io.serviceaccount.name}")");
  Start();
  EXPECT_EQ(ExchangeWith(R"("kubernetes.io":{"namespace":"builds","serviceaccount":{"name":"ci"}})")
                .At("/subject"),
            "workload:k8s:ci");
  EXPECT_THAT(a().Get("/api/v1/audit").body,
              HasSubstr(R"("claim.kubernetes.io.namespace":"builds")"));
  EXPECT_EQ(ExchangeWith(R"("kubernetes.io":{"serviceaccount":{"name":"ci"}})").status, 400);
  EXPECT_EQ(
      ExchangeWith(R"("kubernetes.io":{"namespace":"web","serviceaccount":{"name":"ci"}})").status,
      400);
  Must(a().server->Stop());
  EXPECT_THAT(a().server->process().Stderr(),
              testing::ContainsRegex("rule cloud: .*kubernetes.io.namespace.* is missing"));
}

TEST_P(PlatformTokenTest, TheLogHasTheIssuerAndTheAudienceThatWereFound) {
  flags["log-level"] = "info";
  Start();
  EXPECT_EQ(ExchangeOn(a(), CiToken(R"({"iss":"https://unlisted.example.com/"})")).status, 400);
  EXPECT_EQ(ExchangeOn(a(), CiToken(R"({"aud":"another-audience"})")).status, 400);
  Must(a().server->Stop());
  EXPECT_THAT(a().server->process().Stderr(),
              testing::AllOf(HasSubstr("unlisted.example.com"), HasSubstr("another-audience")));
}

TEST_P(PlatformTokenTest, ListsNumbersAndBooleansMatch) {
  AddRule("tid", R"(match: {tid: 9007199254740993, roles: Halo.*, protected: true},
       subject: "workload:{tid}")");
  Start();
  const auto exchange = [this](const char* tid, const char* roles, const char* is_protected) {
    return ExchangeWith(
        absl::StrFormat(R"("tid":%s,"roles":%s,"protected":%s)", tid, roles, is_protected));
  };
  EXPECT_EQ(exchange("9007199254740993", R"([null,"Other","Halo.Use"])", "true").At("/subject"),
            "workload:9007199254740993");
  EXPECT_THAT(a().Get("/api/v1/audit").body, HasSubstr(R"("claim.roles":"Halo.Use")"));
  EXPECT_EQ(exchange("9007199254740993", R"("Halo.Use")", R"("true")").status, 200);
  EXPECT_EQ(exchange("9007199254740992", R"("Halo.Use")", "true").status, 400);
  EXPECT_EQ(exchange("9007199254740993", R"("Halo.Use")", "false").status, 400);
  for (const char* roles : {"[]", R"(["Other"])", R"([["Halo.Use"]])", R"({"Halo.Use":1})"}) {
    EXPECT_EQ(exchange("9007199254740993", roles, "true").status, 400) << roles;
  }
}

TEST_P(PlatformTokenTest, APrefixUpToASlashOrColonPinsTheTenant) {
  AddRule("sub", R"(match: {sub: "system:serviceaccount:builds:*"}, subject: "workload:{sub}")");
  Replace("policy/halos.yaml", "acme/*", "acme/**");
  Start();
  EXPECT_EQ(ExchangeWith(R"("sub":"system:serviceaccount:builds:ci")").status, 200);
  EXPECT_EQ(ExchangeWith(R"("sub":"system:serviceaccount:builds2:ci")").status, 400);
  EXPECT_EQ(ExchangeOn(a(), CiToken(R"({"repository":"acme/team/app"})")).At("/subject"),
            "workload:ci:acme/team/app");
  EXPECT_EQ(ExchangeOn(a(), CiToken(R"({"repository":"acme2/app"})")).status, 400);
}

TEST_P(PlatformTokenTest, APrefixThatAllTenantsShareIsRefused) {
  AddRule("sub", R"(match: {sub: "HERE"}, subject: "workload:{sub}")");
  const auto check = [this](const std::string& pattern) {
    Replace("policy/halos.yaml", "{sub: \"HERE\"}", "{sub: \"" + pattern + "\"}");
    const auto run = Must(support::RunHalo({"policy", "check", PathOf("policy")}));
    Replace("policy/halos.yaml", "{sub: \"" + pattern + "\"}", "{sub: \"HERE\"}");
    return run.exit.code;
  };
  for (const char* pattern :
       {"system:serviceaccount:*", "system:serviceaccount:builds*", "system:*", "repo:*/*",
        "project_path:**", "spiffe://**", "arn:aws:iam::*", "**", "acme**", "*:builds:*"}) {
    EXPECT_EQ(check(pattern), 1) << pattern;
  }
  for (const char* pattern : {"repo:acme/*:ref:refs/heads/main", "project_path:acme/**",
                              "spiffe://example.com/**", "arn:aws:iam::123456789012:role/*"}) {
    EXPECT_EQ(check(pattern), 0) << pattern;
  }
}

TEST_P(PlatformTokenTest, OnlyAnIssuerWithAllowReuseTakesATokenAgain) {
  Replace("policy/halos.yaml", "tenantClaim: repository",
          "tenantClaim: repository, allowReuse: true");
  Start();
  const std::string token = CiToken(R"({"jti":null,"uti":"u1"})");
  const std::string first = CredentialIn(ExchangeOn(a(), token));
  EXPECT_THAT(LastAudit("workload.token.exchange"), Not(HasSubstr("reused")));
  EXPECT_NE(CredentialIn(ExchangeOn(a(), token)), first);
  EXPECT_THAT(LastAudit("workload.token.exchange"), HasSubstr("reused=true"));
  EXPECT_EQ(ExchangeWith(R"("jti":"j","tenant":12345678901)").status, 200);
  EXPECT_EQ(OAuthOutcome(ExchangeWith(R"("jti":"j","tenant":12345678901)")), kTokenReplayed);
  EXPECT_EQ(Revoke("subject", kAppWorkload).status, 200);
  EXPECT_THAT(OAuthOutcome(ExchangeOn(a(), token)), HasSubstr("is revoked"));
  Replace("policy/halos.yaml", ", allowReuse: true", "");
  EXPECT_EQ(OAuthOutcome(ExchangeOn(a(), token)), kTokenReplayed);
}

TEST_P(PlatformTokenTest, AnIssuerMayHaveAPrivateAuthorityAndWantAToken) {
  const PrivateIssuer cluster(store->directory(), support::KeySetText({&ci_key}), "pod-token");
  Replace("policy/halos.yaml", issuer.issuer() + '"', cluster.url() + "\", caFile: ''");
  portal["issuerTokenFiles"] = api::JsonObject{{cluster.url(), Write("token", "pod-token\n")}};
  Start();
  const auto exchange = [&] {
    return ExchangeOn(a(), CiToken(R"({"iss":")" + cluster.url() + "\"}")).status;
  };
  Write("token", "");
  EXPECT_EQ(exchange(), 503);
  Write("token", "pod-token");
  EXPECT_EQ(exchange(), 503);
  Replace("policy/halos.yaml", "''", cluster.ca_file());
  EXPECT_EQ(exchange(), 200);
  Replace("policy/halos.yaml", cluster.ca_file(),
          Write("other.crt", Must(support::MakeCertificate()).certificate));
  EXPECT_EQ(exchange(), 503);
}

TEST_P(PlatformTokenTest, NoCredentialIsIssuedThatHaloWouldRefuse) {
  const std::string named = api::CanonicalJson(api::JsonTexts(DirectoryNames(400)));
  Replace("policy/halos.yaml", "[viewers]", named);
  Replace("policy/halos.yaml", "groups: [ci]", "groups: " + named);
  Start();
  const std::string too_large = "400 invalid_grant: the credential would have 21";
  EXPECT_THAT(OAuthOutcome(DelegateOn(a(), SessionValue(kAlice, DirectoryNames(270)), "planner")),
              "200");
  EXPECT_THAT(OAuthOutcome(ExchangeOn(a(), CiToken())), testing::StartsWith(too_large));
  EXPECT_EQ(AuditCount("workload.token.exchange"), 0);
  // The largest credential that Halo issues works as a bearer token and fits into the form.
  std::string largest;
  for (int count = 295; largest.empty(); --count) {
    const Answer answer = DelegateOn(a(), SessionValue(kAlice, DirectoryNames(count)), "planner");
    ASSERT_TRUE(count < 295 || answer.status == 400);
    largest = answer.status == 200 ? CredentialIn(answer) : "";
  }
  EXPECT_EQ(EgressOn(a(), largest).At("/allow"), "true");
  EXPECT_THAT(OAuthOutcome(DelegateOn(a(), largest, "reviewer")),
              HasSubstr("the credential would have"));
}

TEST_P(PlatformTokenTest, ALongGroupNameGetsACredentialAlsoWithBudgets) {
  Replace("policy/halos.yaml", "groups: [ci]", "groups: [" + std::string(257, 'g') + "]");
  Start();
  EXPECT_EQ(ExchangeOn(a(), CiToken()).status, 200);
  Replace("policy/policy.yaml", "upstreams:",
          "budgets: [{name: b, scope: user, window: day, limitUSD: 5, action: warn}]\nupstreams:");
  EXPECT_EQ(ExchangeOn(a(), CiToken()).status, 200);
}

TEST_P(PlatformTokenTest, TheGroupsOfAnAuthoritativeDirectoryAreNarrowedToo) {
  flags["scim-token-sha256-file"] = Write("scim", api::TokenHash(kScimToken));
  flags["scim-authoritative"] = "";
  Start();
  const std::string id = ProvisionUser(a(), kAlice);
  ProvisionGroup(a(), "platform", {id});
  for (int i = 0; i < 60; ++i) {
    ProvisionGroup(a(), std::to_string(i) + std::string(240, 'g'), {id});
  }
  const std::string child = Agent(Agent(SessionValue(kAlice), "planner"), "reviewer");
  EXPECT_EQ(VerifiedClaims(child).At("/groups"), R"(["platform"])");
  EXPECT_EQ(EgressOn(a(), child).At("/allow"), "true");
}

TEST_P(PlatformTokenTest, AGroupWithCommasStaysOneName) {
  const std::string group = "CN=Admins,OU=Groups,DC=example,DC=com";
  Replace("policy/halos.yaml", "{name: reviewer}", "{name: reviewer, groups: ['" + group + "']}");
  Start();
  const std::string planner = Agent(SessionValue(kAlice, {group, "ci"}), "planner");
  EXPECT_EQ(DelegateOn(a(), planner, "reviewer&scope=group:ci+group:" + group).At("/groups/0"),
            group);
  EXPECT_THAT(LastAudit("agent.token.exchange"), HasSubstr(" groups=\"" + group + "\",ci "));
}

}  // namespace
}  // namespace plane
