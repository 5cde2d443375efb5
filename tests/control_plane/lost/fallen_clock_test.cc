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
  // The late replica's audit lane has lagged at the loss, and has followed the new history since.
  void ShareAudit() {
    EXPECT_EQ(a().Get("/api/v1/audit").status, 200);
    Must(a().server->Stop());
    std::ranges::for_each(AuditSnapshotsIn(PathOf("late")),
                          [](const auto& file) { std::filesystem::remove(file); });
    for (const std::filesystem::path& file : AuditSnapshotsIn(flags["cache-dir"])) {
      std::filesystem::copy(file, PathOf("late"));
    }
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
  ShareAudit();
  ComeLate();
  EXPECT_TRUE(IsKilled(a()));
  EXPECT_EQ(std::ranges::count(Recovered(a()), "history.lost"), 1);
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
  ShareAudit();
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
  ShareAudit();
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
  ShareAudit();
  ComeLate();
  EXPECT_THAT(Recover({"apply", "--all", "--yes"}).out, HasSubstr("left out as uncertain: 1"));
  EXPECT_EQ(a().Get(young).At("/generation"), "1");
}

TEST_P(LostAfterClockFellTest, AnEarlierUnkillDoesNotLiftALostKill) {
  ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
  ASSERT_EQ(a().Post(kUnkill).status, 200);
  BackUp();
  ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
  GoBackWith("empty");
  ShareAudit();
  ComeLate();
  EXPECT_TRUE(IsKilled(a()));
}

TEST_P(LostAfterClockFellTest, AnUnkillOfTheNewHistoryStands) {
  ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
  BackUp();
  ASSERT_EQ(a().Post(kUnkill).status, 200);
  ASSERT_EQ(a().Post(kKill, R"({"reason":"again"})").status, 200);
  GoBackWith("empty");
  ASSERT_EQ(a().Post(kUnkill).status, 200);
  ComeLate();
  EXPECT_FALSE(IsKilled(a()));
}

}  // namespace
}  // namespace plane
