// How a server holds a restored store. tests/nemesis/vouching_test.cc has the table of cases.

#include "api/control/recovery/restore_hold.h"

#include "api/control/recovery/orders.h"
#include "api/replica/cache_folder.h"
#include "api/replica/hold_state.h"
#include "tests/control_plane/lost/restore_plane.h"

namespace plane {
namespace {

bool Serves(const Replica& replica) {
  return Eventually([&] {
    return replica.Get("/readyz").status == 200 && replica.Get("/api/v1/killswitch").status == 200;
  });
}

class HeldStoreTest : public LostPlane {
 protected:
  // The backup has a cluster, and lacks the kill.
  void BackUpAndKill(const std::vector<std::string>& env = {}) {
    Start(env);
    cluster = Cluster("disk");
    token_id = a().Post("/api/v1/service-tokens", R"({"name":"ci","role":"viewer"})")
                   .At("/serviceToken/id");
    if (GetParam() == "Files") {
      BackUp();
    } else {
      ASSERT_TRUE(Eventually([&] { return !RecordedLocation().empty(); }));
      // The heartbeats of the dump would only make commands watch them.
      Run({"pg_dump", "-Fc", "--exclude-table-data=halo_beats", "-f", PathOf("backup.db"),
           store->owner_url()});
    }
    ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
  }

  // Stops the server, and restores the backup into a new database or an empty directory.
  void RestoreElsewhere() {
    Must(a().server->Stop());
    if (GetParam() == "Files") {
      std::filesystem::remove_all(store->data_dir());
      Run({support::Program("halo"), "restore-backup", "--create", "--data-dir", store->data_dir(),
           PathOf("backup.db")});
      return;
    }
    restored_url = Must(support::SharedCluster().CreateDatabase("restored"));
    Run({"pg_restore", "-1", "-d", restored_url, PathOf("backup.db")});
    Write("url", support::WithRole(restored_url, "halo_app"));
  }

  // The restore may deadlock with a running replica, and is then rolled back.
  bool RestoreInPlace() {
    return Eventually([&] {
      return support::RunToSuccess({.argv = {"pg_restore", "-1", "--clean", "-d",
                                             store->owner_url(), PathOf("backup.db")}},
                                   engine::Deadline::Infinite())
          .ok();
    });
  }

  void ExpectHold(const Replica& replica) {
    ASSERT_TRUE(Eventually([&] {
      return replica.Get("/readyz").At("/reason") == api::HeldMessage();
    })) << replica.Get("/readyz").body;
    EXPECT_EQ(replica.Get("/api/v1/gateway/killswitch", Bearer(kGatewayToken)).status, 503);
    EXPECT_EQ(replica.Post(kClusters, R"({"kind":"Cluster","spec":{},"name":"new"})").status, 503);
    EXPECT_EQ(LostWriteHeader(replica), "unknown");
  }

  std::string LostWriteHeader(const Replica& replica) {
    return replica.Get(cluster).Header("x-halo-lost-write");
  }
  std::string RecordedLocation() {
    return Must(support::SqlValue(store->owner_url(),
                                  "select coalesce(max(encode(value, 'escape')), '') from halo_kv "
                                  "where key = 'recovery/location'"));
  }
  static void Run(const std::vector<std::string>& argv) {
    Must(support::RunToSuccess({.argv = argv}, engine::Deadline::After(std::chrono::seconds(60))));
  }

  std::string cluster;
  std::string token_id;
  std::string restored_url;
};
ON_BOTH_STORES(HeldStoreTest);

TEST_P(HeldStoreTest, TakesOnlyKillsUntilAnAdminConfirmsIt) {
  ASSERT_NO_FATAL_FAILURE(BackUpAndKill());
  RestoreElsewhere();
  Start();
  ASSERT_NO_FATAL_FAILURE(ExpectHold(a()));
  EXPECT_THAT(Recover({}).out, HasSubstr("halo recover confirm"));
  EXPECT_EQ(a().Post(kKill, kWhy).status, 200);
  EXPECT_EQ(a().Post(kUnkill).status, 503);
  EXPECT_THAT(AsOperator({"tokens", "revoke", "ci", "--reason", "again"}).err,
              HasSubstr("give the token's whole id"));
  EXPECT_EQ(AsOperator({"tokens", "revoke", token_id, "--reason", "again"}).exit.code, 0);
  EXPECT_EQ(a().Post("/api/v1/recovery/confirm", R"({"reason":" "})").status, 400);

  // The replica's own snapshots of the restored store must not end the hold.
  Must(a().server->Stop());
  StartTwo();
  ASSERT_NO_FATAL_FAILURE(ExpectHold(a()));
  EXPECT_EQ(Recover({"confirm", "--reason", "repeated", "--yes"}).out, "confirmed the restore\n");
  EXPECT_TRUE(IsKilled(a()));
  EXPECT_EQ(LostWriteHeader(a()), "");
  EXPECT_TRUE(Serves(b()));
  EXPECT_EQ(a().Get("/api/v1/audit?action=recovery.confirm").At("/entries/0/actor"), "ops");

  Start();
  EXPECT_TRUE(Serves(a()));
  EXPECT_EQ(a().Post("/api/v1/recovery/confirm", kWhy).At("/confirmed"), "false");
}

TEST_P(HeldStoreTest, CanBeConfirmedBeforeTheStartButNotBeforeTheRestore) {
  ASSERT_NO_FATAL_FAILURE(BackUpAndKill());
  Must(a().server->Stop());
  EXPECT_EQ(Order("confirm").out, "no restore needs a confirmation\n");
  Start();
  RestoreElsewhere();
  EXPECT_EQ(Order("confirm").out, "confirmed the restore\n");
  Start();
  ASSERT_TRUE(Serves(a()));
  EXPECT_EQ(a().Get("/api/v1/audit?action=recovery.confirm").At("/entries/0/details/reason"),
            "ticket 7");
  RestoreElsewhere();
  Start();
  ExpectHold(a());
}

TEST_P(HeldStoreTest, ADetachedCopyIsNotHeld) {
  ASSERT_NO_FATAL_FAILURE(BackUpAndKill());
  RestoreElsewhere();
  Run({support::Program("halo"), "store", "detach", store->flags()[0], store->flags()[1], "-y"});
  Start();
  EXPECT_TRUE(Serves(a()));
}

class HeldDirectoryTest : public HeldStoreTest {};
ON_STORES(HeldDirectoryTest, "Files");

TEST_P(HeldDirectoryTest, AnOlderFileWithoutAMarkIsHeldAcrossRestarts) {
  ASSERT_NO_FATAL_FAILURE(BackUpAndKill());
  Must(a().server->Stop());
  std::filesystem::copy(store->data_dir() + "/streams", PathOf("streams"));
  PutBack();
  std::filesystem::copy(PathOf("streams"), store->data_dir() + "/streams");
  std::filesystem::remove_all(store->data_dir() + "/snapshots");
  for (int start = 0; start < 2; ++start) {
    Start();
    ASSERT_NO_FATAL_FAILURE(ExpectHold(a()));
  }
}

TEST_P(HeldDirectoryTest, AWaiverActsOnceAndItsFormerFlagIsRefused) {
  ASSERT_NO_FATAL_FAILURE(BackUpAndKill());
  Must(a().server->Stop());
  PutBack();
  ASSERT_EQ(Order("waive").exit.code, 0);
  Start();
  ASSERT_TRUE(Serves(a()));
  EXPECT_FALSE(IsKilled(a()));

  BackUp();
  ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
  ASSERT_NO_FATAL_FAILURE(Lose());
  EXPECT_TRUE(IsKilled(a()));

  flags["reapply-denials"] = "false";
  EXPECT_THAT([this] { Start(); },
              testing::ThrowsMessage<std::runtime_error>(HasSubstr("halo recover waive")));
  flags["reapply-denials"] = "true";
  Start();
}

class HeldDatabaseTest : public HeldStoreTest {};
ON_STORES(HeldDatabaseTest, "Postgres");

TEST_P(HeldDatabaseTest, TheDefaultSnapshotsOfAReplicaGiveTheirKillsBackButEndNoHold) {
  const std::vector<std::string> machine = {"XDG_STATE_HOME=", "HOME=" + PathOf("home")};
  ASSERT_NO_FATAL_FAILURE(BackUpAndKill(machine));
  RestoreElsewhere();
  Start();
  ASSERT_NO_FATAL_FAILURE(ExpectHold(a()));
  Replica old = StartAnother(machine);
  ASSERT_NO_FATAL_FAILURE(ExpectHold(old));
  old.server->Kill();
  EXPECT_EQ(a().Post("/api/v1/recovery/confirm", kWhy).At("/confirmed"), "true");
  EXPECT_TRUE(IsKilled(a()));
  EXPECT_TRUE(std::filesystem::exists(PathOf("home/.local/state/halo")));
}

// It has seen nothing of the store, so it is no witness.
TEST_P(HeldDatabaseTest, AReplicaOfAnEmptyStoreDoesNotVouchForTheBackupThatFillsIt) {
  ASSERT_NO_FATAL_FAILURE(BackUpAndKill());
  Must(a().server->Stop());
  Must(support::Sql(store->owner_url(), "delete from halo_journal"));
  Start();
  ASSERT_TRUE(Serves(a()));
  ASSERT_TRUE(RestoreInPlace());
  ExpectHold(a());
}

TEST_P(HeldDatabaseTest, ARunningReplicaAnswersForARestoreWithOrWithoutALoss) {
  ASSERT_NO_FATAL_FAILURE(BackUpAndKill());
  EXPECT_THAT(Order("waive").err, HasSubstr("is running on this database"));
  for (const bool loses : {true, false}) {
    if (!loses) {
      Run({"pg_dump", "-Fc", "-f", PathOf("backup.db"), store->owner_url()});
    }
    ASSERT_TRUE(RestoreInPlace());
    const Replica fresh = StartAnother();
    ASSERT_TRUE(Serves(fresh));
    EXPECT_TRUE(IsKilled(fresh));
    ASSERT_TRUE(Serves(a()));
  }
}

TEST_P(HeldDatabaseTest, AStoreOfAnOlderReleaseStartsAsBeforeButItsDumpIsHeld) {
  const auto migrate = [this](const std::string& url) {
    Must(support::Sql(url,
                      "delete from halo_kv where key = 'recovery/location';"
                      "create table halo_heartbeat ();"
                      "delete from halo_schema_migrations where version >= 8"));
    Run({support::Program("halo-server"), "migrate", "--database-url-file", Write("owner", url)});
  };
  ASSERT_NO_FATAL_FAILURE(BackUpAndKill());
  Must(a().server->Stop());
  migrate(store->owner_url());
  Start();
  EXPECT_TRUE(Serves(a()));

  RestoreElsewhere();
  migrate(restored_url);
  Start();
  ExpectHold(a());
}

// Release 0.5.0 noted its cluster, but not its database.
TEST_P(HeldDatabaseTest, AnOldDumpIsHeldOnAnotherServer) {
  ASSERT_NO_FATAL_FAILURE(BackUpAndKill());
  Must(a().server->Stop());
  Must(support::Sql(store->owner_url(),
                    "delete from halo_kv where key like 'recovery/%';"
                    "delete from halo_epoch where server_start = '-infinity';"
                    "update halo_epoch set system_identifier = 1;"
                    "create table halo_heartbeat ();"
                    "delete from halo_schema_migrations where version >= 8"));
  Run({support::Program("halo-server"), "migrate", "--database-url-file",
       Write("owner", store->owner_url())});
  Start();
  ExpectHold(a());
}

TEST(CacheFolderTest, EachProcessGetsItsOwnAndAFreeOneIsTakenAgain) {
  const auto parent = Must(support::PrivateDirectory::Make());
  const std::string directory = parent->path() + "/cache";
  std::optional<api::CacheFolder> first = api::TakeCacheFolder(directory);
  const api::CacheFolder second = api::TakeCacheFolder(directory);
  EXPECT_EQ(first->path, directory);
  EXPECT_EQ(second.path, directory + "/2");
  EXPECT_EQ(api::TakeCacheFolder(directory).path, directory + "/3");
  first.reset();
  EXPECT_EQ(api::TakeCacheFolder(directory).path, directory);
}

TEST(CacheFolderTest, StoresShareNoDefaultAndAMissingHomeGivesNone) {
  const auto home = Must(support::PrivateDirectory::Make());
  const api::Seal one(std::string(api::Seal::kKeyBytes, 'a'));
  const api::Seal other(std::string(api::Seal::kKeyBytes, 'b'));
  EXPECT_NE(api::MakeDefaultCacheDirectory(home->path(), one),
            api::MakeDefaultCacheDirectory(home->path(), other));
  EXPECT_EQ(api::MakeDefaultCacheDirectory("", one), "");
  EXPECT_EQ(api::MakeDefaultCacheDirectory(Must(home->Write("file", "")), one), "");
}

}  // namespace
}  // namespace plane
