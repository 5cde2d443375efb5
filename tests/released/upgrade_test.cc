// An operator copies and restores released stores. tests/deploy also runs the preceding release.

#include <csignal>
#include <sstream>

#include "tests/released/fixture.h"

namespace released {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::StartsWith;

class Upgrading : public ReleasedStoreTest {
 protected:
  // Returns the exit code and all that `halo` printed.
  std::string Try(std::vector<std::string> args) const {
    args.insert(args.begin(), support::Program("halo"));
    const auto done = plane::Must(support::RunProcess(
        {.argv = args, .env = clock_}, engine::Deadline::After(std::chrono::minutes(1))));
    return absl::StrFormat("%d %s%s", done.exit.code, done.out, done.err);
  }

  // Returns the doctor's findings about the id.
  std::string Diagnose(std::vector<std::string> flags) const {
    flags.insert(flags.begin(), "doctor");
    std::istringstream report(Try(flags).substr(2));
    std::string found;
    for (std::string grade, area, what; std::getline(report >> grade >> area >> std::ws, what);) {
      found += area == "store" ? absl::StrFormat("%s %s\n", grade, what) : "";
    }
    return found;
  }
  std::string Diagnose() const { return Diagnose(store_->flags()); }

  void Kill() {
    EXPECT_TRUE(
        Call("POST", "/api/v1/experiments/opus-canary/kill", R"({"reason":"since"})").at(0) == 200);
  }

  std::string Kills() { return api::CanonicalJson(Call("GET", "/api/v1/killswitch")); }
};

class UpgradeOnFilesTest : public Upgrading {};
class UpgradeOnPostgresTest : public Upgrading {};

// The backup is the release's dump, which lacks the later migrations.
class OldBackupTest : public Upgrading {
 protected:
  static constexpr char kCure[] = "run `halo-server migrate`";

  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(Upgrading::SetUp());
    Shell(R"(zgrep -vE '^\\(un)?restrict ' "$0" | psql -Xq -v ON_ERROR_STOP=1 "$1"
             pg_dump --format=custom --file=backup "$1")",
          {kFolder + std::get<0>(GetParam()) + "/postgres.sql.gz",
           plane::Must(cluster_->CreateDatabase("backup"))});
    Migrate();
    std::erase(serve_flags_, "--auto-migrate");
    serve_flags_.push_back("--cache-dir=" + PathOf("cache"));
    ASSERT_NO_FATAL_FAILURE(Start());
    Kill();
  }

  void Shell(const std::string& script, std::vector<std::string> args) const {
    args.insert(args.begin(), {"bash", "-eo", "pipefail", "-c", script});
    ASSERT_OK(support::RunToSuccess({.argv = args, .working_directory = PathOf("")},
                                    engine::Deadline::After(std::chrono::minutes(1))));
  }

  // It leaves the objects of the later migrations behind.
  void Restore() const {
    ASSERT_OK(support::Sql(store_->url(),
                           "select pg_terminate_backend(pid) from pg_stat_activity"
                           " where datname = current_database() and pid <> pg_backend_pid()"));
    Shell(R"(pg_restore --clean --if-exists --single-transaction --dbname="$0" backup)",
          {store_->url()});
  }

  void Migrate() { Execute("halo-server", OnStore({"migrate"})); }
};

TEST_P(OldBackupTest, RunningReplicaNamesTheCureAndThenRepeatsItsKills) {
  server_->process().Signal(SIGSTOP);
  Restore();
  server_->process().Signal(SIGCONT);
  EXPECT_TRUE(plane::Eventually([this] {
    return testing::Value(Get("/readyz").body, HasSubstr(kCure)) &&
           testing::Value(server_->process().Stderr(), HasSubstr(kCure));
  })) << Get("/readyz").body;
  EXPECT_THAT(api::CanonicalJson(
                  Call("POST", "/api/v1/experiments/opus-canary/unkill", R"({"reason":"r"})")),
              AllOf(StartsWith("[503,"), HasSubstr(kCure)));

  Migrate();
  std::string kills;
  EXPECT_TRUE(plane::Eventually([&] { return (kills = Kills()).starts_with("[200,"); }));
  EXPECT_THAT(kills, HasSubstr("since")) << "the first list that it serves has the kill";
  EXPECT_TRUE(plane::Eventually([this] { return Get("/readyz").status == 200; }));
}

TEST_P(OldBackupTest, StartingReplicaNamesTheCureAndThenRepeatsItsKills) {
  ASSERT_OK(server_->Stop());
  Restore();
  EXPECT_THAT(
      HaloServer::Start(*store_, serve_flags_, "ops", support::Program("halo-server"), clock_)
          .status()
          .ToString(),
      HasSubstr(kCure));

  Migrate();
  is_held_ = true;  // The dump is from another server, and a snapshot is no witness.
  ASSERT_NO_FATAL_FAILURE(Start());
  EXPECT_THAT(Kills(), HasSubstr("since"));
}

TEST_P(UpgradeOnFilesTest, RecoversFromBackupOfOlderRelease) {
  ASSERT_NO_FATAL_FAILURE(Start());
  Kill();
  EXPECT_TRUE(Call("POST", "/api/v1/revocations", R"({"subject":"agent:gone","reason":"r"})")
                  .at(0)
                  .as_int64() < 300);
  const std::string id = Diagnose();
  ASSERT_OK(server_->Stop());
  Halo({"restore-backup", "kept/backup.db"});
  Halo({"recover", "confirm", "--reason", "a test", "--yes"});

  ASSERT_NO_FATAL_FAILURE(Start());
  EXPECT_EQ(Diagnose(), id);
  EXPECT_THAT(Kills(), HasSubstr("since"));
  EXPECT_THAT(api::CanonicalJson(Call("GET", "/api/v1/revocations")), HasSubstr("agent:gone"));
}

TEST_P(UpgradeOnPostgresTest, CopiesKeepId) {
  ASSERT_NO_FATAL_FAILURE(Start());
  Kill();
  const std::string original = Diagnose();
  EXPECT_THAT(original, HasSubstr("has the id"));
  Execute("halo-server", OnStore({"export", "--to-data-dir", "copy"}));
  EXPECT_EQ(Diagnose({"--data-dir", PathOf("copy")}), original);
  ASSERT_OK(store_->directory().Write("copy-url", plane::Must(cluster_->CreateDatabase("copy"))));
  Execute("halo-server", {"import", "--from-data-dir", "copy", "--database-url-file", "copy-url",
                          "--auto-migrate"});
  EXPECT_EQ(Diagnose({"--database-url-file", PathOf("copy-url")}), original);
}

TEST_P(UpgradeOnFilesTest, DoctorComparesStoreId) {
  const std::string other = "01234567-89ab-7def-8123-456789abcdef";
  ASSERT_NO_FATAL_FAILURE(Start());
  EXPECT_THAT(Diagnose(OnStore({"--expect-store", other})), StartsWith("warn the store has no id"));
  Kill();
  const std::string found = Diagnose();
  EXPECT_EQ(Diagnose(OnStore({"--expect-store", found.substr(found.rfind(' '))})), found);
  EXPECT_THAT(Try(OnStore({"doctor", "--expect-store", other})), StartsWith("1 fail  store"));
  EXPECT_THAT(Diagnose({"--server", server_->url(), "--expect-store", other}), HasSubstr("skip "));
}

TEST_P(UpgradeOnFilesTest, NewAndImportedStoresGetAnId) {
  std::filesystem::remove_all(PathOf("data"));
  ASSERT_NO_FATAL_FAILURE(Start());
  Kill();
  EXPECT_THAT(Diagnose(), StartsWith("ok the store has the id"));

  std::filesystem::create_directory(PathOf("halos"));
  ASSERT_OK(store_->directory().Write("halos/reports.jsonl",
                                      R"({"hostname":"a","lastSeen":"2026-01-01T00:00:00Z"})"));
  Execute("halo-server", {"import", "--from-data-dir", "halos", "--data-dir", "imported"});
  EXPECT_THAT(Diagnose({"--data-dir", PathOf("imported")}), StartsWith("ok the store has the id"));
  Execute("halo", {"journal", "verify", "--data-dir", "imported"});
}

const ReleasedStoreTest::ParamType kOldFiles = {"ca59039", "files"};
const ReleasedStoreTest::ParamType kOldDatabase = {"cd2696b", "postgres"};  // It loads faster.
INSTANTIATE_TEST_SUITE_P(, UpgradeOnFilesTest, testing::Values(kOldFiles), NameOf);
INSTANTIATE_TEST_SUITE_P(, UpgradeOnPostgresTest, testing::Values(kOldDatabase), NameOf);
const ReleasedStoreTest::ParamType kNewerDatabase = {"cd6c28a", "postgres"};
INSTANTIATE_TEST_SUITE_P(, OldBackupTest, testing::Values(kOldDatabase, kNewerDatabase), NameOf);

}  // namespace
}  // namespace released
