#include "api/control/devices/launchers.h"

#include <gmock/gmock.h>

#include "api/common/quoting.h"
#include "api/control/devices/agent_config.h"

namespace api {
namespace {

Portal FullPortal() {
  Portal portal;
  portal.base_url = "https://halo.example.com";
  portal.registry = "registry.example.com/halos";
  portal.release_key_pem = "A\nB\n";
  portal.halod_url = "https://example.com/{os}";
  portal.halod_sha256 = {{"darwin-arm64", "cc"}, {"linux-amd64", "aa"}, {"linux-arm64", "bb"}};
  portal.devcontainer_feature = "example.com/halos:1";
  portal.devcontainer_image = "example.com/base";
  portal.codespaces_url = "https://example.com/new?r={ring}&u={user}";
  portal.coder_url = "https://coder.example.com/{ring}";
  return portal;
}

TEST(LaunchersTest, EachLauncherNamesWhatItLacks) {
  for (const auto& [launcher, missing] : std::map<std::string, std::string>{
           {"laptop", "baseURL, registry, pubKeyFile, halodURL, halodSHA256"},
           {"devcontainer", "devcontainerFeature, registry, pubKeyFile, halodURL, halodSHA256"},
           {"codespaces", "codespacesURL"},
           {"coder", "coderURL"}}) {
    EXPECT_TRUE(IsLauncher(launcher));
    EXPECT_EQ(MissingForLauncher({}, launcher), missing);
    EXPECT_EQ(MissingForLauncher(FullPortal(), launcher), "");
  }
  EXPECT_FALSE(IsLauncher("desktop"));
  Portal plain = FullPortal();
  plain.halod_url = "http://example.com/halod";
  plain.halod_sha256 = {{"darwin-arm64", "cc"}};
  plain.registry_plain_http = true;
  EXPECT_EQ(MissingForLauncher(plain, "laptop"), "");
  EXPECT_EQ(MissingForLauncher(plain, "devcontainer"),
            "halodSHA256 for linux-amd64 or linux-arm64, an https halodURL, a TLS registry (no "
            "registryPlainHTTP)");
  Portal packed = FullPortal();
  packed.halod_url += ".tar.gz?raw";
  EXPECT_EQ(MissingForLauncher(packed, "devcontainer"), "a halodURL that is not an archive");
}

TEST(LaunchersTest, EachLauncherHasItsAnswer) {
  const Launch launch = {
      "acme", "ga", "zoë +{ring}&@example.com", "https://gw.example.com:8443/v1", "-t", {}, 900};
  const auto text = [&](const char* launcher, const char* member) {
    return TextIn(LaunchAnswer(FullPortal(), launcher, launch), member);
  };
  EXPECT_EQ(text("coder", "url"), "https://coder.example.com/ga");
  EXPECT_EQ(text("codespaces", "url"),
            "https://example.com/new?r=ga&u=zo%C3%AB+%2B%7Bring%7D%26%40example.com");
  EXPECT_EQ(text("laptop", "bash"), "curl -fsSL https://halo.example.com/enroll.sh | sh -s -- -t");
  EXPECT_EQ(text("laptop", "powershell"),
            "& ([scriptblock]::Create((irm 'https://halo.example.com/enroll.ps1'))) -Token '-t'");
  EXPECT_EQ(text("devcontainer", "filename"), ".devcontainer/devcontainer.json");
  const JsonParse expected = ParseJson(R"({
    "name": "acme-dev", "image": "example.com/base",
    "runArgs": ["--cap-add=NET_ADMIN", "--cap-add=NET_RAW"],
    "features": {"example.com/halos:1": {
      "registry": "registry.example.com/halos", "org": "acme", "ring": "ga", "firewall": true,
      "halodUrl": "https://example.com/{os}", "halodSha256": "amd64=aa,arm64=bb",
      "pubkeyPem": "A\\nB", "gatewayHost": "gw.example.com"}}})");
  EXPECT_EQ(CanonicalJson(ParseJson(text("devcontainer", "snippet")).value.value()),
            CanonicalJson(expected.value.value()));
}

TEST(AgentConfigTest, M08TheFileFollowsTheSystemAndTheKeys) {
  Portal portal = FullPortal();
  EXPECT_EQ(AgentConfig(portal, {"acme", "", "ID", "TOKEN", {1'500'000}, true}),
            R"(# enrolled 1970-01-01T00:00:01Z, device ID, keep mode 0600
registry: registry.example.com/halos
org: acme
ringEndpoint: https://halo.example.com/api/v1/fleet/ring
deviceToken: TOKEN
pubkey: /etc/halos/release.pub
interval: 15m
reportURL: https://halo.example.com/api/v1/fleet/report
killSwitch:
  url: https://halo.example.com/api/v1/fleet/killswitch
  pubkey: /etc/halos/killswitch.pub
)");
  EXPECT_THAT(AgentConfig(portal, {.os = "windows"}),
              testing::HasSubstr(R"(pubkey: C:\Program Files\Halos\etc\release.pub)"));
  portal.registry_plain_http = true;
  EXPECT_TRUE(AgentConfig(portal, {}).ends_with("/report\nplainHTTP: true\n"));
}

TEST(QuotingTest, TextStaysText) {
  for (const std::string text :
       {"", "No", "null", "1e3", "12:30", "a: b", "a #b", "*a", "[::1]/a"}) {
    EXPECT_EQ(YamlString(text), '"' + text + '"');
  }
  EXPECT_EQ(YamlString("a\n\u2028\"b"), R"("a\n\u2028\"b")");
  EXPECT_EQ(YamlString("127.0.0.1:5000/a"), "127.0.0.1:5000/a");
  EXPECT_EQ(ShellWord("it's $HOME"), R"('it'\''s $HOME')");
  EXPECT_EQ(PowerShellString("'’$a"), "'''’’$a'");
}

}  // namespace
}  // namespace api
