// Watches of the kill list.

#include <deque>
#include <filesystem>

#include "tests/control_plane/kills/fixture.h"

namespace plane {
namespace {

class KillPushTest : public KillPlane {};
ON_STORES(KillPushTest, "Files", "Postgres", "Pooler");
class DeviceWatchTest : public KillPlane {};
ON_STORES(DeviceWatchTest, "Postgres");

TEST_P(KillPushTest, AllWatchersGetEachChangeWithOneSignature) {
  AllowAnyName();
  StartTwo();
  KillWatch first(b());
  KillWatch second(b());
  EXPECT_EQ(first.head().Header("Content-Type"), "text/event-stream");
  EXPECT_EQ(Verified(first.Next()).At("/version"), "0");
  std::int64_t last = IssuedAt(Verified(second.Next()));
  for (int version = 1; version <= 4; ++version) {
    a().Post(version % 2 == 1 ? kKill : kUnkill, kReason);
    const std::string envelope = first.Next();
    EXPECT_EQ(second.Next(), envelope);
    const Answer list = Verified(envelope);
    EXPECT_EQ(list.At("/version"), std::to_string(version));
    EXPECT_EQ(list.Count("/experiments"), version % 2);
    EXPECT_GT(IssuedAt(list), std::exchange(last, IssuedAt(list)));
  }
  EXPECT_THAT(b().Get("/metrics").body, HasSubstr("\nhalo_killswitch_watchers 2\n"));
  b().server->process().Signal(SIGTERM);
  EXPECT_TRUE(first.EndsWithoutEvent());
}

TEST_P(DeviceWatchTest, ARevokedDeviceGetsNoFurtherEvent) {
  StartTwo();
  const Device revoked = Enroll();
  KillWatch ended(b(), kDeviceList, revoked.token);
  KillWatch kept(b(), kDeviceList, Enroll().token);
  Verified(ended.Next());
  Verified(kept.Next());
  ASSERT_EQ(a().Post("/api/v1/devices/" + revoked.id + "/revoke").status, 204);
  a().Post(kKill, kReason);
  EXPECT_EQ(Verified(kept.Next()).At("/version"), "1");
  EXPECT_TRUE(ended.EndsWithoutEvent());
}

TEST_P(DeviceWatchTest, WatchersLeaveRoomForEachOtherAndForTheKill) {
  Start();
  // With 80 files there are 20 places, of which devices may take 18.
  const std::string program =
      Write("few-files",
            "#!/bin/sh\nulimit -n 80\nexec '" + support::Program("halo-server") + "' \"$@\"\n");
  std::filesystem::permissions(program, std::filesystem::perms::owner_all);
  const Device devices[] = {Enroll(), Enroll(), Enroll()};
  const Replica small{
      Must(support::HaloServer::Start(*store,
                                      {"--gateway-token-file", flags["gateway-token-file"],
                                       "--killswitch-key-file", flags["killswitch-key-file"]},
                                      "ops", program))};
  std::deque<KillWatch> watches;
  const auto fill = [&](const char* list, const std::string& token, int places) {
    for (int i = 0; i < places; ++i) {
      Verified(watches.emplace_back(small, list, token).Next());
    }
    return KillWatch(small, list, token).head().status;
  };
  EXPECT_EQ(fill(kDeviceList, devices[0].token, 8), 429);
  EXPECT_EQ(fill(kDeviceList, devices[1].token, 8), 429);
  EXPECT_EQ(fill(kDeviceList, devices[2].token, 2), 503);
  EXPECT_EQ(fill(kGatewayList, kGatewayToken, 2), 503);
  EXPECT_EQ(small.Post(kKill, kReason).status, 200);
  for (KillWatch& watch : watches) {
    EXPECT_EQ(Verified(watch.Next()).At("/version"), "1");
  }
  watches.pop_front();
  EXPECT_TRUE(Eventually([&] { return fill(kDeviceList, devices[0].token, 0) == 200; }));
}

}  // namespace
}  // namespace plane
