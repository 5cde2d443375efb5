#include "tests/control_plane/clocks.h"
#include "tests/control_plane/devices/calls.h"

namespace plane {
namespace {

// On files the server's clock is the store's.
class ExpiryTest : public Plane {};
ON_STORES(ExpiryTest, "Files");

TEST_P(ExpiryTest, OnlyLapsedEnrollmentsAreRemoved) {
  flags["lease-ttl"] = "3s";
  Start(ClockOffBy("-25h"));
  EnrollmentToken();
  Replace("policy/halos.yaml", "900", "360000");
  const std::string live = EnrollmentToken();
  Must(a().server->Stop());
  Start(ConfirmedClock({}));
  EXPECT_TRUE(Eventually([this] {
    return a().Get("/api/v1/streams/enrollments/records").body.find("removal") != std::string::npos;
  }));
  EXPECT_EQ(Redeem(a(), live).status, 200);
}

}  // namespace
}  // namespace plane
