// halo-shadow starts with a wrong clock.

#include <csignal>

#include "tests/control_plane/shadow/fixture.h"

namespace plane {
namespace {

TEST_P(ShadowTest, AClockThatIsAheadPrunesNoPair) {
  const ShadowWorker first = Serve();
  first.Accept();
  first.AwaitMetric("mirrored_total", 1);
  first.End(SIGTERM);
  const std::vector<std::string> ahead = ClockOffBy("+730d");
  variables.insert(variables.end(), ahead.begin(), ahead.end());
  const ShadowWorker second = Serve();
  ASSERT_EQ(Pairs().size(), 1U);
  EXPECT_EQ(second.Metric("removal_paused"), on_files ? 1 : 0);
  second.End(SIGTERM);
  // A confirmation does not overrule the database's clock.
  Serve("-confirm-time $(date -u +%FT%TZ)").End(SIGTERM);
  EXPECT_EQ(Pairs().size(), on_files ? 0U : 1U);
}

}  // namespace
}  // namespace plane
