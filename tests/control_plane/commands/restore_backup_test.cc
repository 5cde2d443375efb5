// `halo restore-backup`. tests/engine/sqlite/restore_test.cc has its crashes and refusals.

#include <unistd.h>

#include "tests/control_plane/commands/fixture.h"
#include "tests/control_plane/devices/calls.h"

namespace plane {
namespace {

class RestoreBackupCommandTest : public CommandTest {
 protected:
  // The server dies without a snapshot, after two denials that ../monday.db lacks.
  void SetUp() override {
    CommandTest::SetUp();
    data_ = " --data-dir " + store->data_dir();
    Start();
    device_ = Enroll();
    ASSERT_THAT(Halo("backup ../monday.db" + data_), StartsWith("0 "));
    for (const std::string name : {"one", "two"}) {
      const std::string cluster = R"({"kind":"Cluster","spec":{},"name":"lost-)" + name + "\"}";
      ASSERT_EQ(a().Post("/api/hyperfleet/v1/clusters", cluster).status, 201);
    }
    ASSERT_THAT(Halo("kill opus-canary --reason errors"), StartsWith("0 "));
    ASSERT_EQ(Revoke(a(), device_.id).status, 204);
    EXPECT_THAT(Restore(), Prints({"1 error: ", "is in use by another process"}));
    a().server->Kill();
  }

  std::string Restore(const std::string& more = "") {
    return Halo("restore-backup ../monday.db" + data_ + more);
  }

  void Confirm() { ASSERT_THAT(Halo("recover confirm -y --reason r" + data_), StartsWith("0 ")); }

  void ExpectOnlyTheDenials() {
    Confirm();
    Start();
    ASSERT_TRUE(Eventually([this] { return a().Get("/api/v1/killswitch").status == 200; }));
    EXPECT_EQ(a().Get("/api/v1/killswitch").At("/killed/0/experiment"), "opus-canary");
    EXPECT_EQ(AskRing(a(), device_.token).status, 401);
    EXPECT_EQ(a().Get("/api/hyperfleet/v1/clusters").At("/total"), "0");
  }

  std::string data_;
  Device device_;
};
ON_STORES(RestoreBackupCommandTest, "Files");

TEST_P(RestoreBackupCommandTest, DenialsOutliveItWithoutASnapshotOfTheServer) {
  EXPECT_THAT(Restore(), Prints({"0 verified and restored ../monday.db, up to transaction",
                                 "kept the replaced store in ../replaced-2"}));
  EXPECT_THAT(Halo("journal cat --stream resources --data-dir ../replaced-*"),
              HasSubstr("lost-two"));
  ExpectOnlyTheDenials();
}

TEST_P(RestoreBackupCommandTest, ADirectoryWithoutAStoreNeedsAFlag) {
  const std::string command = "restore-backup ../monday.db --data-dir ../mistyped";
  EXPECT_THAT(Halo(command), Prints({"1 error: ../mistyped has no store; check --data-dir"}));
  EXPECT_THAT(Halo(command + " --create"), Prints({"0 verified", "there was no store to replace"}));
}

// This takes the lock as a restarting server would, the moment that it is free.
TEST_P(RestoreBackupCommandTest, TheNextProcessFindsTheMarkOfTheRestore) {
  Write("next.py", R"py(import fcntl, os, sqlite3, subprocess
words = "restore-backup ../monday.db --create --data-dir ../new".split()
restore = subprocess.Popen([os.environ["HALO"], *words])
while not os.path.exists("../new/halo.db.new") and restore.poll() is None:
    pass
with open("../new/lock") as lock:
    fcntl.flock(lock, fcntl.LOCK_EX)
    print(sqlite3.connect("../new/halo.db").execute("select key, value from halo_kv").fetchall())
    print("exit", restore.wait())
)py");
  EXPECT_THAT(Shell("python3 ../next.py"),
              Prints({"0 ", "(b'recovery/location', b'a backup')", "exit 0"}));
}

TEST_P(RestoreBackupCommandTest, RefusesAnotherStoresBackupUntilItIsAccepted) {
  Start();
  Must(a().server->Stop());
  ASSERT_THAT(Halo("restore-backup ../monday.db --create --data-dir ../copy"), StartsWith("0 "));
  const std::string id = Json("store detach --yes --data-dir ../copy").At("/id");
  ASSERT_THAT(Halo("backup ../copy.db --data-dir ../copy"), StartsWith("0 "));
  const std::string files = "cksum ../data/halo.db ../data/streams ../data/snapshots/*; ls ..";
  const std::string before = Shell(files);
  const std::string restore = "restore-backup ../copy.db" + data_;
  for (const char* more : {"", " --accept-store none"}) {
    ASSERT_THAT(Halo(restore + more), Prints({"1 error: ", "give --accept-store " + id}));
  }
  EXPECT_EQ(Shell(files), before);
  EXPECT_THAT(Halo(restore + " --accept-store " + id), Prints({"0 verified", "another store"}));
  Confirm();
  Start();
  EXPECT_EQ(Halo("store id"), "0 " + id + "\n");
  EXPECT_THAT(Halo("kills"), Not(HasSubstr("opus-canary")));
}

TEST_P(RestoreBackupCommandTest, ASecondRestoreBeforeTheStartLosesNoDenial) {
  flags["cache-dir"] = PathOf("cache");
  EXPECT_THAT(Restore(" --cache-dir ../cache"), StartsWith("0 "));
  EXPECT_THAT(Restore(" --cache-dir ../cache"), StartsWith("0 "));
  ExpectOnlyTheDenials();
}

TEST_P(RestoreBackupCommandTest, ADamagedStreamLeavesTheDenialsOfTheOthers) {
  Write("damage.py", R"py(import sqlite3
with sqlite3.connect("../data/halo.db") as store:
    store.execute("update halo_journal set record = zeroblob(8) where position = 1 and stream_id = "
                  "(select stream_id from halo_streams where name = ?)", ["resources"])
)py");
  ASSERT_EQ(Shell("python3 ../damage.py"), "0 ");
  EXPECT_THAT(Restore(), Prints({"0 verified", "may stay lost: stream resources\n"}));
  ExpectOnlyTheDenials();
}

TEST_P(RestoreBackupCommandTest, RootLeavesEachFileToTheServiceAndToNobodyElse) {
  if (geteuid() != 0) {
    GTEST_SKIP() << "only root can give files away";
  }
  ASSERT_EQ(Shell("cd ..; chmod 644 monday.db; rm -r data/snapshots; mkdir -m 700 own strangers;"
                  "chown -R 65534:65534 data own; chown 65533 strangers"),
            "0 ");
  EXPECT_THAT(Restore(" --keep-dir ../own/kept"), StartsWith("0 "));
  EXPECT_THAT(Restore(" --keep-dir ../strangers/kept"), StartsWith("0 "));
  EXPECT_EQ(Shell("cd ..; find data own ! -uid 65534 -o ! -gid 65534 -o -perm /077;"
                  "find strangers/kept ! -uid 0 -o -perm /077"),
            "0 ");
}

}  // namespace
}  // namespace plane
