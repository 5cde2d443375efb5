#include "api/control/releases/cache.h"

#include "tests/control_plane/plane.h"
#include "tests/support/clocks.h"

namespace plane {
namespace {

using std::chrono::seconds;

class ReleaseCacheTest : public testing::Test {
 protected:
  api::RingRelease Get() { return cache.Get("acme", "ga", engine::Deadline::Infinite()); }
  bool MustWait() { return !cache.Peek("acme", "ga").has_value(); }

  // The digest is the number of the fetch.
  api::releases::RingState Fetch(const api::releases::FetchLimit& limit) {
    const int number = ++fetches;
    EXPECT_TRUE(Eventually([&] { return !hangs || limit.stop || limit.deadline.HasPassed(); }));
    api::releases::RingState state;
    if (fails) {
      state.ring.error = "down";
    } else {
      state.ring.pointer.emplace(api::releases::Pointer()).digest = std::to_string(number);
    }
    return state;
  }

  support::HandClock clock;
  std::atomic<int> fetches = 0;
  std::atomic<bool> hangs = false;
  std::atomic<bool> fails = false;
  api::ReleaseCache cache{[this](auto&, auto&, auto& limit) { return Fetch(limit); }, seconds(30),
                          clock};
};

TEST_F(ReleaseCacheTest, LookupsShareOneFetchForThirtySeconds) {
  hangs = true;
  EXPECT_TRUE(MustWait());
  EXPECT_TRUE(MustWait());
  hangs = false;
  EXPECT_EQ(Get().digests.at(0), "1");
  clock.Advance(seconds(29));
  EXPECT_EQ(cache.Peek("acme", "ga").value().digests.at(0), "1");
  clock.Advance(seconds(1));
  EXPECT_EQ(Get().digests.at(0), "2");
}

TEST_F(ReleaseCacheTest, FailuresAreRetriedWithGrowingDelays) {
  fails = true;
  for (const int expected : {1, 2, 2, 3, 3, 3, 3, 4}) {
    EXPECT_FALSE(Get().is_known);
    EXPECT_EQ(fetches.load(), expected);
    clock.Advance(seconds(1));
  }
}

TEST_F(ReleaseCacheTest, ASlowFetchLeavesTheOldCopyInUse) {
  Get();
  hangs = true;
  clock.Advance(seconds(30));
  EXPECT_TRUE(MustWait());
  clock.Advance(api::ReleaseCache::kPatience);
  EXPECT_EQ(cache.Peek("acme", "ga").value().digests.at(0), "1");
  EXPECT_TRUE(cache.List("acme", {"ga"}, engine::Deadline::Infinite()).at(0).ring.is_stale);
}

TEST_F(ReleaseCacheTest, NobodyWaitsAgainForARegistryThatHangs) {
  hangs = fails = true;
  EXPECT_TRUE(MustWait());
  ASSERT_TRUE(Eventually([&] {
    clock.Advance(seconds(15));
    EXPECT_FALSE(MustWait());
    return fetches >= 3;
  }));
  hangs = fails = false;
  EXPECT_TRUE(Eventually([&] {
    clock.Advance(seconds(1));
    return Get().is_known;
  }));
}

}  // namespace
}  // namespace plane
