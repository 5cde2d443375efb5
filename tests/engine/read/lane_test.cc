#include "engine/read/lane.h"

#include <gtest/gtest.h>

#include "engine/memory/memory.h"
#include "tests/support/hooked_journal.h"
#include "tests/support/row_builder.h"
#include "tests/support/toy_fold.h"

namespace engine::inline libhalo {
namespace {

class LaneWakeTest : public testing::Test {
 protected:
  LaneWakeTest() { journal_.SwitchTo(store_->journal(), "ours"); }

  static std::unique_ptr<Follower> NewFollower() {
    std::vector<std::unique_ptr<Projection>> projections;
    projections.push_back(std::make_unique<support::ToyProjection>());
    return std::make_unique<Follower>(std::move(projections));
  }
  ViewPtr AppendAndFold(int transactions) {
    for (int i = 0; i < transactions; ++i) {
      support::AppendOne(store_->journal(), support::kThings, std::to_string(++keys_), "1");
    }
    return lane_.coalescer().JoinAndWait().value();
  }
  bool Asks(const WakeUp& news) {
    const std::uint64_t before = lane_.coalescer().counters().readers;
    lane_.Wake(news);
    AppendAndFold(0);
    return lane_.coalescer().counters().readers == before + 2;
  }

  const std::unique_ptr<Engine> store_ = memory::Open(support::Streams());
  support::HookedJournal journal_{store_->journal()};
  Lane lane_{journal_, NewFollower(), {}};
  int keys_ = 0;
};

TEST_F(LaneWakeTest, AsksOnlyForWhatItsViewLacks) {
  const Origin origin = AppendAndFold(2)->origin.value();
  EXPECT_FALSE(Asks({origin, Tx{2}}));
  EXPECT_TRUE(Asks({origin, Tx{3}}));
  EXPECT_TRUE(Asks({{"another"}, Tx{1}}));
  EXPECT_TRUE(Asks({}));
}

TEST_F(LaneWakeTest, FallsBehindOnlyWhenItStandsStillAfterALongMove) {
  AppendAndFold(3);
  EXPECT_FALSE(lane_.IsFallingBehind());
  EXPECT_FALSE(lane_.IsFallingBehind());
  for (int i = 0; i < 2; ++i) {
    AppendAndFold(30);
    EXPECT_FALSE(lane_.IsFallingBehind());
  }
  EXPECT_TRUE(lane_.IsFallingBehind());
  EXPECT_FALSE(lane_.IsFallingBehind());
}

}  // namespace
}  // namespace engine::inline libhalo
