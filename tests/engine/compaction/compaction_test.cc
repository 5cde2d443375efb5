#include "engine/compaction/compaction.h"

#include <gmock/gmock.h>

#include "engine/compaction/retention_record.h"
#include "engine/memory/memory.h"
#include "schemas/streams.h"
#include "tests/support/poll.h"
#include "tests/support/row_builder.h"
#include "tests/support/status_matchers.h"

namespace engine::inline libhalo {
namespace {

class CompactionTest : public testing::Test {
 protected:
  void SetUp() override {
    for (std::uint64_t i = 0; i < 20; ++i) {
      auto transaction = journal().Begin(support::Soon());
      ASSERT_OK(transaction);
      const auto state = (*transaction)->Read({});
      ASSERT_OK(state);
      ASSERT_OK(
          (*transaction)
              ->Append(support::RowBuilder(*state)
                           .Add(schemas::kResourcesStream, "id", std::to_string(i), Position{i})
                           .rows(),
                       {}));
      ASSERT_OK((*transaction)->Commit(support::Soon()).why);
    }
  }
  Journal& journal() { return engine_->journal(); }
  static CompactionOptions Eager() {
    return {.retentions = {{schemas::kResourcesStream, std::chrono::nanoseconds(1)}},
            .interval = std::chrono::milliseconds(1)};
  }

  std::unique_ptr<Engine> engine_ = memory::Open(schemas::Streams());
  TrustedClock clock_{ClockStore::Of(*engine_)};
  Roster roster_;
};

TEST_F(CompactionTest, WhoHoldsTheLeaseCompacts) {
  const Compaction compaction(*engine_, clock_, Eager(), roster_);
  EXPECT_TRUE(
      support::WaitFor([&] { return compaction.counters().removed == 18; }, support::Soon()));
  ASSERT_OK_AND_ASSIGN(const auto tails, journal().Tails(support::Soon()));
  EXPECT_EQ(tails[2].floor.position, Position{19});
  EXPECT_EQ(compaction.counters().failed, 0U);
}

TEST_F(CompactionTest, OneServerOfAllDoesIt) {
  const auto first = std::make_unique<Compaction>(*engine_, clock_, Eager(), roster_);
  ASSERT_TRUE(support::WaitFor([&] { return first->counters().runs > 2; }, support::Soon()));
  const Compaction second(*engine_, clock_, Eager(), roster_);
  const std::uint64_t runs = first->counters().runs;
  EXPECT_TRUE(
      support::WaitFor([&] { return first->counters().runs > runs + 20; }, support::Soon()));
  EXPECT_EQ(second.counters().runs, 0U);
  EXPECT_FALSE(second.elector().state().leading);
}

TEST_F(CompactionTest, AProcessThatNamesNoRetentionKeepsToTheRecordedOne) {
  const auto removed_with = [&](Retentions named) {
    CompactionOptions options = Eager();
    options.named = std::move(named);
    const Compaction compaction(*engine_, clock_, options, roster_);
    EXPECT_TRUE(support::WaitFor([&] { return compaction.counters().runs > 1; }, support::Soon()));
    return compaction.counters().removed;
  };
  EXPECT_EQ(removed_with({{schemas::kResourcesStream, Duration::zero()}}), 0U);
  EXPECT_EQ(removed_with({}), 0U);
  EXPECT_EQ(removed_with({{schemas::kResourcesStream, Duration(1)}}), 18U);
}

TEST_F(CompactionTest, ANamedRetentionIsNeverUndercutAndReturnsAfterARestore) {
  const auto for_days = [](int days) {
    return Retentions{{schemas::kResourcesStream, std::chrono::days(days)}};
  };
  RetentionRecord longer(engine_->key_value(), for_days(30), for_days(90));
  RetentionRecord shorter(engine_->key_value(), for_days(30), for_days(7));
  const RetentionRecord silent(engine_->key_value(), for_days(30), {});
  EXPECT_EQ(silent.InForce().value(), for_days(30));
  for (RetentionRecord* process : {&longer, &shorter, &longer}) {
    ASSERT_OK(process->Save({.origin = {}, .epoch = 1}));
  }
  EXPECT_EQ(silent.InForce().value(), for_days(7));
  EXPECT_EQ(longer.InForce().value(), for_days(90));
  for (RetentionRecord* process : {&longer, &shorter}) {
    ASSERT_OK(process->Save({.origin = {}, .epoch = 2}));
  }
  EXPECT_EQ(silent.InForce().value(), for_days(90));
}

}  // namespace
}  // namespace engine::inline libhalo
