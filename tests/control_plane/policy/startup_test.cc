// Flags that the server refuses, or accepts with a warning.

#include <algorithm>
#include <filesystem>
#include <sstream>

#include "tests/control_plane/policy/helpers.h"

namespace plane {
namespace {

struct Refusal {
  const char* flags;      // The message must name the first one.
  const char* says;       // The message must contain this.
  const char* file = "";  // The contents of the file `f`.
};

// No message may show `hunter2`.
constexpr Refusal kRefusals[] = {
    {"--fleet-token-file=f", "empty", " \n"},
    {"--token-file=missing", "missing"},
    {"--killswitch-key-file=kill.pem", "--gateway-token-file"},
    {"--killswitch-key-file=kill.pem --gateway-posture-token-file=gateway-token", "needs"},
    {"--killswitch-key-file=kill.pem --gateway-token-file=gateway-token --memory", "--data-dir"},
    {"--killswitch-key-file=f --gateway-token-file=gateway-token", "Ed25519", "hunter2"},
    {"--killswitch-key-file=release.pem --gateway-token-file=gateway-token --portal-config=f",
     "release key", R"({"pubKeyFile":"release.pub"})"},
    {"--gateway-token-file=f", "32", "hunter2"},
    {"--gateway-budget-token-file=f", "random", "7c1e9b04d2a85f36e0b7491a00000000"},
    {"--data-dir=halo-data --database-url-file=url", "--database-url-file"},
    {"--posture-max-age=59s", "1m"},
    {"--device-ttl=soon", "duration"},
    {"--interval=59s", "1m"},
    {"--database-max-conns=1 --database-url-file=url", "5"},
    {"--leader-lease-ttl=2s", "3s"},
    {"--leader-lease-ttl=5s --lease-ttl=6s", "only one"},
    {"--trusted-proxy-cidrs=10.0.0.0/33", "10.0.0.0/33"},
    {"--dev-insecure-roles=king --dev-insecure-user=a", "king"},
    {"--dev-insecure-admin", "needs --dev-insecure-user"},
    {"--dev-insecure-user=a --listen=0.0.0.0:0 --server-jwt-enabled=false", "loopback"},
    {"--portal-config=f", "colour", R"({"colour":1})"},
    {"--portal-config=f", "baseURL", R"({"baseURL":"http://halo.example.com"})"},
    {"--portal-config=f", "halodSHA256", R"({"halodSHA256":{"linux-amd64":"abc"}})"},
    {"--portal-config=f", "32", R"({"sessionKeyFile":"short"})"},
    {"--portal-config=f --policy-dir=policy", "--policy-dir", R"({"policyRepoDir":"policy/a"})"},
    {"--workload-key-file=f", "Ed25519", "hunter2"},
    {"--workload-key-file=kill.pem --killswitch-key-file=kill.pem "
     "--gateway-token-file=gateway-token",
     "its own"},
    {"--scim-token-sha256-file=f", "line 2", "# old\nhunter2"},
    {"--scim-token-sha256-file=f", "no hash", "# none"},
    {"--scim-token-sha256-file=f", "line 1",
     "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"},
    {"--scim-token-sha256-file=hashes --memory", "--data-dir"},
    {"--scim-authoritative", "--scim-token-sha256-file"},
    {"--controller", "--clickhouse-url"},
    {"--controller --clickhouse-url=http://localhost --memory", "--data-dir"},
    {"--clickhouse-url=ftp://a:hunter2@localhost", "http"},
    {"--clickhouse-password-file=missing", "missing"},
    {"--notify-slack-url-file=f", "empty"},
    {"--notify-webhook-url-file=f", "https", "http://example.com/hunter2"},
    {"--notify-webhook-secret-file=short", "--notify-webhook-url-file"},
    {"--policy-repo-dir=. --policy-dir=policy", "--policy-dir"},
    {"--policy-repo-dir=link/clone --policy-dir=policy/", "--policy-dir"},
    {"--audit-config=f --memory", "--data-dir", "{}"},
    {"--audit-config=f", "invalid JSON", "{"},
    {"--audit-config=f", "colour", R"({"export":{"colour":1}})"},
    {"--audit-config=f", "batchSize", R"({"export":{"batchSize":"9"}})"},
    {"--audit-config=f --database-url-file=url", "rotation", R"({"rotation":{"maxBytes":9}})"},
    {"--audit-signing-key-file=f", "Ed25519", "hunter2"},
    {"--audit-signing-key-file=kill.pem --memory", "--data-dir"},
    {"--audit-checkpoint-interval=1m", "--audit-signing-key-file"},
};

class StartupTest : public Plane {};
ON_STORES(StartupTest, "Files");

TEST_P(StartupTest, M20EachRefusalIsOneLineThatNamesTheFlagAndCreatesNothing) {
  Write("url", "host=" + PathOf("no-socket"));
  Write("hashes", std::string(64, 'a'));
  Write("short", "hunter2");
  Write("release.pem", PrivateKeyPem("release"));
  std::filesystem::create_symlink("policy", PathOf("link"));
  for (const Refusal& refusal : kRefusals) {
    SCOPED_TRACE(refusal.flags);
    Write("f", refusal.file);
    std::vector<std::string> argv = {support::Program("halo-server"), "serve",
                                     "--listen=127.0.0.1:0"};
    std::istringstream words(refusal.flags);
    for (std::string word; words >> word;) {
      argv.push_back(word);
    }
    const support::Finished run = RunToEnd({.argv = argv, .working_directory = PathOf("")});
    EXPECT_TRUE(run.exit.code == 1 || run.exit.code == 2) << run.exit.code;
    EXPECT_EQ(std::ranges::count(run.out + run.err, '\n'), 1) << run.err;
    EXPECT_THAT(run.err, HasSubstr(argv[3].substr(0, argv[3].find('='))));
    EXPECT_THAT(run.err, HasSubstr(refusal.says));
    EXPECT_THAT(run.err, Not(HasSubstr("hunter2")));
    ASSERT_FALSE(std::filesystem::exists(PathOf("halo-data")));
  }
}

TEST_P(StartupTest, AnEmptyPathIsRefused) {
  EXPECT_EQ(RunToEnd({{support::Program("halo-server"), "serve", "--memory", "--listen=127.0.0.1:0",
                       "--policy-dir", ""}})
                .err,
            "error: --policy-dir: the path is empty\nRun `halo-server serve --help` for usage.\n");
}

TEST_P(StartupTest, FlagsOfAnIdleControllerWarnAndKeepTheirSecrets) {
  const std::map<std::string, std::string> idle = {
      {"interval", "1m"},
      {"notify-webhook-url-file", Write("hook", "https://localhost/hunter2\r\n")},
      {"notify-webhook-secret-file", Write("secret", "hunter2")},
      {"policy-repo-dir", PathOf("policy-clone")}};
  flags.insert(idle.begin(), idle.end());
  flags["clickhouse-url"] = "http://a:hunter2@localhost";
  flags["controller"] = "false";
  flags["log-level"] = "info";
  const Replica replica = StartAnother(
      {"HALO_SESSION=hunter2", "HALO_LEADER_LEASE_TTL=3s", "HALO_TOKEN_FILE=" + PathOf("secret")});
  Must(replica.server->Stop());
  const std::string log = replica.server->process().Stderr();
  for (const auto& [flag, value] : idle) {
    EXPECT_THAT(log, HasSubstr(R"("setting":"--)" + flag));
  }
  EXPECT_THAT(log, HasSubstr("fleet-token-file"));
  EXPECT_THAT(log, Not(HasSubstr("hunter2")));
}

}  // namespace
}  // namespace plane
