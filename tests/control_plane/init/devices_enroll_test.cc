// `halo devices enroll` and its route.

#include "tests/control_plane/init/fixture.h"

namespace plane::setting_up {
namespace {

class DevicesEnrollTest : public AsUser {};
ON_STORES(DevicesEnrollTest, "Files");

TEST_P(DevicesEnrollTest, APersonEnrollsThisMachineWithoutARegistry) {
  portal.erase("registry");
  portal.erase("halodURL");
  StartAndLogIn();
  ASSERT_THAT(Sh("umask 0; $ALICE halo devices enroll --out mine.yaml"),
              HasSubstr(" of alice@example.com, in the ring ga.\n"));
  const std::string config = Read("mine.yaml");
  EXPECT_THAT(config, Not(HasSubstr("registry")));
  EXPECT_EQ(Sh("stat -c%a mine.yaml"), "0 600\n");
  EXPECT_THAT(Sh("halo devices enroll --out mine.yaml"), HasSubstr("mine.yaml exists already"));
  EXPECT_THAT(Sh("halo devices enroll --out no/folder"), HasSubstr("nothing was enrolled"));
  EXPECT_EQ(Read("mine.yaml"), config);
  const Answer devices = a().Get("/api/v1/devices?hostname=true");
  ASSERT_EQ(devices.Count(), 1);
  EXPECT_EQ("0 " + devices.At("/0/hostname") + "\n", Sh("uname -n"));

  EXPECT_EQ(a().Post("/api/v1/launch/laptop").Said(),
            "409 launcher not configured: registry, halodURL");
  const std::string token = a().Post("/api/v1/me/enrollments").At("/token");
  EXPECT_EQ(a().Post("/api/v1/enroll", R"({"token":")" + token + "\"}", {}).status, 500);
}

TEST_P(DevicesEnrollTest, ThePolicyDecidesWhoEnrolls) {
  portal.erase("baseURL");
  StartAndLogIn();
  EXPECT_EQ(a().Post("/api/v1/me/enrollments", "", {}).status, 401);
  EXPECT_THAT(Sh("halo devices enroll"), HasSubstr("409: enrollment needs baseURL"));
  Replace("policy/halos.yaml", "[laptop]", "[coder]");
  EXPECT_THAT(Sh("halo devices enroll"), HasSubstr("selfService.launchers does not list laptop"));
  Replace("policy/halos.yaml", "enabled: true", "enabled: false");
  EXPECT_THAT(Sh("halo devices enroll"), HasSubstr("403: self-service is disabled"));
  EXPECT_FALSE(std::filesystem::exists(PathOf("halod.yaml")));
}

}  // namespace
}  // namespace plane::setting_up
