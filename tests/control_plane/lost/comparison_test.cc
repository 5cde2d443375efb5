#include "api/control/recovery/comparison.h"

#include <gmock/gmock.h>

#include "engine/memory/memory.h"
#include "engine/state/follower.h"
#include "projections/all.h"
#include "projections/kill_list.h"
#include "tests/support/clocks.h"
#include "tests/support/hooked_journal.h"
#include "tests/support/row_builder.h"
#include "tests/support/status_matchers.h"

namespace api::recovery {
namespace {

// Stores with one clock have equal rows for as long as they get the same kills.
struct HistoryOfKills {
  HistoryOfKills(const engine::Clock& clock, std::string_view names)
      : store(engine::memory::Open(schemas::Streams(), clock)) {
    for (const char name : names) {
      engine::Footprint unused;
      const engine::Proposal kill = projections::ProposeKill(
          {std::string(1, name), true, "ops", ""}, projections::ProvenKillList(), unused);
      rows[schemas::kKillSwitchStream].push_back(std::make_shared<const RecentRecord>(
          support::AppendOne(store->journal(), schemas::kKillSwitchStream, "",
                             kill.records[0].payload),
          engine::Payload()));
    }
    EXPECT_OK(follower.Replay(store->journal(), std::nullopt, support::Soon()));
  }

  std::unique_ptr<engine::Engine> store;
  RecentRows rows;
  engine::Follower follower{projections::MainProjections()};
};

// A start from a store checkpoint gives a healthy view of a stream whose old rows are damaged.
TEST(HistoryComparisonTest, FindsALostKillWhicheverRowIsDamaged) {
  const support::WallClock clock(engine::SystemClock().Now());
  const HistoryOfKills kept(clock, "abcL");
  const HistoryOfKills now(clock, "abcxyz");
  for (std::uint64_t damaged = 1; damaged <= 6; ++damaged) {
    SCOPED_TRACE(damaged);
    support::HookedJournal journal(now.store->journal());
    journal.hooks.on_rows = [damaged](std::vector<engine::Record>& rows) {
      for (engine::Record& row : rows) {
        row.checksum ^= Raw(row.position) == damaged ? 1U : 0U;
      }
    };
    ASSERT_OK_AND_ASSIGN(const Comparison comparison,
                         CompareHistories(journal, {kept.follower.view(),
                                                    now.follower.view(),
                                                    {},
                                                    {schemas::kKillSwitchStream},
                                                    kept.rows}));
    const StreamDifferences& kills = comparison.streams.at(schemas::kKillSwitchStream);
    EXPECT_TRUE(kills.keys.at("L").kept && !kills.keys.at("L").now);
    EXPECT_EQ(Raw(kills.common), damaged == 3 ? 2U : 3U);
    EXPECT_EQ(kills.keys.at("x").rows.size(), damaged == 4 ? 0U : 1U);
    EXPECT_EQ(kills.keys.at("z").rows.size(), damaged == 6 ? 0U : 1U);
  }
}

}  // namespace
}  // namespace api::recovery
