// `halo doctor` tries the identity provider, the issuers of workloads and the registry.

#include "tests/control_plane/portal/web_server.h"
#include "tests/control_plane/releases/docker_registry.h"
#include "tests/control_plane/tokens/private_issuer.h"
#include "tests/support/token_key.h"

namespace plane {
namespace {

using testing::AllOf;
using testing::StartsWith;

class DoctorOutsideTest : public Plane {
 protected:
  // Returns the exit code and the report, whose columns are one blank apart.
  std::string Report() const {
    const auto run = Must(support::RunProcess(
        {.argv = {support::Program("halo"), "doctor", "--policy-dir", PathOf("policy"),
                  "--portal-config", Write("portal.json", api::CanonicalJson(portal))}},
        engine::Deadline::Infinite()));
    std::string report = std::to_string(run.exit.code) + " " + run.out;
    report.erase(
        std::ranges::unique(report, [](char a, char b) { return a == ' ' && b == ' '; }).begin(),
        report.end());
    return report;
  }

  const support::TokenKey key = support::TokenKey::Make("ES256", "first");
};
ON_STORES(DoctorOutsideTest, "Files");

TEST_P(DoctorOutsideTest, EachMistakeAtTheProviderIsNamedWithItsCure) {
  const PrivateIssuer provider(store->directory(), support::KeySetText({&key}));
  portal.erase("registry");
  portal["oidcClientSecretFile"] = Write("secret", "expired");
  Replace("policy/halos.yaml", "identity:",
          "identity:\n  clientID: halo\n  scopes: [teams]\n  issuer: " + provider.url() + "/");
  EXPECT_THAT(Report(), AllOf(StartsWith("1 fail login the identity provider cannot be discovered"),
                              HasSubstr("Set caFile in identity")));
  Replace("policy/halos.yaml", "identity:", "identity:\n  caFile: " + provider.ca_file());
  EXPECT_THAT(Report(), AllOf(HasSubstr("names the issuer " + provider.url() + ", not"),
                              HasSubstr("Set issuer in identity to exactly that.")));
  Replace("policy/halos.yaml", provider.url() + "/", provider.url());
  EXPECT_THAT(Report(),
              AllOf(StartsWith("1 fail login the identity provider refuses the client halo: 401"),
                    HasSubstr("does not list the scope teams"),
                    HasSubstr("Add groups to identity.scopes"), Not(HasSubstr("expired"))));
  Write("secret", "right");
  Replace("policy/halos.yaml", "[teams]", "[groups]");
  EXPECT_THAT(Report(), AllOf(StartsWith("0 "), HasSubstr("ok login the identity provider does")));
  Replace("policy/halos.yaml", "[groups]", "[groups, 'https://halo.example.com/email']");
  EXPECT_THAT(Report(), Not(HasSubstr("does not list the scope")));
  Replace("policy/halos.yaml", provider.ca_file(), PathOf("missing.pem"));
  EXPECT_THAT(Report(), HasSubstr("Set caFile in identity"));
  Replace("policy/halos.yaml", PathOf("missing.pem"), provider.ca_file());
  portal.erase("sessionKeyFile");
  EXPECT_THAT(Report(), StartsWith("1 fail login nobody can log in without baseURL"));
  portal["baseURL"] = "tools.example.com";
  EXPECT_THAT(Report(), StartsWith("1 fail portal"));
}

TEST_P(DoctorOutsideTest, AProviderThatServesEverybodyIsNamed) {
  portal.erase("registry");
  // The issuer is on loopback, and has the tenant of Microsoft's personal accounts.
  const WebServer provider([](const api::Request&) { return api::JsonResponse(404, "{}"); });
  Replace("policy/halos.yaml", "identity:",
          "identity:\n  clientID: halo\n  issuer: " + provider.url() +
              "/9188040d-6c67-4c5b-b112-36a304b66dad/v2.0");
  EXPECT_THAT(Report(), HasSubstr("fail login nobody can log in, because"));
  Replace("policy/halos.yaml", "identity:", "identity:\n  allowedDomains: [example.com]");
  EXPECT_THAT(Report(), Not(HasSubstr("fail login nobody can log in, because")));
}

TEST_P(DoctorOutsideTest, UserInfoIsTried) {
  const WebServer provider([this](const api::Request& request) {
    if (request.path() == "/keys") {
      return api::JsonResponse(200, support::KeySetText({&key}));
    }
    const std::string url = "http://" + std::string(*request.Header("Host"));
    const api::JsonObject discovery{
        {"issuer", url}, {"jwks_uri", url + "/keys"}, {"userinfo_endpoint", url + "/userinfo"}};
    return api::JsonResponse(request.path() == "/userinfo" ? 503 : 200,
                             api::CanonicalJson(discovery));
  });
  portal.erase("registry");
  Replace("policy/halos.yaml",
          "identity:", "identity:\n  clientID: halo\n  issuer: " + provider.url());
  EXPECT_THAT(Report(), HasSubstr("warn login UserInfo does not work"));
}

TEST_P(DoctorOutsideTest, EachIssuerOfWorkloadsIsTried) {
  const PrivateIssuer cluster(store->directory(), support::KeySetText({&key}), "pod-token");
  const WebServer keyless([](const api::Request& request) {
    const std::string url = "http://" + std::string(*request.Header("Host"));
    return api::JsonResponse(
        200, api::CanonicalJson(api::JsonObject{
                 {"issuer", url}, {"jwks_uri", url + "/keys"}, {"keys", api::JsonArray()}}));
  });
  portal.erase("registry");
  const std::string second = ", {name: ci, tenantClaim: sub, url: '" + keyless.url() + "'}";
  Replace("policy/halos.yaml", "identity:",
          "workloads: {audience: halo, issuers: [{name: k8s, tenantClaim: sub, url: '" +
              cluster.url() + "', caFile: " + cluster.ca_file() + "}" + second + "]}\nidentity:");
  portal["issuerTokenFiles"] = api::JsonObject{{cluster.url() + "/", Write("token", "pod-token")}};
  EXPECT_THAT(Report(), AllOf(StartsWith("1 fail workloads issuer k8s cannot be discovered"),
                              HasSubstr("bearer token with issuerTokenFiles"),
                              HasSubstr("issuer ci has no key that Halo can use"),
                              HasSubstr("but the policy does not")));
  Replace("policy/halos.yaml", second, "");
  portal["issuerTokenFiles"] = api::JsonObject{{cluster.url(), PathOf("token")}};
  EXPECT_THAT(Report(), AllOf(StartsWith("0 "), HasSubstr("ok workloads issuer k8s answers")));
}

TEST_P(DoctorOutsideTest, TheRegistryAndEachRingAreTried) {
  EXPECT_THAT(Report(), AllOf(StartsWith("1 fail releases"), HasSubstr("machine can reach it")));
  const WebServer closed([](const api::Request&) { return api::JsonResponse(401, "{}"); });
  portal["registry"] = closed.address() + "/halos";
  EXPECT_THAT(Report(), AllOf(StartsWith("1 fail releases"), HasSubstr("registryPasswordFile")));
  DockerRegistry registry;
  portal["registry"] = registry.name();
  registry.Publish({.name = "ga", .pointer_key = "another"});
  registry.Publish({.name = "canary", .pointer_patch = R"({"expiresAt":"2021-01-01T00:00:00Z"})"});
  EXPECT_THAT(Report(), AllOf(HasSubstr("fail releases ring ga: the pointer's signature"),
                              HasSubstr("fail releases ring canary expired at 2021"),
                              HasSubstr("warn releases ring team has no release")));
  for (const char* ring : {"team", "canary", "ga"}) {
    registry.Publish({.name = ring});
  }
  EXPECT_THAT(Report(), AllOf(StartsWith("0 "), HasSubstr("ok releases ring ga has the signed")));
}

}  // namespace
}  // namespace plane
