// The programs on the command line, files and data of a site that still runs Halos.

#include <filesystem>

#include <fcntl.h>
#include <sys/file.h>

#include "api/common/text_file.h"
#include "engine/base/disk.h"
#include "tests/control_plane/plane.h"
#include "tests/support/session.h"

namespace plane::halos_site_cases {
namespace {

using testing::AllOf;
using testing::ContainsRegex;
using testing::StartsWith;
using Words = std::vector<std::string>;

class HalosSite : public Plane {
 protected:
  void SetUp() override {
    Plane::SetUp();
    if (GetParam() == "Files") {
      std::filesystem::create_directory(PathOf("old"));
      Write("old/killswitch.jsonl", "{}\n");
      lock_ = engine::Fd(open(Write("old/lock", "").c_str(), O_RDWR | O_CLOEXEC));
      ASSERT_EQ(flock(lock_.get(), LOCK_EX), 0);
      data = "--data-dir=" + PathOf("old");
      return;
    }
    url_ = Must(support::SharedCluster().CreateDatabase("halos"));
    Must(support::Sql(url_, Must(api::ReadTextFile(
                                HALO_SOURCE_ROOT "/tests/control_plane/import/halos_schema.sql"))));
    data = "--database-url-file=" + Write("old-url", url_);
  }

  // Returns the exit code and all output.
  static std::string Run(const char* program, Words words, const Words& env = {}) {
    words.insert(words.begin(), support::Program(program));
    const auto run = Must(support::RunProcess({.argv = words, .env = env},
                                              engine::Deadline::After(std::chrono::seconds(60))));
    return std::to_string(run.exit.code) + " " + run.out + run.err;
  }

  void ExpectDataUntouched() const {
    if (GetParam() == "Files") {
      const std::filesystem::directory_iterator files(PathOf("old"));
      EXPECT_EQ(std::distance(begin(files), end(files)), 2);
    } else {
      EXPECT_FALSE(support::Session(url_).Run("table halo_streams").ok);
    }
  }

  std::string data;  // The flag that names Halos' data.

 private:
  engine::Fd lock_;
  std::string url_;
};

class HalosSiteTest : public HalosSite {};
class HalosSiteOnFilesTest : public HalosSite {};
ON_BOTH_STORES(HalosSiteTest);
ON_STORES(HalosSiteOnFilesTest, "Files");

TEST_P(HalosSiteTest, TheFirstErrorNamesTheImport) {
  Words signing = {"serve", "--listen=127.0.0.1:0", data,
                   "--killswitch-key-file=" + flags["killswitch-key-file"],
                   "--gateway-token-file=" + flags["gateway-token-file"]};
  std::vector<Words> commands = {{"migrate", data},
                                 {"migrate", "--new-store", data},
                                 {"serve", "--listen=127.0.0.1:0", data},
                                 signing};
  if (GetParam() == "Postgres") {
    signing.emplace_back("--auto-migrate");
    commands.push_back(signing);
  }
  for (const Words& command : commands) {
    EXPECT_THAT(Run("halo-server", command),
                AllOf(StartsWith("1 "), HasSubstr("`halo-server import --from-"),
                      Not(HasSubstr("--new-store"))));
  }
  ExpectDataUntouched();
}

TEST_P(HalosSiteTest, TheDoctorListsAllThatStopsTheMoveInOneRun) {
  Write("policy/first.yaml", "kind: [");
  Write("policy/second.yaml", "kind: Nonsense");
  const std::string portal_file = Write("old-portal.json", R"({
    "colour": 1, "policyRepoDir": "clone", "policyForge": "gitlab", "registry": "https://r"})");
  const std::string audit_file = Write("old-audit.json", R"({"size": 1, "export": {"sinks": [
    {"name": "a", "type": "webhook", "url": "http://hunter2.example", "shape": 1},
    {"name": "b", "type": "syslog", "address": "nowhere"}]}})");
  const std::string report = Run("halo", {"doctor",
                                          "--",
                                          "/usr/bin/halo-server",
                                          "-policy-dir",
                                          PathOf("policy"),
                                          data,
                                          "--saml-entity-id",
                                          "hunter2",
                                          "-breakglass-enabled",
                                          "--api-rate-limit=5",
                                          "--killswitch-key-uri",
                                          "awskms://hunter2",
                                          "--unheard-of",
                                          "hunter2",
                                          "--clickhouse-user=",
                                          "--retention-devices=1m",
                                          "--portal-config",
                                          portal_file,
                                          "--audit-config",
                                          audit_file});
  for (const std::string refused :
       {"--saml-entity-id", "--breakglass-enabled", "--api-rate-limit", "--killswitch-key-uri",
        "--unheard-of", "--retention-devices", "colour", "policyForge", "registry: ", "\"size\"",
        "sink a: unknown field", "sink a: url", "sink b: address", "first.yaml", "second.yaml",
        "halo-server import --from-"}) {
    EXPECT_THAT(report, ContainsRegex("fail [^\n]*" + refused));
    EXPECT_EQ(report.find(refused), report.rfind(refused)) << refused << " is repeated";
  }
  EXPECT_THAT(report, AllOf(StartsWith("1 "), Not(HasSubstr("hunter2"))));
  ExpectDataUntouched();
}

TEST_P(HalosSiteOnFilesTest, TheServerSaysWhatToTypeAndKeepsItsHelpShort) {
  EXPECT_THAT(Run("halo-server", {"-policy-dir", "policy", "--listen=127.0.0.1:0"}),
              AllOf(StartsWith("2 "), HasSubstr("`halo-server serve --policy-dir ...`")));
  EXPECT_THAT(Run("halo-server", {"serve", data, "-saml-entity-id", "a", "--breakglass-enabled"}),
              AllOf(StartsWith("2 "), HasSubstr("no SAML"), HasSubstr("no break-glass")));
  EXPECT_THAT(Run("halo-server", {"serve", "--help"}), Not(HasSubstr("saml")));
}

TEST_P(HalosSiteOnFilesTest, ASinksSecretMayBeInAnyVariable) {
  flags["audit-config"] = Write("audit.json", R"({"export": {"sinks": [{"name": "a",
    "type": "splunk-hec", "url": "https://127.0.0.1:1", "token": {"env": "SPLUNK_TOKEN"}}]}})");
  Start({"SPLUNK_TOKEN=secret"});
  EXPECT_EQ(a().Get("/api/v1/audit/sinks").At("/sinks/0/name"), "a");
}

}  // namespace
}  // namespace plane::halos_site_cases
