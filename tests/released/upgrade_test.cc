// An operator finishes the upgrade of released stores. tests/deploy also runs the older release.

#include <sstream>

#include "tests/released/fixture.h"

namespace released {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

class Upgrading : public ReleasedStoreTest {
 protected:
  // Returns the exit code and all that `halo` printed.
  std::string Try(std::vector<std::string> args) const {
    std::vector<std::string> env = clock_;
    if (args.front() == "upgrade") {
      const std::string header = HaloServer::Admin().front().second;
      env.push_back("HALO_TOKEN=" + header.substr(header.find(' ') + 1));
      env.push_back("HALO_SERVER=" + server_->url());
    }
    args.insert(args.begin(), support::Program("halo"));
    const auto done = plane::Must(support::RunProcess(
        {.argv = args, .env = env}, engine::Deadline::After(std::chrono::minutes(1))));
    return absl::StrFormat("%d %s%s", done.exit.code, done.out, done.err);
  }
  std::string Status() const { return Try({"upgrade", "status"}); }
  std::string Finish() const { return Try({"upgrade", "finish", "--yes", "--reason", "it works"}); }

  // Returns the doctor's findings about the id and the upgrade.
  std::string Diagnose(std::vector<std::string> flags) const {
    flags.insert(flags.begin(), "doctor");
    std::istringstream report(Try(flags).substr(2));
    std::string found;
    for (std::string grade, area, what; std::getline(report >> grade >> area >> std::ws, what);) {
      found += area == "store" || area == "upgrade" ? absl::StrFormat("%s %s\n", grade, what) : "";
    }
    return found;
  }
  std::string Diagnose() const { return Diagnose(store_->flags()); }

  void Sql(const std::string& sql) const {
    if (cluster_ != nullptr) {
      ASSERT_OK(support::Sql(store_->url(), sql));
    } else {
      ASSERT_OK(support::RunToSuccess(
          {{"sqlite3", "-cmd", ".timeout 30000", PathOf("data/halo.db"), sql}},
          engine::Deadline::Infinite()));
    }
  }

  // The dump has the last heartbeats of the release.
  void StartAlone() {
    Sql("delete from halo_heartbeat");
    Start();
  }

  void Kill() {
    EXPECT_TRUE(
        Call("POST", "/api/v1/experiments/opus-canary/kill", R"({"reason":"since"})").at(0) == 200);
  }

  api::JsonArray FinishEntries() {
    return Call("GET", "/api/v1/audit?action=upgrade.finish").at_pointer("/1/entries").as_array();
  }
};

class UpgradeOnFilesTest : public Upgrading {};
class UpgradeOnPostgresTest : public Upgrading {};

constexpr char kUnfinished[] = "warn the upgrade is not finished\n";

TEST_P(UpgradeOnFilesTest, FinishesOnlyWhenAskedAndOnlyOnce) {
  ASSERT_NO_FATAL_FAILURE(StartAlone());
  Kill();
  EXPECT_THAT(Try({"upgrade", "finish"}), AllOf(StartsWith("2 "), HasSubstr("give --yes")));
  for (const char* body : {"", "[]", R"({"dryRun":true})", R"({"reason":1})"}) {
    EXPECT_TRUE(Call("POST", "/api/v1/upgrade/finish", body).at(0) == 400) << body;
  }
  EXPECT_TRUE(Call("POST", "/api/v1/upgrade/finish?dryRun=true", "{}").at(0) == 400);
  EXPECT_THAT(Status(),
              AllOf(HasSubstr("is not finished"), HasSubstr("run `halo upgrade finish`")));
  EXPECT_EQ(Diagnose({"--server", server_->url()}), kUnfinished);
  const std::string before = Diagnose();
  constexpr char kLease[] = R"({"holder":"one","ttl":"15s"})";
  EXPECT_TRUE(Call("PUT", "/api/v1/leases/job", kLease).at(0) == 412);

  EXPECT_THAT(Finish(), AllOf(StartsWith("0 "), HasSubstr("is now finished")));
  EXPECT_THAT(Finish(), AllOf(StartsWith("0 "), HasSubstr("was already finished")));
  EXPECT_THAT(Status(), HasSubstr("is finished"));
  EXPECT_TRUE(Call("PUT", "/api/v1/leases/job", kLease).at(0) == 200);
  EXPECT_EQ(Metric("halo_upgrade_unfinished"), 0);
  EXPECT_EQ(kUnfinished + Diagnose(), before);
  ExpectKept(Parse(R"([{"actor":"ops","details":{"featureLevel":"3","reason":"it works"}}])"),
             FinishEntries(), "entries");
}

TEST_P(UpgradeOnPostgresTest, WaitsForMigrationAndOlderReplica) {
  std::erase(serve_flags_, "--auto-migrate");
  ASSERT_NO_FATAL_FAILURE(StartAlone());
  Kill();
  EXPECT_THAT(Status(), HasSubstr("halo-server migrate"));
  EXPECT_THAT(Finish(), AllOf(StartsWith("1 "), HasSubstr("halo-server migrate")));
  Execute("halo-server", OnStore({"migrate"}));

  // The request follows a heartbeat at once, so the server has not heard of the replica yet.
  const auto beats = Metric("halo_heartbeats_total");
  ASSERT_TRUE(plane::Eventually([&] { return Metric("halo_heartbeats_total") > beats; }));
  Sql("insert into halo_heartbeat (replica, at, server_start, feature_level, streams, positions, "
      "fold_versions, state_digests) values ('0.1.0-ca59039_a', now() - interval '10 s', now(), 2, "
      "'{}', '{}', '{}', '{}')");
  ASSERT_TRUE(Call("POST", "/api/v1/upgrade/finish", "{}").at(0) == 409);
  EXPECT_THAT(Status(), AllOf(testing::ContainsRegex("0.1.0-ca59039 +2 +[1-5][0-9] s ago, stopped"),
                              HasSubstr("has an older release"), Not(HasSubstr("migrate"))));
  EXPECT_THAT(Diagnose(), StartsWith(kUnfinished));

  Sql("update halo_heartbeat set at = at - interval '1 minute' where feature_level = 2");
  EXPECT_THAT(Finish(), HasSubstr("is now finished"));
}

TEST_P(UpgradeOnFilesTest, CompletesAnInterruptedFinish) {
  Sql("create trigger refuse before insert on halo_journal begin select raise(abort, 'no'); end");
  ASSERT_NO_FATAL_FAILURE(Start());
  EXPECT_THAT(Finish(), AllOf(StartsWith("1 "), HasSubstr("may already refuse older releases")));
  EXPECT_THAT(Diagnose(), StartsWith("warn the store refuses older releases, but"));
  server_->Kill();
  Sql("drop trigger refuse");
  ASSERT_NO_FATAL_FAILURE(Start());
  EXPECT_THAT(Finish(), HasSubstr("is now finished"));
  EXPECT_EQ(FinishEntries().size(), 1);

  server_->Kill();
  Sql("pragma user_version = 2");
  ASSERT_NO_FATAL_FAILURE(Start());
  EXPECT_THAT(Diagnose(), StartsWith("fail the upgrade was finished, but"));
  EXPECT_THAT(Finish(), HasSubstr("was already finished"));
  EXPECT_THAT(Diagnose(), StartsWith("ok "));
}

TEST_P(UpgradeOnFilesTest, KeepsWayBackWhenAuditIsDamaged) {
  std::filesystem::remove_all(PathOf("data/snapshots"));
  Sql("update halo_journal set checksum = 0 where position = (select max(seq) - 1 from halo_audit) "
      "and stream_id = (select stream_id from halo_streams where chained)");
  ASSERT_OK_AND_ASSIGN(server_, HaloServer::Start(*store_, serve_flags_, "ops",
                                                  support::Program("halo-server"), clock_));
  EXPECT_THAT(Finish(), AllOf(StartsWith("1 "), HasSubstr("stream audit is stopped")));
  EXPECT_THAT(Diagnose(), StartsWith(kUnfinished));
}

TEST_P(UpgradeOnFilesTest, RecoversFromBackupOfOlderReleaseAfterFinish) {
  ASSERT_NO_FATAL_FAILURE(Start());
  Kill();
  ASSERT_THAT(Finish(), StartsWith("0 "));
  EXPECT_TRUE(Call("POST", "/api/v1/revocations", R"({"subject":"agent:gone","reason":"r"})")
                  .at(0)
                  .as_int64() < 300);
  const std::string finished = Diagnose();
  ASSERT_OK(server_->Stop());
  Halo({"restore-backup", "kept/backup.db"});

  ASSERT_NO_FATAL_FAILURE(Start());
  EXPECT_EQ(Diagnose(), kUnfinished + finished);
  EXPECT_THAT(api::CanonicalJson(Call("GET", "/api/v1/killswitch")), HasSubstr("since"));
  EXPECT_THAT(api::CanonicalJson(Call("GET", "/api/v1/revocations")), HasSubstr("agent:gone"));
}

TEST_P(UpgradeOnPostgresTest, CopiesKeepIdAndStateOfUpgrade) {
  const auto expect_same_copies = [this](const std::string& name) {
    const std::string original = Diagnose();
    EXPECT_THAT(original, HasSubstr("has the id"));
    Execute("halo-server", OnStore({"export", "--to-data-dir", name}));
    EXPECT_EQ(Diagnose({"--data-dir", PathOf(name)}), original);
    ASSERT_OK(store_->directory().Write("copy-url", plane::Must(cluster_->CreateDatabase(name))));
    Execute("halo-server", {"import", "--from-data-dir", name, "--database-url-file", "copy-url",
                            "--auto-migrate"});
    EXPECT_EQ(Diagnose({"--database-url-file", PathOf("copy-url")}), original);
  };
  ASSERT_NO_FATAL_FAILURE(StartAlone());
  Kill();
  expect_same_copies("unfinished");
  ASSERT_THAT(Finish(), StartsWith("0 "));
  expect_same_copies("finished");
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

TEST_P(UpgradeOnFilesTest, NewStoreBeginsFinished) {
  std::filesystem::remove_all(PathOf("data"));
  ASSERT_NO_FATAL_FAILURE(Start());
  EXPECT_THAT(Status(), HasSubstr("is finished"));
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

}  // namespace
}  // namespace released
