#include "api/server/maintenance/compaction_lag.h"

#include <gmock/gmock.h>

#include "engine/memory/memory.h"
#include "tests/support/clocks.h"
#include "tests/support/poll.h"
#include "tests/support/row_builder.h"
#include "tests/support/status_matchers.h"

namespace api {
namespace {

class CompactionLagTest : public testing::Test {
 protected:
  void AppendAndWait(const std::string& key, int seconds) {
    support::AppendOne(journal, support::kThings, key, "record");
    clock.Advance(std::chrono::seconds(seconds));
  }
  double Lag() {
    const engine::StreamTail tail = journal.Tails(support::Soon()).value().back();
    return MeasureCompactionLag(journal, tail, retentions.at(tail.stream), clock.Now()).value();
  }

  const engine::Retentions retentions = {{support::kThings, std::chrono::seconds(100)}};
  support::WallClock clock{{1'000'000}};
  const std::unique_ptr<engine::Engine> store = engine::memory::Open(support::Streams(), clock);
  engine::Journal& journal = store->journal();
};

TEST_F(CompactionLagTest, RisesAfterTheRetentionAndEndsWithCompaction) {
  EXPECT_EQ(Lag(), 0);
  AppendAndWait("a", 10);
  AppendAndWait("b", 80);
  EXPECT_EQ(Lag(), 0);
  AppendAndWait("c", 40);
  EXPECT_EQ(Lag(), 30);
  ASSERT_OK(
      engine::Compactor(journal, {retentions}).Run([] { return true; }, std::chrono::minutes(1)));
  EXPECT_EQ(Lag(), 0);
}

TEST_F(CompactionLagTest, CountsAQuietStreamFromItsNextRecord) {
  AppendAndWait("a", 9000);
  EXPECT_EQ(Lag(), 0);
  AppendAndWait("b", 5);
  EXPECT_EQ(Lag(), 5);
}

TEST_F(CompactionLagTest, ExportsOnlyStreamsWithARetention) {
  AppendAndWait("a", 1);
  AppendAndWait("b", 1);
  const engine::RetentionRecord record(store->key_value(), retentions, {});
  const CompactionLagMonitor monitor(journal, record);
  Samples samples;
  const auto shows_lag = [&] {
    samples.clear();
    monitor.AddSamples(samples);
    return !samples.empty() && samples[0].value > 3600;
  };
  ASSERT_TRUE(support::WaitFor(shows_lag, support::Soon()));
  EXPECT_EQ(samples.size(), 1U);
  EXPECT_THAT(samples[0].labels, testing::ElementsAre(testing::Pair("stream", "things")));
}

}  // namespace
}  // namespace api
