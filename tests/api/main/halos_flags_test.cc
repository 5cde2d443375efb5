// Each flag of Halos' server and each key of its portal file is obeyed or refused by name. The
// tables are those of Halos 0.8.1, which has kept all of 0.4.0.

#include "api/main/halos_flags.h"

#include <algorithm>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "api/common/faults.h"
#include "api/common/quoting.h"
#include "api/identity/base64.h"
#include "engine/base/bytes.h"
#include "tests/api/main/settings_fixture.h"

namespace api::halos_flags_cases {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

struct ObeyedFlag {
  const char* name;
  const char* value;  // `@` stands for the test's directory.
  // The server gets this setting and this value, if they are not the same.
  const char* ours = name;
  const char* our_value = value;
};

constexpr ObeyedFlag kObeyedFlags[] = {
    {"policy-dir", "@policy"},
    {"listen", "127.0.0.1:9"},
    {"token-file", "@token", "fleet-token-file"},
    {"data-dir", "@data"},
    {"verdicts-file", "@verdicts"},
    {"verdicts", "@verdicts", "verdicts-file"},
    {"portal-config", "@empty.json"},
    {"audit-config", "@empty.json"},
    {"dev-insecure-user", "ann"},
    {"dev-insecure-groups", "a,b"},
    {"dev-insecure-admin", "true"},
    {"dev-insecure-roles", "viewer,auditor"},
    {"device-ttl", "2160h0m0s"},
    {"trusted-proxy-cidrs", "10.0.0.0/8,fd00::/8"},
    {"controller", "true"},
    {"interval", "1m30s"},
    {"controller-interval", "7m", "interval"},
    {"clickhouse-url", "https://clickhouse.example.com"},
    {"clickhouse-database", "halo"},
    {"clickhouse-user", "halo"},
    {"clickhouse-password-file", "@token"},
    {"killswitch-key-file", "@key.pem"},
    {"killswitch-key-uri", "file://@key.pem", "killswitch-key-file", "@key.pem"},
    {"killswitch-key-uri", "@key.pem", "killswitch-key-file"},
    {"gateway-token-file", "@token"},
    {"gateway-killswitch-token-file", "@token"},
    {"gateway-posture-token-file", "@token"},
    {"gateway-budget-token-file", "@token"},
    {"gateway-directory-token-file", "@token"},
    {"gateway-dlp-token-file", "@token"},
    {"workload-key-file", "@key.pem"},
    {"posture-max-age", "45m"},
    {"policy-repo-dir", "@clone"},
    {"policy-repo-subdir", "policy"},
    {"policy-repo-base", "trunk"},
    {"forge", "GitLab", "forge", "gitlab"},
    {"forge-base-url", "https://example.com/git/api/v4/", "forge-url", "https://example.com/git"},
    {"forge-base-url", "https://api.github.com", "forge-url", "https://github.com"},
    {"metrics-listen", ":9090"},
    {"scim-token-sha256-file", "@token"},
    {"scim-authoritative", "true"},
    {"database-url-file", "@url"},
    {"database-insecure-tls", "true"},
    {"database-max-conns", "16"},
    {"auto-migrate", "true"},
    {"leader-lease-ttl", "15s"},
    {"session-ttl", "168h"},
    {"session-idle-timeout", "0"},
    {"service-token-max-ttl", "8760h"},
    {"retention-fleet-reports", "2160h"},
    {"retention-requests", "0"},
    {"retention-devices", "0s"},
    {"retention-audit", "9528h"},
    {"retention-interval", "1h"},
    {"audit-signing-key-uri", "file://@key.pem", "audit-signing-key-file", "@key.pem"},
    {"audit-checkpoint-interval", "5m"},
    {"notify-slack-url-file", "@hook"},
    {"notify-slack-events", "all", "notify-slack-events", "verdicts"},
    {"notify-webhook-url-file", "@hook"},
    {"notify-webhook-secret-file", "@token"},
    {"notify-webhook-events", "rollout.pause, all,budgets", "notify-webhook-events",
     "budgets,verdicts"},
};

struct RefusedFlag {
  const char* name;
  const char* advice;
  const char* value = "hunter2";
};

constexpr RefusedFlag kRefusedFlags[] = {
    {"api-rate-limit", "proxy", "20"},
    {"api-rate-burst", "proxy", "50"},
    {"killswitch-key-uri", "file://PATH", "awskms://hunter2?region=r"},
    {"audit-signing-key-uri", "file://PATH", "exec:///hunter2"},
    {"audit-previous-public-key-files", "halo audit verify"},
    {"audit-signing-enable", "remove the flag", "7"},
    {"gateway-dlp-tokens-dir", "--gateway-dlp-token-file"},
    {"forge-base-url", "--forge-url", "https://ann:hunter2@example.com/rest"},
    {"cloud-webhook-secret-file", "vendor"},
    {"cloud-github-token-file", "vendor"},
    {"cloud-github-base-url", "vendor"},
    {"cloud-cursor-token-file", "vendor"},
    {"cloud-cursor-base-url", "vendor"},
    {"cloud-cursor-user", "vendor"},
    {"breakglass-enabled", "--admin-token-file", "true"},
    {"breakglass-user", "--admin-token-file"},
    {"breakglass-allowed-cidrs", "--admin-token-file"},
    {"breakglass-hash-file", "--admin-token-file"},
    {"entra-graph-url", "SCIM"},
    {"saml-idp-metadata-file", "OIDC"},
    {"saml-idp-metadata-url", "OIDC"},
    {"saml-sp-key-file", "OIDC"},
    {"saml-sp-cert-file", "OIDC"},
    {"saml-entity-id", "OIDC"},
    {"saml-user-attribute", "OIDC"},
    {"saml-groups-attribute", "OIDC"},
    {"saml-allow-idp-initiated", "OIDC", "true"},
    {"notify-slack-events", "`verdicts`", "experiment.killed,rollout.pause"},
    {"notify-webhook-events", "`resolved`", "all,resolved"},
    {"notify-teams-url-file", "webhook"},
    {"notify-teams-events", "webhook"},
    {"notify-pagerduty-routing-key-file", "webhook"},
    {"notify-pagerduty-url", "webhook"},
    {"notify-pagerduty-events", "webhook"},
};

class HalosFlagsTest : public SettingsTest {
 protected:
  void SetUp() override {
    SettingsTest::SetUp();
    folder_ = Write("url", "postgres://halo@127.0.0.1/halo");
    folder_.resize(folder_.rfind('/') + 1);
    Write("token", "7c1e9b04d2a85f36e0b7491ac8d35f62a41d0c97be3856f2d9a07c4e1b63f850");
    Write("hook", "https://example.com/hook");
    Write("empty.json", "{}");
    const std::string pkcs8 = engine::FromHex("302e020100300506032b657004220420").value();
    const std::string label = " PRIVATE KEY-----\n";
    const std::string pem =
        "-----BEGIN" + label + EncodeBase64(pkcs8 + std::string(32, 'k')) + "\n-----END" + label;
    Write("key.pem", pem);
    Write("key.pub", Ed25519Key::FromPrivatePem(pem).value().PublicPem());
  }

  std::string Placed(const std::string& text) const { return Substitute(text, {{"@", folder_}}); }

  // Returns the flag together with all that some flag needs beside it.
  Flags CommandLineWith(const ObeyedFlag& flag) const {
    Flags flags = {{"gateway-token-file", "@token"},      {"scim-token-sha256-file", "@token"},
                   {"dev-insecure-user", "ann"},          {"controller", "true"},
                   {"clickhouse-url", "https://example"}, {"policy-repo-dir", "@clone"},
                   {"forge-token-file", "@token"},        {"notify-slack-url-file", "@hook"},
                   {"notify-webhook-url-file", "@hook"},  {"audit-signing-key-file", "@key.pem"}};
    const std::string name = flag.name;
    const bool is_on_database = name.starts_with("database-") || name == "auto-migrate";
    flags[is_on_database ? "database-url-file" : "data-dir"] = is_on_database ? "@url" : "@data";
    flags.erase(flag.ours);
    // The parser gives a flag's other spelling its first name.
    const auto spelt = std::ranges::find(AllSettings(), name, &Setting::alias);
    flags[spelt == AllSettings().end() ? name : std::string(spelt->flag)] = flag.value;
    for (auto& [unused, value] : flags) {
      value = Placed(value);
    }
    return flags;
  }

  absl::StatusOr<Portal> PortalOf(const std::string& json) {
    return LoadPortal(Write("portal.json", Placed(json)));
  }

 private:
  std::string folder_;
};

TEST_F(HalosFlagsTest, TheseAreObeyed) {
  for (const ObeyedFlag& flag : kObeyedFlags) {
    SCOPED_TRACE(flag.name);
    ASSERT_OK_AND_ASSIGN(const Settings settings, Settings::Load(CommandLineWith(flag), {}));
    EXPECT_EQ(settings.Find(flag.ours).value_or(Settings::Value()).text, Placed(flag.our_value));
    ASSERT_OK_AND_ASSIGN(const ServeConfig config, ReadServeConfig(settings));
    EXPECT_THAT(config.without_effect, ElementsAre());
  }
}

TEST_F(HalosFlagsTest, TheseAreRefusedByNameWithAdviceAndWithoutTheirValue) {
  for (const RefusedFlag& flag : kRefusedFlags) {
    const absl::Status status = Serve({{flag.name, flag.value}}).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << flag.name;
    EXPECT_THAT(FaultsOf(status),
                ElementsAre(AllOf(StartsWith(std::string("--") + flag.name + ": "),
                                  HasSubstr(flag.advice), Not(HasSubstr("hunter2")))));
  }
}

TEST_F(HalosFlagsTest, AValueThatAsksForNothingPasses) {
  ASSERT_OK_AND_ASSIGN(const Settings settings, Settings::Load({{"api-rate-limit", "0"},
                                                                {"breakglass-enabled", "F"},
                                                                {"audit-signing-enable", "0"},
                                                                {"saml-entity-id", ""},
                                                                {"killswitch-key-uri", ""},
                                                                {"forge", "gh"}},
                                                               {}));
  EXPECT_TRUE(settings.Dump().empty());
  EXPECT_FALSE(Settings::Load({{"forge", "Auto"}}, {}).value().Find("forge").has_value());
}

TEST_F(HalosFlagsTest, AnErrorNamesTheFlagAsItWasTyped) {
  const auto refusal = [this](const Flags& flags) {
    return engine::MessageOf(Serve(flags).status());
  };
  EXPECT_THAT(refusal({{"controller-interval", "1s"}}), StartsWith("--controller-interval: must"));
  EXPECT_THAT(refusal({{"killswitch-key-uri", Placed("@key.pem")}}),
              StartsWith("--killswitch-key-uri needs --gateway-token-file"));
  EXPECT_THAT(refusal({{"verdicts", "a"}, {"verdicts-file", "b"}}),
              StartsWith("--verdicts: it sets the same value as --verdicts-file"));
  Flags flags = CommandLineWith({"forge-base-url", "https://example.com/api/v3"});
  flags.erase("forge-token-file");
  EXPECT_EQ(refusal(flags), "--forge-base-url needs --forge-token-file");
}

TEST_F(HalosFlagsTest, ThePortalDoesNotSilentlyLoseTheForgeOfTheFlags) {
  Flags flags = CommandLineWith({"forge", "gitlab"});
  flags["portal-config"] = Write("portal.json", Placed(R"({"policyRepoDir": "@clone"})"));
  EXPECT_THAT(engine::MessageOf(Serve(flags).status()), StartsWith("--forge does not apply"));
  flags["forge"] = "github";
  EXPECT_OK(Serve(flags));
  flags.erase("forge-token-file");
  EXPECT_THAT(engine::MessageOf(Serve(flags).status()), StartsWith("--forge does not apply"));
}

TEST_F(HalosFlagsTest, OneDashAndEmptyValuesAreRewrittenButValuesAreNot) {
  EXPECT_THAT(InOurSyntax({"serve", "-listen", "-controller", "-controller",
                           "-verdicts=a=", "--clickhouse-user=", "-ldebug", "-l", "-", "-unknown"}),
              ElementsAre("serve", "--listen", "-controller", "--controller", "--verdicts=a=",
                          "--clickhouse-user", "", "-ldebug", "-l", "-", "-unknown"));
}

TEST_F(HalosFlagsTest, EachKeyOfThePortalFileIsObeyed) {
  const std::string checksum(64, 'a');
  ASSERT_OK_AND_ASSIGN(const Portal portal, PortalOf(R"({
    "baseURL": "https://a.example", "registry": "b.example/r", "registryPlainHTTP": true,
    "pubKeyFile": "@key.pub", "devcontainerFeature": "c", "devcontainerImage": "d",
    "codespacesURL": "https://e.example", "coderURL": "https://f.example",
    "halodURL": "https://g.example", "policyRepoDir": "h", "policySubdir": "i", "policyBase": "j",
    "policyForge": "GitLab", "policyForgeBaseURL": "https://k.example/api/v4",
    "supportURL": "https://l.example", "sessionKeyFile": "@token", "oidcClientSecretFile": "@hook",
    "forgeTokenFile": "@token", "halodSHA256": {"linux-amd64": ")" +
                                                     checksum + "\"}}"));
  EXPECT_THAT((std::vector{portal.base_url, portal.registry, portal.release_key_pem,
                           portal.devcontainer_feature, portal.devcontainer_image,
                           portal.codespaces_url, portal.coder_url, portal.halod_url,
                           portal.policy_repo_dir, portal.policy_subdir, portal.policy_base,
                           portal.forge, portal.forge_url, portal.support_url, portal.session_key,
                           portal.oidc_client_secret, portal.halod_sha256.at("linux-amd64")}),
              ElementsAre("https://a.example", "b.example/r", HasSubstr("PUBLIC KEY"), "c", "d",
                          "https://e.example", "https://f.example", "https://g.example", "h", "i",
                          "j", "gitlab", "https://k.example", "https://l.example",
                          StartsWith("7c1e"), "https://example.com/hook", checksum));
  EXPECT_TRUE(portal.registry_plain_http);
  EXPECT_EQ(PortalOf(R"({"policyRepoDir": "h", "policyForge": "gh"})").value().forge, "");
}

TEST_F(HalosFlagsTest, OneErrorNamesAllRefusedKeysOfThePortalFile) {
  const absl::Status status = PortalOf(R"({"baseUrl": "", "policyRepoDir": "h",
    "policyForge": "github", "policyForgeBaseURL": "https://hunter2.example/rest"})")
                                  .status();
  EXPECT_THAT(
      FaultsOf(status),
      ElementsAre(HasSubstr("baseUrl: unknown field; did you mean `baseURL`?"),
                  AllOf(HasSubstr("policyForgeBaseURL: must end"), Not(HasSubstr("hunter2"))),
                  HasSubstr("policyForge: needs forgeTokenFile")));
  EXPECT_THAT(FaultsOf(PortalOf(R"({"forge": "gitlab", "policyForge": "gh"})").status()),
              ElementsAre(HasSubstr("policyForge: contradicts forge")));
}

}  // namespace
}  // namespace api::halos_flags_cases
