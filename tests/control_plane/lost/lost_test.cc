// The store loses writes, under running replicas and between their starts.

#include <atomic>
#include <filesystem>

#include <absl/cleanup/cleanup.h>
#include <absl/strings/str_format.h>

#include "engine/base/bytes.h"
#include "engine/base/sha256.h"
#include "engine/base/thread.h"
#include "tests/control_plane/clocks.h"
#include "tests/control_plane/lost/lost_plane.h"
#include "tests/support/fault_proxy.h"

namespace plane {
namespace {

using testing::ElementsAre;
using testing::UnorderedElementsAre;

class LostDenialsTest : public LostPlane {
 protected:
  // Provisions three users, of whom one is the member of a group.
  void Provision() {
    const auto add = [this](const std::string& type, const std::string& body) {
      return a().Post("/scim/v2/" + type, body, scim).At("/id");
    };
    leaver = "/scim/v2/Users/" + add("Users", R"({"userName":"leaver@example.com"})");
    deleted = "/scim/v2/Users/" + add("Users", R"({"userName":"deleted@example.com"})");
    member = add("Users", R"({"userName":"member@example.com"})");
    group = "/scim/v2/Groups/" +
            add("Groups", R"({"displayName":"g","members":[{"value":")" + member + "\"}]}");
  }

  const HttpHeaders scim = Bearer("the-idp");
  std::string leaver, deleted, member, group;
};
ON_BOTH_STORES(LostDenialsTest);

TEST_P(LostDenialsTest, EachKindIsCommittedAgainOnceAlsoAfterASecondLoss) {
  flags["scim-token-sha256-file"] = Write("scim", engine::ToHex(engine::Sha256Of("the-idp")));
  Begin();
  const Device old = Enroll();
  const std::string token = EnrollmentToken();
  const HttpHeaders cookie = Session(kCarol);
  const Answer service = a().Post("/api/v1/service-tokens", R"({"name":"ci","role":"viewer"})");
  Provision();
  ASSERT_EQ(b().Get("/api/v1/audit").status, 200);
  BackUp();

  for (const char* path : {kKill, kUnkill, kKill, kUnkill, kKill}) {
    ASSERT_EQ(a().Post(path, kWhy).status, 200);
  }
  const std::string enroll = R"({"token":")" + token + "\"}";
  const Device young = DeviceIn(a().Post("/api/v1/enroll", enroll, {}));
  for (const Device& device : {old, young}) {
    ASSERT_EQ(a().Post("/api/v1/devices/" + device.id + "/revoke", kWhy).status, 204);
  }
  ASSERT_EQ(a().Post("/api/v1/users/carol@example.com/revoke-sessions").status, 204);
  a().Post("/api/v1/service-tokens/" + service.At("/serviceToken/id") + "/revoke", kWhy);
  ASSERT_EQ(a().Post("/api/v1/freeze", R"({"frozen":true,"reason":"incident"})").status, 200);
  a().Call({"PUT", leaver, R"({"userName":"leaver@example.com","active":false})", scim});
  a().Call({"DELETE", deleted, "", scim});
  a().Call({"PUT", group, R"({"displayName":"g","members":[]})", scim});
  const Answer before = b().Get("/api/v1/killswitch");
  b().Get("/api/v1/audit");  // The reasons come from the audit, which has a lane of its own.

  for (int loss = 0; loss < 2; ++loss) {
    ASSERT_NO_FATAL_FAILURE(Lose());
    for (const Replica* replica : {&a(), &b()}) {
      const Answer list = replica->Get("/api/v1/killswitch");
      EXPECT_EQ(list.At("/killed"), before.At("/killed"));
      EXPECT_EQ(list.At("/version"), before.At("/version"));
      for (const Device& device : {old, young}) {
        EXPECT_EQ(replica->Get("/api/v1/fleet/killswitch", Bearer(device.token)).status, 401);
      }
      EXPECT_EQ(replica->Get("/api/v1/me", cookie).status, 401);
      EXPECT_EQ(replica->Get("/api/v1/killswitch", Bearer(service.At("/token"))).status, 401);
      EXPECT_EQ(replica->Get("/api/v1/freeze").At("/incident/reason"), "incident");
      EXPECT_EQ(replica->Get(leaver, scim).At("/active"), "false");
      EXPECT_EQ(replica->Get(deleted, scim).status, 404);
      EXPECT_THAT(replica->Get(group, scim).body, Not(HasSubstr(member)));
    }
    EXPECT_EQ(a().Post("/api/v1/enroll", enroll, {}).status, 401);
    EXPECT_THAT(Recovered(b()),
                UnorderedElementsAre("history.lost", "experiment.kill", "killswitch.version",
                                     "device.revoke", "device.revoke", "enrollment.use",
                                     "session.revoke", "session.revoke", "session.revoke",
                                     "service-token.revoke", "freeze.on", "scim.user.deactivate",
                                     "scim.user.delete", "scim.group.remove-members"));
    const Answer entry = a().Get("/api/v1/audit?actor=halo-recovery&target=" + old.id);
    EXPECT_EQ(entry.At("/entries/0/details/originalActor"), "ops");
    EXPECT_EQ(entry.At("/entries/0/details/reason"), "errors");
    EXPECT_EQ(entry.At("/verified"), "true");
  }
}

class LostOnFilesTest : public LostPlane {};
ON_STORES(LostOnFilesTest, "Files");

TEST_P(LostOnFilesTest, OtherWritesWaitForAPerson) {
  Begin();
  const std::string patched = Cluster("patched");
  const std::string contested = Cluster("contested");
  const std::string doomed = Cluster("doomed");
  BackUp();
  const std::string made = Cluster("made");
  for (const std::string& href : {made, patched, contested}) {
    ASSERT_EQ(Send("PATCH", href, R"({"spec":{"n":1}})").status, 200);
  }
  ASSERT_EQ(Send("DELETE", doomed).status, 202);
  const Device device = Enroll();
  ASSERT_EQ(a().Post("/api/v1/toggles/github-mcp/unkill").status, 200);
  ASSERT_NO_FATAL_FAILURE(Lose());
  EXPECT_THAT(Listed(6), UnorderedElementsAre("resource.create", "resource.patch", "resource.patch",
                                              "resource.delete", "device.enroll", "toggle.unkill"));
  EXPECT_TRUE(Eventually([&] { return CountLostFiles(store->data_dir() + "/snapshots") == 0; }));

  Start();
  EXPECT_EQ(a().Get(made).status, 404);
  EXPECT_EQ(a().Get("/api/v1/summary").At("/lostHistory/open"), "true");
  EXPECT_THAT(a().Get("/metrics").body, HasSubstr("\nhalo_recovery_open_losses 1\n"));
  EXPECT_THAT(Recover({}).out, HasSubstr("Cluster/made"));
  EXPECT_EQ(Recover({"apply", "--all"}).exit.code, 2);
  EXPECT_EQ(a().Post("/api/v1/recovery/apply", R"({"ids":["x"]})").status, 404);
  EXPECT_EQ(a().Post("/api/v1/recovery/apply", "{}").status, 400);
  ASSERT_EQ(Send("PATCH", contested, R"({"spec":{"n":2}})").status, 200);
  const support::Finished applied = Recover({"apply", "--all", "--yes"});
  EXPECT_EQ(applied.exit.code, 1);
  EXPECT_THAT(applied.out, HasSubstr("has changed Cluster 'contested' since"));
  EXPECT_EQ(a().Get(made).At("/generation"), "2");
  EXPECT_EQ(a().Get(patched).At("/spec/n"), "1");
  EXPECT_EQ(a().Get(contested).At("/spec/n"), "2");
  EXPECT_EQ(a().Get("/api/v1/fleet/killswitch", Bearer(device.token)).status, 200);
  EXPECT_THAT(Listed(2), UnorderedElementsAre("resource.patch", "toggle.unkill"));

  EXPECT_EQ(Recover({"dismiss", "--all", "--reason", "seen", "--yes"}).exit.code, 0);
  EXPECT_EQ(Recover({}).out, "no lost writes\n");
  EXPECT_THAT(a().Get("/metrics").body, HasSubstr("\nhalo_recovery_open_losses 0\n"));
}

TEST_P(LostOnFilesTest, OnlyListsDenialsInAnAcceptedStore) {
  Begin();
  ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
  Must(a().server->Stop());
  std::filesystem::rename(store->data_dir() + "/snapshots", PathOf("snapshots"));
  std::filesystem::remove_all(store->data_dir());
  flags["cache-dir"] = PathOf("snapshots");
  flags["accept-store"] = "none";
  Start();
  EXPECT_FALSE(IsKilled(a()));
  EXPECT_THAT(Listed(2), UnorderedElementsAre("experiment.kill", "toggle.kill"));
  EXPECT_EQ(a().Get("/api/v1/recovery").At("/losses/0/denials"), "foreign");
  EXPECT_EQ(Recover({"apply", "--all", "--yes"}).exit.code, 0);
  EXPECT_FALSE(IsKilled(a()));
  const std::string id = a().Get("/api/v1/recovery?q=opus-canary").At("/writes/0/id");
  EXPECT_EQ(Recover({"apply", id, "--yes"}).exit.code, 0);
  EXPECT_TRUE(IsKilled(a()));
}

TEST_P(LostOnFilesTest, GivesNoLostGenerationToAnotherChange) {
  Begin();
  const std::string patched = Cluster("patched");
  const std::string deleted = Cluster("deleted");
  BackUp();
  for (const std::string& href : {patched, deleted}) {
    ASSERT_EQ(Send("PATCH", href, R"({"spec":{"n":1}})").At("/generation"), "2");
  }
  ASSERT_NO_FATAL_FAILURE(Lose());
  EXPECT_EQ(Send("PATCH", patched, R"({"spec":{"n":2}})").At("/generation"), "3");
  EXPECT_EQ(Send("DELETE", deleted).At("/generation"), "3");
}

TEST_P(LostOnFilesTest, ARecoveryIsSavedBeforeItsFilesGo) {
  Begin();
  BackUp();
  ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
  ASSERT_NO_FATAL_FAILURE(Lose());
  EXPECT_EQ(CountLostFiles(store->data_dir() + "/snapshots"), 0U);
  a().server->Kill();
  PutBack();
  Start();
  EXPECT_TRUE(IsKilled(a()));
}

TEST_P(LostOnFilesTest, AnErasureRemovesHerLostWritesAndOutlivesALoss) {
  Begin();
  const Device device = Enroll();
  const HttpHeaders cookie = Session(kAlice);
  BackUp();
  Enroll();
  ASSERT_NO_FATAL_FAILURE(Lose());
  ASSERT_THAT(Listed(1), ElementsAre("device.enroll"));
  ASSERT_EQ(EraseAlice().At("/erased/lostWrites"), "1");

  ASSERT_NO_FATAL_FAILURE(Lose());
  EXPECT_EQ(a().Get("/api/v1/me", cookie).status, 401);
  EXPECT_EQ(a().Get("/api/v1/fleet/killswitch", Bearer(device.token)).status, 401);
  EXPECT_TRUE(Eventually(
      [&] { return a().Get("/api/v1/audit?action=subject.erase.done").Count("/entries") == 1; }));
  EXPECT_THAT(a().Get("/api/v1/devices").body, Not(HasSubstr(kAlice)));
  EXPECT_THAT(a().Get("/api/v1/recovery").body, Not(HasSubstr(kAlice)));
}

TEST_P(LostOnFilesTest, ADeviceThatRetentionRemovedStaysRefused) {
  Begin();
  const Device device = Enroll();
  BackUp();
  ASSERT_EQ(a().Post("/api/v1/devices/" + device.id + "/revoke", kWhy).status, 204);
  flags["retention-devices"] = "1h";
  Start(ConfirmedClock(std::chrono::hours(2)));
  ASSERT_TRUE(Eventually(
      [&] { return a().Get("/api/v1/audit?action=retention.sweep").Count("/entries") == 1; }));
  flags.erase("retention-devices");
  ASSERT_NO_FATAL_FAILURE(Lose());
  EXPECT_EQ(a().Get("/api/v1/fleet/killswitch", Bearer(device.token)).status, 401);
}

class LostOnPostgresTest : public LostPlane {
 protected:
  // Leaves a snapshot with a kill that the store has lost, and no server.
  void LoseWhileStopped() {
    flags["cache-dir"] = PathOf("cache");
    Start();
    ASSERT_EQ(a().Post("/api/v1/toggles/github-mcp/kill", kWhy).status, 200);
    BackUp();
    ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
    Must(a().server->Stop());
    PutBack();
    flags.erase("cache-dir");
  }
  Replica StartLate(const std::string& cache = "cache") {
    flags["cache-dir"] = PathOf(cache);
    return StartAnother();
  }
};
ON_STORES(LostOnPostgresTest, "Postgres");

TEST_P(LostOnPostgresTest, AKillReturnsOnceTheBackupsDamagedRowIsRepaired) {
  Begin();
  BackUp();
  ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
  ASSERT_TRUE(IsKilled(b()));
  const auto flip_bit = [this] {
    Must(
        support::Sql(store->owner_url(),
                     "update halo_journal set checksum = checksum # 1 where position = 1 and "
                     "stream_id = (select stream_id from halo_streams where name = 'killswitch')"));
  };
  flip_bit();
  PutBack();
  for (const Replica* replica : {&a(), &b()}) {
    ASSERT_TRUE(Eventually([&] {
      return replica->server->process().Stderr().find("for a later try") != std::string::npos;
    }));
  }
  flip_bit();
  Answer list;
  Eventually([&] { return (list = a().Get("/api/v1/killswitch")).status == 200; });
  EXPECT_THAT(list.body, testing::HasSubstr("opus-canary"));
}

TEST_P(LostOnPostgresTest, ALateReplicaLeavesALaterDecisionAndAddsNoEntry) {
  ASSERT_NO_FATAL_FAILURE(LoseWhileStopped());
  std::filesystem::copy(PathOf("cache"), PathOf("copy"));
  const Replica first = StartLate("copy");
  EXPECT_TRUE(IsKilled(first));
  ASSERT_EQ(first.Post(kUnkill).status, 200);
  const Replica late = StartLate();
  EXPECT_FALSE(IsKilled(late));
  EXPECT_THAT(Recovered(late), ElementsAre("history.lost", "experiment.kill"));
}

TEST_P(LostOnPostgresTest, OverridesAndListsAnUnkillThatIsNotProvenLater) {
  ASSERT_NO_FATAL_FAILURE(LoseWhileStopped());
  Start();
  ASSERT_EQ(a().Post(kKill, R"({"reason":"again"})").status, 200);
  ASSERT_EQ(a().Post(kUnkill).status, 200);
  EXPECT_TRUE(IsKilled(StartLate()));
  EXPECT_THAT(Listed(1), ElementsAre("experiment.unkill"));
}

TEST_P(LostOnPostgresTest, KeepsAnUnkillThatFollowsTheRecovery) {
  ASSERT_NO_FATAL_FAILURE(LoseWhileStopped());
  std::filesystem::copy(PathOf("cache"), PathOf("copy"));
  Start();
  ASSERT_EQ(a().Post(kKill, R"({"reason":"again"})").status, 200);
  ASSERT_EQ(StartLate("copy").Post(kUnkill).status, 200);
  EXPECT_FALSE(IsKilled(StartLate()));
}

TEST_P(LostOnPostgresTest, RemovesNothingIfRowsVanishBeforeTheWriterReadsThem) {
  flags["cache-dir"] = PathOf("cache");
  Start();
  Cluster("shared");
  BackUp();
  Cluster("lost");
  Must(a().server->Stop());
  PutBack();
  flags.erase("cache-dir");
  Start();
  Cluster("young");
  Must(a().server->Stop());
  // A writer that had not noticed the loss would have begun no branch.
  Must(
      support::Sql(store->owner_url(), "delete from halo_journal where stream_id = 18 and tx > 1"));
  EXPECT_THAT(Rows(StartLate().Get("/api/v1/recovery"), "writes"), ElementsAre("resource.create"));
}

TEST_P(LostOnPostgresTest, AKillComesBackWhileOtherKillsKeepChanging) {
  ASSERT_NO_FATAL_FAILURE(LoseWhileStopped());
  Start();
  // Each read of the late replica takes as long as many changes.
  const auto& cluster = support::SharedCluster();
  const auto proxy = Must(support::FaultProxy::Start(cluster.socket_directory(), cluster.port()));
  proxy->Delay(std::chrono::milliseconds(5));
  std::atomic<bool> is_done = false;
  const engine::Thread changer("changer", [&] {
    while (!is_done) {
      a().Post("/api/v1/toggles/github-mcp/unkill");
      a().Post("/api/v1/toggles/github-mcp/kill", kWhy);
    }
  });
  // This also stops the thread if the start throws.
  const absl::Cleanup stop = [&is_done] { is_done = true; };
  Write("url", proxy->Through(store->url()));
  const Replica late = StartLate();
  EXPECT_TRUE(Eventually([&] { return IsKilled(a()); }));
}

TEST_P(LostOnPostgresTest, ALateReplicaListsNothingOfAnErasedUser) {
  flags["cache-dir"] = PathOf("cache");
  Start();
  ASSERT_EQ(a().Post("/api/v1/toggles/github-mcp/kill", kWhy).status, 200);
  BackUp();
  Enroll();
  Cluster("made");
  Must(a().server->Stop());
  PutBack();
  flags.erase("cache-dir");
  Start();
  ASSERT_EQ(EraseAlice().status, 200);
  const Replica late = StartLate();
  EXPECT_TRUE(Eventually([&] { return CountLostFiles(PathOf("cache")) == 0; }));
  EXPECT_THAT(Rows(late.Get("/api/v1/recovery"), "writes"), ElementsAre("resource.create"));
  EXPECT_THAT(late.Get("/api/v1/streams/enrollments/records").body, Not(HasSubstr(kAlice)));
}

TEST_P(LostOnPostgresTest, ARevocationComesBackAfterCompactionHasPassedItsPosition) {
  flags["cache-dir"] = PathOf("cache");
  Start();
  const Answer service = a().Post("/api/v1/service-tokens", R"({"name":"ci","role":"viewer"})");
  BackUp();
  a().Post("/api/v1/service-tokens/" + service.At("/serviceToken/id") + "/revoke", kWhy);
  Must(a().server->Stop());
  PutBack();
  flags.erase("cache-dir");
  Start();
  for (const std::string frozen : {"true", "false", "true", "false"}) {
    a().Post("/api/v1/freeze", R"({"reason":"incident","frozen":)" + frozen + "}");
  }
  ASSERT_TRUE(Eventually([&] {
    support::RunHalo({"journal", "trim", store->flags()[0], store->flags()[1], "--stream",
                      "documents", "--older-than", "1s", "--file", PathOf("trimmed")})
        .IgnoreError();
    std::filesystem::remove(PathOf("trimmed"));
    return Must(support::SqlValue(store->owner_url(),
                                  "select floor > 2 from halo_streams where name = 'documents'")) ==
           "t";
  }));
  EXPECT_EQ(StartLate().Get("/api/v1/killswitch", Bearer(service.At("/token"))).status, 401);
}

TEST_P(LostOnPostgresTest, AWaiverBindsAReplicaThatStartsLater) {
  ASSERT_NO_FATAL_FAILURE(LoseWhileStopped());
  Must(support::Sql(store->owner_url(), "delete from halo_beats"));
  ASSERT_EQ(Order("waive").exit.code, 0);
  Start();
  ASSERT_TRUE(Eventually([&] { return !Recovered(a()).empty(); }));
  const Replica late = StartLate();
  EXPECT_FALSE(IsKilled(late));
  EXPECT_THAT(Listed(1), ElementsAre("experiment.kill"));
  EXPECT_EQ(late.Get("/api/v1/recovery").At("/losses/0/denials"), "waived");
}

TEST_P(LostOnPostgresTest, UntilTheDenialsAreBackNothingIsAnsweredWithoutThem) {
  flags["cache-dir"] = PathOf("cache");
  Start();
  ASSERT_EQ(a().Post("/api/v1/toggles/github-mcp/kill", kWhy).status, 200);
  const Device device = Enroll();
  BackUp();
  ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
  Must(support::Sql(store->owner_url(),
                    "alter table halo_journal add constraint stuck check (stream_id <> 17)"));
  PutBack();
  ASSERT_TRUE(Eventually([&] {
    return a().server->process().Stderr().find("the recovery failed") != std::string::npos;
  }));
  EXPECT_EQ(a().Get("/api/v1/killswitch").status, 503);
  EXPECT_EQ(a().Get("/api/v1/gateway/killswitch", Bearer(kGatewayToken)).status, 503);
  EXPECT_EQ(a().Get("/api/v1/devices?freshness=cached").status, 503);
  EXPECT_THAT(a().Get("/readyz").body, HasSubstr("lost denials"));
  const Answer write = a().Post("/api/v1/toggles/github-mcp/unkill");
  EXPECT_EQ(write.status, 503);
  EXPECT_EQ(write.At("/outcome"), "none");
  EXPECT_EQ(a().Get(kClusters).status, 200);
  EXPECT_EQ(a().Post("/api/v1/devices/" + device.id + "/revoke").status, 204);

  // Only the file of the dropped state knows the kill now.
  a().server->Kill();
  Must(support::Sql(store->owner_url(), "alter table halo_journal drop constraint stuck"));
  Start();
  EXPECT_TRUE(IsKilled(a()));
}

TEST_P(LostOnPostgresTest, OnlyReplicasWithOneHistoryCompareDigests) {
  Start();
  ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
  const auto metric = [&](const std::string& name) { return Counter(a(), name); };
  // Another replica has another state of the kill list, at the same position.
  const auto speak = [&](int history_offset) {
    Must(support::Sql(
        store->owner_url(),
        absl::StrFormat(
            "insert into halo_beats select now(), 'other', 0, 3, '', '', '{}', '{2}', '{1}', "
            "'{1}', '{7}', array[digest # %d] from halo_journal where stream_id = 2",
            history_offset)));
  };
  const int beats = metric("halo_heartbeats_total");
  ASSERT_TRUE(Eventually([&] {
    speak(1);
    return metric("halo_heartbeats_total") >= beats + 4;
  }));
  EXPECT_EQ(metric("halo_replica_digest_mismatch_total"), 0);
  EXPECT_TRUE(Eventually([&] {
    speak(0);
    return metric("halo_replica_digest_mismatch_total") > 0;
  }));
}

}  // namespace
}  // namespace plane
