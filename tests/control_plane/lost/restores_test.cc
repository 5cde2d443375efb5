// A recovery repeats only what somebody did, and today's rules judge it.

#include "engine/base/thread.h"
#include "schemas/streams.h"
#include "tests/control_plane/clocks.h"
#include "tests/control_plane/lost/restore_plane.h"
#include "tests/support/fault_proxy.h"

namespace plane {
namespace {

class SecondRestoreTest : public RestorePlane {};
ON_BOTH_STORES(SecondRestoreTest);

TEST_P(SecondRestoreTest, RemovesNothingThatTheFirstBackupLacked) {
  const std::size_t first = Save();
  std::vector<std::tuple<std::string, Device, std::string>> made;
  for (const std::string name : {"ann", "ben", "cat", "dan", "eve"}) {
    made.emplace_back(AddUser(name), EnrollAs(name), Cluster(name));
  }
  ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
  const std::size_t second = Save();
  Restore(first);
  for (int i = 0; i < 25; ++i) {
    Cluster("later-" + std::to_string(i));
  }
  AddUser("late");
  EnrollAs("late");
  Restore(second);
  EXPECT_EQ(ApplyAll().At("/remaining"), "1");  // The provider must send the late user again.
  for (const auto& [user, device, cluster] : made) {
    EXPECT_EQ(Scim("GET", user).At("/active"), "true");
    EXPECT_EQ(StatusFor(device), 200);
    EXPECT_TRUE(IsActive(cluster));
  }
  EXPECT_TRUE(IsKilled(a()));
}

class LostRemovalTest : public RestorePlane {};
ON_STORES(LostRemovalTest, "Files");

class RemovalWithoutLineageTest : public RestorePlane {
 protected:
  // Makes the history so far one of release 0.4.0, which added no lineage records, and saves it.
  std::size_t SaveWithoutLineage() {
    Must(a().server->Stop());
    Must(support::RunToSuccess(
        {.argv = {"sqlite3", store->data_dir() + "/halo.db",
                  absl::StrFormat("delete from halo_journal where stream_id = %d",
                                  Raw(schemas::kLineageStream))}},
        engine::Deadline::After(std::chrono::minutes(1))));
    std::filesystem::remove(store->data_dir() + "/streams");
    std::filesystem::remove_all(flags["cache-dir"]);
    const std::size_t backup = Save();
    Start();
    return backup;
  }
};
ON_STORES(RemovalWithoutLineageTest, "Files");

TEST_P(LostRemovalTest, KeepsASecondDenialWhenALaterBackupHasLiftedTheFirst) {
  const std::string user = AddUser(kAlice);
  const auto deny = [&](bool is_on) {
    EXPECT_EQ(a().Post(is_on ? kKill : kUnkill, kWhy).status, 200);
    a().Post("/api/v1/freeze",
             std::string(R"({"reason":"r","frozen":)") + (is_on ? "true}" : "false}"));
    SetActive(user, !is_on);
  };
  deny(true);
  const std::size_t first = Save();
  deny(false);
  const std::size_t second = Save();
  deny(true);
  Restore(first);
  Restore(second);
  EXPECT_TRUE(IsKilled(a()));
  EXPECT_EQ(a().Get("/api/v1/freeze").At("/incident/reason"), "r");
  EXPECT_EQ(Scim("GET", user).At("/active"), "false");
}

TEST_P(LostRemovalTest, IsProvenByTheLineage) {
  const std::string user = AddUser(kAlice);
  const std::size_t backup = Save();
  ASSERT_EQ(Scim("DELETE", user).status, 204);
  Restore(backup);
  EXPECT_EQ(Scim("GET", user).status, 404);
}

TEST_P(LostRemovalTest, IsListedIfAnotherBranchHasAddedTheMemberAgain) {
  const std::string members = R"("members":[{"value":")" + AddUser(kAlice).substr(6) + "\"}]";
  const std::string full = R"({"displayName":"g",)" + members + "}";
  const std::string group = "Groups/" + Scim("POST", "Groups", full).At("/id");
  const std::size_t first = Save();
  ASSERT_EQ(Scim("PUT", group, R"({"displayName":"g"})").status, 200);
  ASSERT_EQ(Scim("PUT", group, full).status, 200);
  const std::size_t second = Save();
  Restore(first);
  ASSERT_EQ(Scim("PUT", group, R"({"displayName":"g"})").status, 200);
  Restore(second);
  EXPECT_THAT(Rows(a().Get("/api/v1/recovery"), "writes"),
              testing::Contains("scim.group.remove-members"));
}

TEST_P(RemovalWithoutLineageTest, IsOnlyAppliedByItsIdWhenItIsUncertain) {
  const std::string user = AddUser(kAlice);
  const std::size_t backup = SaveWithoutLineage();
  ASSERT_EQ(Scim("DELETE", user).status, 204);
  Restore(backup);
  const Answer list = a().Get("/api/v1/recovery");
  ASSERT_EQ(list.At("/writes/0/action") + list.At("/writes/0/uncertain"), "scim.user.deletetrue");
  EXPECT_THAT(Recover({}).out, HasSubstr("only by its id (uncertain"));
  EXPECT_THAT(Recover({"apply", "--all", "--yes"}).out, HasSubstr("left out as uncertain: 1"));
  EXPECT_EQ(Scim("GET", user).At("/active"), "false");

  Restore(backup);
  EXPECT_EQ(ApplyAll().At("/uncertain"), "1");
  EXPECT_EQ(Recover({"apply", list.At("/writes/0/id"), "--yes"}).exit.code, 0);
  EXPECT_EQ(Scim("GET", user).status, 404);
}

TEST_P(RemovalWithoutLineageTest, DoesNotRecreateALeaverWhoWasDeletedAgain) {
  const std::string user = AddUser(kAlice);
  const std::size_t backup = SaveWithoutLineage();
  ASSERT_EQ(Scim("DELETE", user).status, 204);
  Restore(backup, [this] { EXPECT_EQ(Order("waive").exit.code, 0); });
  ASSERT_THAT(Rows(a().Get("/api/v1/recovery"), "writes"),
              testing::Contains("scim.user.deactivate"));
  ASSERT_EQ(Scim("DELETE", user).status, 204);
  ApplyAll();
  EXPECT_EQ(Scim("GET", user).status, 404);
}

TEST_P(LostRemovalTest, IsListedAfterADetourThroughAnOlderBackup) {
  const std::size_t wrong = Save();
  const std::string leaver = AddUser(kAlice);
  AddUser(kCarol);
  Cluster("stays");
  const std::size_t right = Save();
  ASSERT_EQ(Scim("DELETE", leaver).status, 204);
  Restore(wrong);
  Restore(right);
  const Answer list = a().Get("/api/v1/recovery");
  EXPECT_THAT(Rows(list, "writes"), testing::ElementsAre("scim.user.delete"));
  EXPECT_EQ(list.At("/writes/0/target"), kAlice);
  EXPECT_EQ(list.At("/writes/0/uncertain"), "true");
}

TEST_P(RemovalWithoutLineageTest, IsProvenByALaterEndOfAnotherStream) {
  const std::string user = AddUser(kAlice);
  Cluster("later");
  const std::size_t backup = SaveWithoutLineage();
  ASSERT_EQ(Scim("DELETE", user).status, 204);
  Restore(backup);
  EXPECT_EQ(Scim("GET", user).status, 404);
}

TEST_P(LostRemovalTest, DeletesNoChildThatOnlyTheStoreHas) {
  const std::string cluster = Cluster("parent");
  const std::string other = Cluster("other");
  const std::string known = AddPool(other, "known");
  const std::size_t first = Save();
  const std::string pool = AddPool(cluster, "unknown");
  const std::size_t second = Save();
  Restore(first);
  ASSERT_EQ(Send("DELETE", cluster).status, 202);
  ASSERT_EQ(Send("DELETE", other).status, 202);
  Restore(second);
  EXPECT_THAT(ApplyAll().At("/conflicts/0/error"), HasSubstr("also delete NodePool 'unknown'"));
  EXPECT_TRUE(IsActive(pool));
  EXPECT_FALSE(IsActive(other) || IsActive(known));
}

// The patches are older than the deletion, so only their generation shows that it did not see them.
TEST_P(LostRemovalTest, DeletesNoGenerationThatOnlyTheStoreHas) {
  const std::string cluster = Cluster("patched");
  const std::size_t first = Save();
  ASSERT_EQ(Send("PATCH", cluster, R"({"spec":{"n":1}})").status, 200);
  ASSERT_EQ(Send("PATCH", cluster, R"({"spec":{"n":2}})").status, 200);
  const std::size_t second = Save();
  flags["cache-dir"] = PathOf("cache-of-a-new-replica");
  Restore(first);
  ASSERT_EQ(Send("DELETE", cluster).status, 202);
  Restore(second);
  EXPECT_THAT(ApplyAll().At("/conflicts/0/error"), HasSubstr("has changed Cluster 'patched'"));
  EXPECT_TRUE(IsActive(cluster));
}

TEST_P(LostRemovalTest, DoesNotUndoTheRestoreOfAResource) {
  const std::string cluster = Cluster("restored");
  const std::string forced = Cluster("forced");
  ASSERT_EQ(Send("DELETE", cluster).status, 202);
  const std::size_t first = Save();
  ASSERT_EQ(a().Post(cluster + "/restore").status, 200);
  const std::size_t second = Save();
  Restore(first);
  ASSERT_EQ(Send("DELETE", forced).status, 202);
  for (const std::string& path : {cluster, forced}) {
    ASSERT_EQ(a().Post(path + "/force-delete", kWhy).status, 204);
  }
  Restore(second);
  ApplyAll();
  EXPECT_TRUE(IsActive(cluster));
  EXPECT_FALSE(IsActive(forced));
}

TEST_P(LostRemovalTest, StaysTakenBackAfterTwoOlderBackups) {
  const std::string user = AddUser(kAlice);
  const std::string marked = Cluster("marked");
  const std::string forced = Cluster("forced");
  const std::size_t first = Save();
  SetActive(user, false);
  Send("DELETE", marked);
  Send("DELETE", forced);
  ASSERT_EQ(a().Post(forced + "/force-delete", kWhy).status, 204);
  const std::size_t second = Save();
  SetActive(user, true);
  ASSERT_EQ(a().Post(marked + "/restore").status, 200);
  ASSERT_LT(a().Post(forced + "/restore").status, 300);
  const std::size_t third = Save();
  for (const bool applies : {false, true}) {
    Restore(second);
    Patch(user, R"({"op":"replace","path":"displayName","value":"Al"})");
    Restore(first);
    EXPECT_EQ(Scim("GET", user).At("/active"), "false");
    if (applies) {
      ApplyAll();
    }
    Restore(third);
    ApplyAll();
    EXPECT_EQ(Scim("GET", user).At("/active"), "true");
    EXPECT_TRUE(IsActive(marked) && IsActive(forced)) << applies;
  }
  // The provider's own repetition is a new decision.
  Restore(second);
  SetActive(user, false);
  Restore(third);
  EXPECT_EQ(Scim("GET", user).At("/active"), "false");
}

TEST_P(LostRemovalTest, IsUncertainForADeviceThatAWrongClockMayHaveEnded) {
  const Device device = Enroll();
  const std::size_t backup = Save();
  flags["retention-devices"] = "1h";
  Start(ConfirmedClock(std::chrono::days(730)));
  ASSERT_TRUE(Eventually([&] { return a().Get("/api/v1/devices/" + device.id).status == 404; }));
  flags.erase("retention-devices");
  Restore(backup);
  EXPECT_EQ(ApplyAll().At("/uncertain"), "1");
  EXPECT_EQ(StatusFor(device), 200);
}

class LostEnrollmentTest : public RestorePlane {};
ON_STORES(LostEnrollmentTest, "Files");

TEST_P(LostEnrollmentTest, IsRevokedIfABackupBringsItBackAfterItsUserLeft) {
  const std::string leaver = AddUser(kAlice);
  const std::size_t first = Save();
  const Device hers = Enroll();
  const Device other = Enroll(kCarol);
  const std::size_t second = Save();
  Restore(first);
  ASSERT_EQ(Scim("DELETE", leaver).status, 204);
  ASSERT_EQ(a().Post("/api/v1/users/carol@example.com/revoke-sessions").status, 204);
  Restore(second);
  // A deleted user's device is refused anyway, so only her return shows that it is revoked.
  AddUser(kAlice);
  EXPECT_EQ(StatusFor(hers), 401);
  EXPECT_EQ(StatusFor(other), 200);
}

TEST_P(LostEnrollmentTest, ConflictsIfHerLostDepartureIsOlderThanALogout) {
  const std::string leaver = AddUser(kAlice);
  const std::size_t first = Save();
  const Device device = Enroll();
  Restore(first);
  const std::size_t second = Save();
  ASSERT_EQ(Scim("DELETE", leaver).status, 204);
  flags["cache-dir"] = PathOf("other");
  Restore(second);
  ASSERT_EQ(a().Post("/api/v1/users/alice@example.com/revoke-sessions").status, 204);
  flags["cache-dir"] = PathOf("cache");
  Restore(Save());
  AddUser(kAlice);  // While she is deleted, her device is refused anyway.
  ApplyAll();
  EXPECT_EQ(StatusFor(device), 401);
}

TEST_P(LostEnrollmentTest, ConflictsWithALaterDeprovisioning) {
  std::map<std::string, std::string> paths;
  std::map<std::string, Device> devices;
  for (const char* name : {"deleted", "reactivated", "renamed", "logged-out", kAlice}) {
    paths[name] = AddUser(name);
  }
  // Alice left and came back before she enrolled.
  SetActive(paths[kAlice], false);
  SetActive(paths[kAlice], true);
  const std::size_t backup = Save();
  for (const auto& [name, path] : paths) {
    devices[name] = name == kAlice ? Enroll() : EnrollAs(name);
  }
  Restore(backup);
  ASSERT_EQ(Scim("DELETE", paths["deleted"]).status, 204);
  SetActive(paths["reactivated"], false);
  SetActive(paths["reactivated"], true);
  Patch(paths["renamed"], R"({"op":"replace","path":"userName","value":"new"})");
  for (const std::string name : {"reactivated", "logged-out"}) {
    ASSERT_EQ(a().Post("/api/v1/users/" + name + "/revoke-sessions").status, 204);
  }
  // The second restore loses the deprovisionings too.
  for (int restores = 1; restores <= 2; ++restores) {
    const Answer applied = ApplyAll();
    EXPECT_EQ(applied.Count("/conflicts"), 3);
    EXPECT_THAT(applied.body, HasSubstr("deleted or renamed the user since"));
    for (const auto& [name, device] : devices) {
      EXPECT_EQ(StatusFor(device), name == "logged-out" || name == kAlice ? 200 : 401) << name;
    }
    Restore(backup);
  }
}

class RunningRecoveryTest : public LostPlane {};
ON_STORES(RunningRecoveryTest, "Postgres");

TEST_P(RunningRecoveryTest, ProvesARemovalByItsOwnRows) {
  flags["scim-token-sha256-file"] = Write("scim", engine::ToHex(engine::Sha256Of("the-idp")));
  const HttpHeaders scim = Bearer("the-idp");
  Start();
  ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
  ASSERT_EQ(a().Post(kUnkill).status, 200);
  const std::string user =
      "/scim/v2/Users/" + a().Post("/scim/v2/Users", R"({"userName":"ann"})", scim).At("/id");
  ASSERT_EQ(a().Call({"DELETE", user, "", scim}).status, 204);
  ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
  ASSERT_EQ(a().Post(kUnkill).status, 200);
  // The store keeps the kill after the lost deletion, so the lineage does not show the fork. The
  // audit lane drops nothing, like one that had not yet read the lost entries.
  Must(support::Sql(store->owner_url(),
                    "delete from halo_journal where stream_id <> 1 and "
                    "(select max(tx) from halo_journal) - tx in (0, 2)"));
  ASSERT_TRUE(Eventually([&] {
    const Answer recovery = a().Get("/api/v1/recovery");
    return recovery.At("/open") == "true" && recovery.At("/recovering") == "false";
  }));
  EXPECT_EQ(a().Get(user, scim).status, 404);
}

TEST_P(RunningRecoveryTest, LeavesAKillThatWasLiftedAfterTheComparison) {
  flags["cache-dir"] = PathOf("cache");
  Start();
  ASSERT_EQ(a().Post("/api/v1/toggles/github-mcp/kill", kWhy).status, 200);
  BackUp();
  ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
  Must(a().server->Stop());
  PutBack();
  std::filesystem::copy(PathOf("cache"), PathOf("copy"));
  flags.erase("cache-dir");
  Start();
  // The record of the loss lies between the comparison and the kill, and its commit waits here.
  const std::string owner = store->owner_url();
  Must(support::Sql(owner, R"(
      create table gate ();
      create function wait() returns trigger security definer language plpgsql as $$ begin
        while not exists (select from public.gate) loop perform pg_sleep(0.01); end loop;
        return null;
      end $$;
      create constraint trigger wait after insert on halo_journal initially deferred
        for each row when (new.key like 'loss/%') execute function wait())"));
  const auto& cluster = support::SharedCluster();
  const auto proxy = Must(support::FaultProxy::Start(cluster.socket_directory(), cluster.port()));
  engine::Thread lifter("lifter", [&] {
    EXPECT_TRUE(Eventually([&] {
      return support::SqlValue(owner,
                               "select count(*) from pg_stat_activity where wait_event = "
                               "'PgSleep' and datname = current_database()")
                 .value_or("") == "1";
    }));
    Write("url", store->url());
    proxy->Hold(support::FaultProxy::Direction::kToClient);
    EXPECT_TRUE(support::Sql(owner, "insert into gate default values").ok());
    // Another replica that has the same state commits the kill first.
    const auto other = Must(support::HaloServer::Start(*store, {"--cache-dir", PathOf("copy")}));
    EXPECT_TRUE(Eventually([&] { return IsKilled(a()); }));
    EXPECT_EQ(a().Post(kUnkill).status, 200);
    proxy->Release();
  });
  Write("url", proxy->Through(store->url()));
  flags["cache-dir"] = PathOf("cache");
  const Replica late = StartAnother();
  lifter.Join();
  EXPECT_TRUE(Eventually([&] { return CountLostFiles(PathOf("cache")) == 0; }));
  EXPECT_FALSE(IsKilled(a()));
}

}  // namespace
}  // namespace plane
