// The store loses writes while its clock is behind.

#include <absl/strings/str_format.h>

#include "tests/control_plane/lost/lost_plane.h"

namespace plane {
namespace {

// The store's clock is an hour behind its first rows, so the rows of both histories have one time.
// A replica with the cache `late` has seen the lost history, and meets the new one last.
class LostAfterClockFellTest : public LostPlane {
 protected:
  void SetUp() override {
    LostPlane::SetUp();
    flags["cache-dir"] = PathOf("late");
    Start(ClockOffBy("+1h"));
    ASSERT_EQ(a().Post("/api/v1/toggles/github-mcp/kill", kWhy).status, 200);
    Must(a().server->Stop());
    Start();
  }

  // Makes the lost history longer than the new one gets.
  void Fill() {
    for (int i = 0; i < 8; ++i) {
      Cluster(absl::StrFormat("filler-%d", i));
    }
  }
  void Revoke(const Device& device) {
    EXPECT_EQ(a().Post("/api/v1/devices/" + device.id + "/revoke", kWhy).status, 204);
  }

  // Without its file `streams`, the data directory does not notice the loss, like Postgres.
  void GoBackWith(const std::string& cache) {
    EXPECT_EQ(a().Get("/api/v1/audit").status, 200);
    Must(a().server->Stop());
    PutBack();
    std::filesystem::remove(store->data_dir() + "/streams");
    flags["cache-dir"] = PathOf(cache);
    Start();
  }
  void ComeLate() {
    flags["cache-dir"] = PathOf("late");
    Start();
    EXPECT_TRUE(Eventually([&] { return CountLostFiles(PathOf("late")) == 0; }));
  }
};
ON_STORES(LostAfterClockFellTest, "Files");

TEST_P(LostAfterClockFellTest, ADenialThatWasCommittedAgainIsNoCommonRecord) {
  BackUp();
  ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
  Must(a().server->Stop());
  std::filesystem::copy(PathOf("late"), PathOf("early"));
  Start();
  Fill();
  ASSERT_EQ(a().Post("/api/v1/toggles/github-mcp/unkill").status, 200);
  GoBackWith("early");
  ComeLate();
  EXPECT_TRUE(IsKilled(a()));
  EXPECT_EQ(std::ranges::count(Recovered(a()), "history.lost"), 1);
  EXPECT_EQ(a().Get("/api/v1/recovery").At("/total"), "9");
}

TEST_P(LostAfterClockFellTest, ARevocationThatAPersonRepeatedHidesNoLostKill) {
  const Device device = Enroll();
  BackUp();
  ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
  Revoke(device);
  Enroll();
  GoBackWith("empty");
  ASSERT_EQ(a().Post("/api/v1/toggles/github-mcp/unkill").status, 200);
  Revoke(device);
  ComeLate();
  EXPECT_TRUE(IsKilled(a()));
}

TEST_P(LostAfterClockFellTest, ARevocationThatAPersonRepeatedEndsNoNewDevice) {
  const Device old = Enroll();
  BackUp();
  Enroll();
  Revoke(old);
  Fill();
  GoBackWith("empty");
  const Device young = Enroll();
  Revoke(old);
  ComeLate();
  EXPECT_EQ(StatusFor(young), 200);
  EXPECT_THAT(a().Get("/api/v1/recovery").body, Not(HasSubstr(young.id)));
}

TEST_P(LostAfterClockFellTest, ANewDeviceIsNotTakenForOneThatWasRemoved) {
  BackUp();
  Fill();
  const Device lost = Enroll();
  GoBackWith("empty");
  const Device young = Enroll();
  ComeLate();
  EXPECT_THAT(a().Get("/api/v1/recovery").body, HasSubstr(lost.id));
  EXPECT_EQ(StatusFor(young), 200);
}

TEST_P(LostAfterClockFellTest, AnEqualRowInBothHistoriesDeletesNoCluster) {
  const Device device = Enroll();
  BackUp();
  Cluster("lost");
  Revoke(device);
  Fill();
  GoBackWith("empty");
  const std::string young = Cluster("young");
  Revoke(device);
  ComeLate();
  EXPECT_EQ(a().Post("/api/v1/recovery/apply", R"({"all":true})").At("/remaining"), "0");
  EXPECT_EQ(a().Get(young).At("/generation"), "1");
}

TEST_P(LostAfterClockFellTest, AnEarlierUnkillDoesNotLiftALostKill) {
  ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
  ASSERT_EQ(a().Post(kUnkill).status, 200);
  BackUp();
  ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
  GoBackWith("empty");
  ComeLate();
  EXPECT_TRUE(IsKilled(a()));
}

TEST_P(LostAfterClockFellTest, AnUnkillOfAnotherKillDoesNotLiftALostKill) {
  BackUp();
  ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
  GoBackWith("empty");
  ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
  ASSERT_EQ(a().Post(kUnkill).status, 200);
  ComeLate();
  EXPECT_TRUE(IsKilled(a()));
}

TEST_P(LostAfterClockFellTest, ALateReplicaListsOnlyWhatTheFirstHadNotSeen) {
  BackUp();
  Cluster("dismissed");
  Must(a().server->Stop());
  std::filesystem::copy(PathOf("late"), PathOf("early"));
  Start();
  Cluster("later");
  GoBackWith("early");
  ASSERT_EQ(Recover({"dismiss", "--all", "--reason", "seen", "--yes"}).exit.code, 0);
  ComeLate();
  const Answer list = a().Get("/api/v1/recovery");
  EXPECT_EQ(list.At("/total") + list.At("/writes/0/target"), "1Cluster/later");
}

}  // namespace
}  // namespace plane
