// Kills and revocations while the audit log is unavailable.

#include "tests/control_plane/kills/fixture.h"
#include "tests/support/session.h"

namespace plane {
namespace {

constexpr char kNotRecorded[] = "500 audit log unavailable; action not recorded";
constexpr char kRefuseEntries[] =
    "alter table halo_journal add constraint refuse check (stream_id <> 1) not valid";
constexpr char kAcceptEntries[] = "alter table halo_journal drop constraint refuse";

void ExpectNotRecorded(const Answer& answer, const char* outcome) {
  EXPECT_EQ(answer.Said(), kNotRecorded);
  EXPECT_EQ(answer.At("/outcome"), outcome);
}

class OwedAuditTest : public KillPlane {
 protected:
  void StartWithOneKill() {
    AllowAnyName();
    StartTwo();
    ASSERT_EQ(a().Post(kKill, kReason).status, 200);
  }

  void ExpectOnlyKillsPass(const std::string& name) {
    ExpectNotRecorded(a().Post(kUnkill), "none");
    ExpectNotRecorded(Kill(a(), name), "done");
    EXPECT_THAT(Poll(b()).body, testing::AllOf(HasSubstr(name), HasSubstr("opus-canary")));
  }

  // Returns the targets of all entries once there are `total`, with `*` after each late one.
  std::string SealedTargets(int total) {
    Answer audit;
    EXPECT_TRUE(Eventually([&] {
      audit = b().Get(kAuditPath);
      return audit.Count("/entries") >= total && audit.At("/verified") == "true";
    }));
    ExpectStoreVerifies();
    std::string targets;
    for (int i = 0; i < audit.Count("/entries"); ++i) {
      const std::string entry = "/entries/" + std::to_string(i);
      targets += audit.At(entry + "/target") +
                 (engine::ParseTimestamp(audit.At(entry + "/details/owedSince")) ? "* " : " ");
    }
    return targets;
  }
};
ON_STORES(OwedAuditTest, "Postgres");

TEST_P(OwedAuditTest, C32KillsPassWhenTheDatabaseRefusesEntries) {
  StartWithOneKill();
  Sql("create function raises() returns trigger language plpgsql as $$begin raise 'no'; end$$;"
      "create function drops() returns trigger language plpgsql as $$begin return null; end$$");
  const std::string on_entries = " for each row when (new.stream_id = 1) execute function ";
  const std::string before = "create trigger refuse before insert on halo_journal" + on_entries;
  const std::string drop = "drop trigger refuse on halo_journal;";
  const std::string faults[][2] = {
      {"constraint", kRefuseEntries},
      {"raised", kAcceptEntries + (";" + before) + "raises()"},
      {"dropped", drop + before + "drops()"},
      {"deferred",
       drop + "create constraint trigger refuse after insert on halo_journal initially deferred" +
           on_entries + "raises()"}};
  for (const auto& [name, fault] : faults) {
    SCOPED_TRACE(name);
    Sql(fault);
    ExpectOnlyKillsPass(name);
  }
  EXPECT_THAT(a().Get("/metrics").body,
              testing::AllOf(HasSubstr("\nhalo_server_audit_append_errors_total 8\n"),
                             HasSubstr("\nhalo_audit_entries_owed 4\n")));
  Sql(drop);
  EXPECT_EQ(Kill(b(), "next").status, 200);
  EXPECT_EQ(SealedTargets(6), "opus-canary constraint* raised* dropped* deferred* next ");
  const Answer entry = a().Get("/api/v1/audit?target=raised");
  EXPECT_EQ(entry.At("/entries/0/actor"), "ops");
  EXPECT_EQ(entry.At("/entries/0/ip"), "127.0.0.1");
  EXPECT_EQ(entry.At("/entries/0/details/reason"), "errors");
  EXPECT_EQ(entry.At("/entries/0/details/halo.records"), "killswitch:3");
}

TEST_P(OwedAuditTest, C32KillsPassAnEditedEntryAndAreSealedAfterItsRepair) {
  StartWithOneKill();
  FlipAuditBit(1);
  ExpectOnlyKillsPass("running");
  ASSERT_FALSE(HasFailure());
  Start();
  ExpectOnlyKillsPass("restarted");
  FlipAuditBit(1);
  EXPECT_EQ(SealedTargets(3), "opus-canary running* restarted* ");
}

TEST_P(OwedAuditTest, ConcurrentWritersSealEachEntryOnce) {
  StartWithOneKill();
  Sql(kRefuseEntries);
  InParallel(8, [&](int i) {
    ExpectNotRecorded(Kill(i % 2 == 0 ? a() : b(), "owed" + std::to_string(i)), "done");
  });
  Start();
  // The lock makes the next kills queue up, so that they share a batch.
  support::Session holder(store->owner_url());
  ASSERT_TRUE(holder.Run("select pg_advisory_lock('halo_journal'::regclass::oid::int4, 0)").ok);
  Sql(kAcceptEntries);
  InParallel(9, [&](int i) {
    if (i < 8) {
      EXPECT_EQ(Kill(a(), "new" + std::to_string(i)).status, 200);
      return;
    }
    EXPECT_TRUE(Eventually([&] {
      return testing::Value(a().Get("/metrics").body,
                            testing::ContainsRegex("halo_http_parked [89]"));
    }));
    holder.Run("select pg_advisory_unlock_all()");
  });
  EXPECT_THAT(SealedTargets(17), testing::MatchesRegex("opus-canary (owed.\\* ){8}(new. ){8}"));
}

TEST_P(OwedAuditTest, AFaultOfTheWholeJournalIsNotBlamedOnTheAudit) {
  StartWithOneKill();
  Sql("create function raises() returns trigger language plpgsql as $$begin raise 'no'; end$$;"
      "create trigger refuse before insert on halo_journal for each row execute function raises()");
  EXPECT_EQ(a().Post(kUnkill).Said(), "500 an internal error");
  EXPECT_EQ(Kill(a(), "refused").At("/outcome"), "none");
}

TEST_P(OwedAuditTest, ADeviceIsRevokedWithoutTheAudit) {
  StartTwo();
  const Device device = Enroll();
  const int total = a().Get(kAuditPath).Count("/entries");
  Sql(kRefuseEntries);
  ExpectNotRecorded(a().Post("/api/v1/devices/" + device.id + "/revoke"), "done");
  EXPECT_EQ(b().Get(kDeviceList, Bearer(device.token)).status, 401);
  a().server->Kill();
  Sql(kAcceptEntries);
  EXPECT_THAT(SealedTargets(total + 1), testing::EndsWith(device.id + "* "));
}

}  // namespace
}  // namespace plane
