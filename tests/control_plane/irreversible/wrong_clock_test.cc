// Servers run all their background jobs over young data while a clock is wrong.

#include <bit>
#include <filesystem>
#include <fstream>

#include "tests/control_plane/budgets/fixture.h"
#include "tests/control_plane/clocks.h"
#include "tests/control_plane/devices/calls.h"
#include "tests/control_plane/scim/calls.h"
#include "tests/support/exposition.h"

namespace plane {
namespace {

class WrongClockTest : public BudgetPlane {
 protected:
  static constexpr std::chrono::days kJump{730};

  void SetUp() override {
    BudgetPlane::SetUp();
    flags.insert({{"retention-devices", "90d"},
                  {"retention-fleet-reports", "90d"},
                  {"retention-requests", "365d"},
                  {"retention-audit", "397d"},
                  {"retention-interval", "100ms"},
                  {"lease-ttl", "3s"}});
    flags["scim-token-sha256-file"] = Write("scim", api::TokenHash(kScimToken));
    flags["config"] = Write("config.yaml",
                            "server: {jwt: {enabled: false}}\n"
                            "entities: [{kind: Disk, plural: disks, required_adapters: [a]}]\n");
    Replace("policy/halos.yaml", "  enabled: true\n",
            "  enabled: true\n  requestable: [ring-opt-in]\n");
    Write("policy/beta.yaml",
          "apiVersion: halos.dev/v1\nkind: Ring\nname: beta\norder: -1\nprofile: base\n"
          "membership: {optIn: true}\n");
  }

  // Gives each job something that it must keep, and stops the server.
  void Populate() {
    Start();
    ProvisionUser(a(), kAlice);
    device_ = Enroll();
    HttpHeaders with_key = As(kCarol);
    with_key.emplace_back("Idempotency-Key", "once");
    const Answer disk =
        a().Post("/api/hyperfleet/v1/disks", R"({"kind":"Disk","name":"one","spec":{}})", with_key);
    const Answer request =
        a().Post("/api/v1/requests", R"({"kind":"ring-opt-in","item":"beta","justification":"x"})",
                 As(kAlice));
    for (const Answer& answer :
         {a().Call({"PATCH", disk.At("/href"), R"({"spec":{"size":2}})", As(kCarol)}),
          a().Call({"DELETE", disk.At("/href"), "", As(kCarol)}),
          a().Post("/api/v1/requests/" + request.At("/id") + "/deny"),
          a().Post("/api/v1/revocations", R"({"subject":"bob@example.com","reason":"left"})"),
          a().Post("/api/v1/users/erase", R"({"user":"alice@example.com","reason":"ticket"})"),
          SendReport(a(), device_.token), Use(a(), "batch")}) {
      EXPECT_LT(answer.status, 300) << answer.body;
    }
    Stop();
    rows_ = CountRows();
  }

  std::map<std::string, std::string> CountRows() {
    std::map<std::string, std::string> counts;
    // Each start may add a row that describes its file's kinds.
    for (const std::string rows :
         {"journal", "journal where flags & 1 = 1", "idempotency", "budget_buckets",
          "kv where expires_at is not null and key not like 'file-kinds/%'"}) {
      counts[rows] = Sql("select count(*) from halo_" + rows);
    }
    return counts;
  }

  void Stop() { Must(a().server->Stop()); }
  double Metric(const std::string& name) {
    return Must(support::Exposition::Parse(a().Get("/metrics").body)).Value(name).value_or(-1);
  }
  // Every job runs at the start, or at its first tick after that.
  void AwaitJobs() {
    const double beats = Metric("halo_heartbeats_total");
    EXPECT_TRUE(Eventually([&] { return Metric("halo_heartbeats_total") >= beats + 4; }));
  }
  void ExpectNothingRemoved(bool is_paused) {
    AwaitJobs();
    EXPECT_EQ(CountRows(), rows_);
    EXPECT_EQ(Metric("halo_removal_paused"), is_paused ? 1 : 0);
  }
  void ExpectResumed() {
    ExpectNothingRemoved(false);
    EXPECT_EQ(AskRing(a(), device_.token).Said(), "200");
    EXPECT_EQ(Spent(Check(a())), "user:al=6 org=6");
  }

  Device device_;
  std::map<std::string, std::string> rows_;
};
ON_STORES(WrongClockTest, "Files");

TEST_P(WrongClockTest, RemovesNothingAfterARestartDuringAJump) {
  Populate();
  Start(ClockOffBy("+730d"));
  ExpectNothingRemoved(true);
  Stop();
  Start();
  ExpectResumed();
}

TEST_P(WrongClockTest, RemovesNothingWhenTheMachinesClockJumps) {
  Populate();
  std::vector<std::string> env = ClockOffBy("");
  std::erase(env, "FAKETIME=");
  env.insert(env.end(), {"FAKETIME_TIMESTAMP_FILE=" + Write("clock", "+0"), "FAKETIME_NO_CACHE=1"});
  Start(env);
  AwaitJobs();  // A sweep that has already checked the clock would miss the jump.
  std::filesystem::rename(Write("next", "+730d"), PathOf("clock"));
  ExpectNothingRemoved(true);
  std::filesystem::rename(Write("next", "+0"), PathOf("clock"));
  ExpectResumed();
}

TEST_P(WrongClockTest, AJumpEndsNoDelayOfADeletion) {
  Replace("config.yaml", "required_adapters: [a]", "deletion_delay: 1h");
  flags["log-level"] = "info";
  std::vector<std::string> env = ClockOffBy("");
  std::erase(env, "FAKETIME=");
  env.insert(env.end(), {"FAKETIME_TIMESTAMP_FILE=" + Write("clock", "+0"), "FAKETIME_NO_CACHE=1"});
  Start(env);
  const std::string disk =
      a().Post("/api/hyperfleet/v1/disks", R"({"kind":"Disk","name":"one","spec":{}})").At("/href");
  for (const char* offset : {"-2d", "+730d", "+0"}) {
    std::filesystem::rename(Write("next", offset), PathOf("clock"));
    EXPECT_EQ(a().Call({"DELETE", disk, "", As(kCarol)}).status, 202);
    AwaitJobs();
    EXPECT_EQ(a().Get(disk).status, 200);
  }
  // A replica that has just started would also keep a deletion that it takes for due.
  EXPECT_THAT(a().server->process().Stderr(),
              testing::Not(testing::HasSubstr("due deletions wait")));
}

TEST_P(WrongClockTest, RemovesNothingWhenTheCheckpointIsMissing) {
  Populate();
  Sql("delete from halo_kv where cast(key as text) = 'clock/server'");
  Start(ClockOffBy("+730d"));
  ExpectNothingRemoved(true);
}

TEST_P(WrongClockTest, RemovesOnceConfirmedAndPausesAgainAfterARestore) {
  Populate();
  std::filesystem::copy(store->data_dir(), PathOf("backup"),
                        std::filesystem::copy_options::recursive);
  Start(ConfirmedClock(kJump));
  EXPECT_TRUE(Eventually([&] {
    return Metric("halo_compacted_rows_total") > 0 &&
           std::ranges::none_of(
               CountRows(), [&](const auto& count) { return rows_[count.first] == count.second; });
  })) << testing::PrintToString(CountRows());
  Stop();
  std::filesystem::remove_all(store->data_dir());
  std::filesystem::rename(PathOf("backup"), store->data_dir());
  Start(ClockOffBy("+730d"));
  ExpectNothingRemoved(true);
}

TEST_P(WrongClockTest, KeepsReportsThatWereDatedByAClockThatWasBehind) {
  Start();
  const Device device = Enroll();
  ASSERT_EQ(SendReport(a(), kFleetToken).status, 204);
  Stop();
  Start(ClockOffBy("-730d"));
  ASSERT_EQ(SendReport(a(), kFleetToken).status, 204);
  ASSERT_EQ(SendReport(a(), device.token).status, 204);
  Stop();
  Start();
  ASSERT_TRUE(
      Eventually([&] { return Metric("halo_retention_last_success_timestamp_seconds") > 0; }));
  EXPECT_EQ(a().Get("/api/v1/audit?action=retention.sweep").Count("/entries"), 0);
}

// The store is a Postgres with a clock of its own.
class TwoClocksTest : public WrongClockTest {
 protected:
  void SetUp() override {
    WrongClockTest::SetUp();
    offset_file_ = Must(directory_->Write("offset", std::string(sizeof(std::int64_t), '\0')));
    // The server's account may be unable to read the build folder.
    const std::string library = directory_->path() + "/stepped_clock.so";
    std::filesystem::copy_file(STEPPED_CLOCK, library);
    std::filesystem::permissions(library, std::filesystem::perms::others_read,
                                 std::filesystem::perm_options::add);
    cluster_ = Must(support::PostgresCluster::Start(
        {.env = {"LD_PRELOAD=" + library, "SOAK_CLOCK_FILE=" + offset_file_}}));
    const auto url = [this](const std::string& database) { return cluster_->Url(database); };
    files_ = std::exchange(store, Must(support::TestStore::OnCluster(*cluster_, url)));
    Populate();
  }
  void TearDown() override { a() = {}; }

  void SetStoreClock(std::chrono::microseconds offset) const {
    const auto bytes = std::bit_cast<std::array<char, sizeof(std::int64_t)>>(offset.count());
    std::fstream(offset_file_).write(bytes.data(), bytes.size());
  }

 private:
  const std::unique_ptr<support::PrivateDirectory> directory_ =
      Must(support::PrivateDirectory::Make(support::ServerUser()));
  std::string offset_file_;
  std::unique_ptr<support::PostgresCluster> cluster_;
  std::unique_ptr<support::TestStore> files_;  // Its directory has the policy and the keys.
};
ON_STORES(TwoClocksTest, "Postgres");

TEST_P(TwoClocksTest, RemovesNothingWhenTheStoresClockJumps) {
  Start();
  AwaitJobs();
  SetStoreClock(kJump);
  AwaitJobs();
  Stop();
  Start();
  ExpectNothingRemoved(true);
  SetStoreClock({});
  EXPECT_TRUE(Eventually([&] { return Metric("halo_removal_paused") < 1; }));
  ExpectResumed();
}

TEST_P(TwoClocksTest, RecoversARevocationWhileEitherClockIsAhead) {
  flags["cache-dir"] = PathOf("cache");
  for (const std::string side : {"replica", "store"}) {
    Start();
    const std::string last =
        Must(support::SqlValue(store->owner_url(), "select max(tx) from halo_journal"));
    const std::string body = R"({"reason":"left","subject":")" + side + "\"}";
    ASSERT_LT(a().Post("/api/v1/revocations", body).status, 300);
    Stop();
    Must(support::Sql(store->owner_url(), "delete from halo_journal where tx > " + last));
    SetStoreClock(kJump * (side == "store" ? 1 : 0));
    Start(ClockOffBy(side == "store" ? "+0" : "+730d"));
    EXPECT_TRUE(Eventually([&] { return a().Get("/readyz").status == 200; }));
    EXPECT_THAT(a().Get("/api/v1/audit?actor=halo-recovery&target=" + side).body,
                HasSubstr("credential.revoke"));
    EXPECT_EQ(a().Get("/api/v1/audit?actor=halo-recovery&action=device.revoke").Count("/entries"),
              0);
    Stop();
  }
}

TEST_P(TwoClocksTest, RemovesNothingWhenTheReplicasClockIsWrong) {
  Start(ClockOffBy("+730d"));
  ExpectNothingRemoved(false);
  Stop();
  Start(ClockOffBy("-730d"));
  ExpectNothingRemoved(true);
}

}  // namespace
}  // namespace plane
