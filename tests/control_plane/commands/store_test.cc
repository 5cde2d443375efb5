// `halo store`, `halo recover save` and `--recover-from`.

#include "tests/control_plane/commands/fixture.h"
#include "tests/control_plane/devices/calls.h"

namespace plane {
namespace {

class StoreCommandTest : public CommandTest {
 protected:
  void SetUp() override {
    CommandTest::SetUp();
    named_ = GetParam() == "Files" ? " --data-dir " + store->data_dir()
                                   : " --database-url-file " + Write("store-url", store->url());
    Start();
  }

  void KillCanary() { ASSERT_THAT(Halo("kill opus-canary --reason errors"), StartsWith("0 ")); }

  std::string named_;
};
ON_BOTH_STORES(StoreCommandTest);

TEST_P(StoreCommandTest, PrintsTheIdAfterTheFirstWrite) {
  for (const std::string& source : {std::string(), named_}) {
    EXPECT_THAT(Halo("store id" + source), StartsWith("1 error: the store has no id yet"));
  }
  KillCanary();
  EXPECT_EQ(Halo("store id"), "0 " + a().Get("/api/v1/store").At("/id") + "\n");
  EXPECT_EQ(Halo("store id" + named_), Halo("store id"));
  EXPECT_THAT(Halo("store id --data-dir ''"), HasSubstr("name one of"));
}

TEST_P(StoreCommandTest, DoesNotDetachAStoreThatIsServed) {
  KillCanary();
  const std::string id = Halo("store id");
  EXPECT_THAT(Halo("store detach --yes" + named_),
              Prints({"1 error: ", GetParam() == "Files" ? "is in use" : "is running on this"}));
  EXPECT_EQ(Halo("store id" + named_), id);
}

// On Postgres the stopped server's heartbeats are as fresh as those in a copy.
TEST_P(StoreCommandTest, ADetachedStoreServesItsDataUnderANewId) {
  KillCanary();
  const std::string former = Json("store id").At("/id");
  Must(a().server->Stop());
  ASSERT_THAT(Halo("store detach </dev/null" + named_), HasSubstr("give --yes"));
  const std::string said = Halo("store detach --yes --reason staging" + named_);
  Start();
  ASSERT_THAT(Halo("kills"), HasSubstr("opus-canary"));
  const std::string id = Json("store id").At("/id");
  EXPECT_NE(id, former);
  EXPECT_EQ(said, "0 detached; the store's id is now " + id + "\n");
  const Answer audit = a().Get("/api/v1/audit?action=store.detach");
  EXPECT_EQ(audit.At("/entries/0/target"), former);
  EXPECT_EQ(audit.At("/entries/0/details/reason"), "staging");
  EXPECT_THAT(Halo("audit verify" + named_), StartsWith("0 "));
}

TEST_P(StoreCommandTest, SavesTheSameStateFromAServerAndFromItsStore) {
  EXPECT_THAT(Halo("recover save ../empty" + named_), StartsWith("1 error: the store is empty"));
  KillCanary();
  ASSERT_THAT(Halo("recover save ../one" + named_), StartsWith("0 wrote and verified"));
  if (GetParam() == "Postgres") {
    TakeStoreAway();
  }
  ASSERT_THAT(Halo("recover save ../two"), StartsWith("0 wrote and verified"));
  Write("taken", "mine");
  EXPECT_EQ(Halo("recover save ../taken"), "1 error: ../taken exists already\n");
  EXPECT_EQ(Shell("cd ..; cmp one two; stat -c%a two; cat taken; find . -name '*.partial*'"),
            "0 600\nmine");
}

class SavedStateTest : public StoreCommandTest {
 protected:
  // Leaves the backup in an otherwise empty directory, and two later denials only in ../state.
  void SetUp() override {
    StoreCommandTest::SetUp();
    device_ = Enroll();
    ASSERT_THAT(Halo("backup ../monday.db" + named_), StartsWith("0 "));
    KillCanary();
    ASSERT_EQ(Revoke(a(), device_.id).status, 204);
    ASSERT_THAT(Halo("recover save ../state"), StartsWith("0 "));
    EXPECT_EQ(a().Get("/api/v1/audit?action=recovery.save").At("/entries/0/actor"), kAlice);
    EXPECT_EQ(a().Post("/api/v1/recovery/save", "", Session(kCarol, {"auditors"})).status, 403);
    a().server->Kill();
    ASSERT_EQ(Shell("cd ..; rm -r data/*; cp monday.db data/halo.db"), "0 ");
    flags["recover-from"] = PathOf("state");
  }

  void StartAndAwaitReadiness() {
    Start();
    ASSERT_TRUE(Eventually([this] { return a().Get("/readyz").status == 200; }));
  }

  Device device_;
};
ON_STORES(SavedStateTest, "Files");

TEST_P(SavedStateTest, RepeatsItsDenialsOnlyOnce) {
  ASSERT_THAT(Halo("recover confirm --reason saved --yes" + named_), StartsWith("0 confirmed"));
  StartAndAwaitReadiness();
  ASSERT_EQ(AskRing(a(), device_.token).status, 401);
  EXPECT_THAT(Halo("kills"), HasSubstr("opus-canary"));
  ASSERT_THAT(Shell("halo unkill opus-canary; halo recover dismiss --all --reason seen --yes"),
              StartsWith("0 "));
  const std::string audit = Halo("audit list");
  StartAndAwaitReadiness();
  EXPECT_THAT(Halo("kills"), Not(HasSubstr("opus-canary")));
  EXPECT_EQ(a().Get("/api/v1/recovery").At("/open"), "false");
  EXPECT_EQ(Halo("audit list"), audit);
}

TEST_P(SavedStateTest, AFileThatCannotBeUsedFailsTheStart) {
  ASSERT_EQ(Shell("cd ..; head -c -1 state >cut; sed s/errors/terror/ state >changed; : >empty"),
            "0 ");
  for (const char* name : {"cut", "changed", "empty", "missing", "monday.db", "policy"}) {
    const auto server = support::HaloServer::Start(*store, {"--recover-from=" + PathOf(name)});
    EXPECT_THAT(server.status().ToString(), HasSubstr("--recover-from cannot use " + PathOf(name)));
  }
}

TEST_P(SavedStateTest, AReplicaThatRefusesItsStoreSavesTheStateThatItKnew) {
  ASSERT_THAT(Halo("store detach --yes" + named_), StartsWith("0 "));
  Start();
  EXPECT_THAT(Halo("store id"), Prints({"1 error: ", "503"}));
  EXPECT_THAT(Shell("halo recover save ../again; cmp ../state ../again"), StartsWith("0 "));
}

TEST_P(SavedStateTest, ABackupFromBeforeTheIdBelongsToItsStore) {
  ASSERT_EQ(Shell("mkdir ../old; tar -C ../old -xf '" HALO_SOURCE_ROOT
                  "/tests/released/ca59039/files.tar.gz'; "
                  "halo backup ../old.db --data-dir ../old/data >/dev/null"),
            "0 ");
  const std::string restore = "restore-backup ../old.db" + named_;
  EXPECT_THAT(Halo(restore), Prints({"1 error: ", "give --accept-store none"}));
  ASSERT_THAT(Halo(restore + " --accept-store none"), StartsWith("0 "));
  ASSERT_THAT(Halo("recover confirm --reason old --yes" + named_), StartsWith("0 confirmed"));
  flags.erase("recover-from");
  StartAndAwaitReadiness();
  Enroll(kAlice);
  ASSERT_THAT(Halo("store id"), StartsWith("0 "));
  a().server->Kill();
  EXPECT_THAT(Halo(restore), Prints({"0 verified", "commits the denials of its snapshots"}));
  EXPECT_THAT(Halo("store detach --yes" + named_), testing::MatchesRegex("0 detached[^\n]*\n"));
  EXPECT_THAT(Halo("store id" + named_), StartsWith("0 "));
}

}  // namespace
}  // namespace plane
