#include "api/control/kills/kill_signer.h"
#include "tests/control_plane/kills/fixture.h"

namespace plane {
namespace {

TEST(KillSignerTest, TimeRisesWithEachCatchUpWhateverTheStoresClockDoes) {
  api::KillSigner signer(Must(api::Ed25519Key::FromPrivatePem(PrivateKeyPem("kill"))));
  const auto sign = [&signer](std::uint64_t catch_up, std::int64_t micros) {
    const auto view = std::make_shared<engine::View>();
    view->streams.emplace_back().stream = schemas::kKillSwitchStream;
    view->streams[0].image = projections::KillListProjection(catch_up).Publish();
    view->stamp = {{micros}, catch_up};
    const Answer list = Verified(Must(signer.Sign(api::ProvenView(view)))->envelope);
    return list.At("/version") + " at " + std::to_string(IssuedAt(list));
  };
  EXPECT_EQ(sign(2, 500), "2 at 500");
  EXPECT_EQ(sign(1, 400), "2 at 500") << "a late reader must not get an older list";
  EXPECT_EQ(sign(3, 100), "3 at 501");
  EXPECT_EQ(sign(4, 900), "4 at 900");
}

}  // namespace
}  // namespace plane
