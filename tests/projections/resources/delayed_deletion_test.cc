#include "projections/resources/delayed_deletion.h"

#include <gmock/gmock.h>

#include "projections/recovery.h"
#include "tests/projections/resources/requests.h"

namespace projections {
namespace {

// Only the kinds Leaf and Lock have a delay.
class DelayedDeletionTest : public testing::Test {
 protected:
  static constexpr std::int64_t kDelayMicros = 3'600'000'000;

  static Registry WithDelays() {
    std::vector<EntityDescriptor> kinds = ThreeLevels().entities();
    for (EntityDescriptor& kind : kinds) {
      kind.deletion_delay = std::chrono::hours(kind.kind == "Leaf" || kind.kind == "Lock" ? 1 : 0);
    }
    kinds.push_back(Kind("Link", "links", "", OnParentDelete::kUnset));
    kinds.back().references = {{"top", "Top", 0, 0}};
    return *Registry::Create(kinds);
  }
  RuleContext Rules() {
    return {store_.registry(), *store_.image(), *store_.statuses(), store_.now(), footprint_, "",
            recovery_};
  }
  void Schedule(const std::string& id) {
    store_.Commit(JudgeDelete({{id, "", ""}, {}, "carol", false, {{}, 7}}, Rules()).proposal);
  }
  // Lets time pass and takes a step. Returns "gone", or the refusal.
  std::string Step(const std::string& id, std::int64_t micros, std::uint64_t incarnation = 7) {
    store_.Pass(micros);
    if (store_.Find(id) != nullptr) {
      store_.Commit(
          JudgeScheduled(*store_.Find(id), {store_.now(), incarnation}, Rules()).proposal);
    }
    const ResourceEntry* entry = store_.Find(id);
    return entry == nullptr ? "gone" : StateOf(entry->table()).scheduled_deletion.value().refusal;
  }

  TestStore store_{WithDelays()};
  engine::Footprint footprint_;
  const Recovery no_loss_{};
  const Recovery* recovery_ = &no_loss_;
  const std::string top_ = store_.Add("Top", "top");
  const std::string middle_ = store_.Add("Middle", "middle", top_);
  const std::string leaf_ = store_.Add("Leaf", "leaf", middle_);
};

TEST_F(DelayedDeletionTest, ACascadeWaitsForItsLongestDelay) {
  Schedule(top_);
  EXPECT_EQ(Step(top_, kDelayMicros - 10), "");
  EXPECT_EQ(Step(top_, 10), "gone");
  EXPECT_EQ(store_.Find(leaf_), nullptr);
}

TEST_F(DelayedDeletionTest, ANewIncarnationStartsTheDelayAgain) {
  Schedule(leaf_);
  EXPECT_EQ(Step(leaf_, kDelayMicros, 8), "");
  EXPECT_EQ(Step(leaf_, kDelayMicros - 10, 8), "");
  EXPECT_EQ(Step(leaf_, 10, 8), "gone");
}

TEST_F(DelayedDeletionTest, ASlowReplicaDoesNotShortenTheDelay) {
  Schedule(leaf_);
  const engine::Timestamp slow{store_.now().micros - 60'000'000};
  store_.Commit(JudgeScheduled(*store_.Find(leaf_), {slow, 8}, Rules()).proposal);
  EXPECT_EQ(Step(leaf_, kDelayMicros - 10, 8), "");
}

TEST_F(DelayedDeletionTest, WaitsWhileTheLossesAreUnknown) {
  Schedule(leaf_);
  recovery_ = nullptr;
  EXPECT_THAT(Step(leaf_, kDelayMicros), testing::HasSubstr("lost writes"));
  recovery_ = &no_loss_;
  EXPECT_EQ(Step(leaf_, kDelayMicros), "");
  EXPECT_EQ(Step(leaf_, kDelayMicros), "gone");
}

TEST_F(DelayedDeletionTest, ALaterChildNeedsANewRequest) {
  Schedule(top_);
  store_.Add("Leaf", "later", middle_);
  ASSERT_THAT(Step(top_, kDelayMicros), testing::HasSubstr("delete it again"));
  Schedule(top_);
  EXPECT_EQ(Step(top_, 0), "");
  EXPECT_EQ(Step(top_, kDelayMicros), "gone");
}

TEST_F(DelayedDeletionTest, AnOwnerWaitsForARestrictingChildAndDoesNotNameIt) {
  const std::string lock = store_.Add("Lock", "secret", middle_);
  Schedule(middle_);
  EXPECT_FALSE(store_.Find(middle_)->is_scheduled());
  Schedule(lock);
  Schedule(middle_);
  EXPECT_THAT(Step(middle_, kDelayMicros), testing::EndsWith("it has an active Lock"));
  EXPECT_EQ(Step(lock, 0), "gone");
  // The end of a refusal starts the delay again.
  EXPECT_EQ(Step(middle_, 0), "");
  EXPECT_EQ(Step(middle_, kDelayMicros), "gone");
}

TEST_F(DelayedDeletionTest, ARefusalSaysHowToFindAReferrerOfAnotherKind) {
  const std::string link = store_.Add("Link", "secret");
  Schedule(top_);
  store_.Do(PatchReferences(link, To("top", "Top", {top_})));
  EXPECT_THAT(Step(top_, kDelayMicros), testing::AllOf(testing::HasSubstr("a second DELETE names"),
                                                       testing::Not(testing::HasSubstr("secret"))));
  const Judgement again = JudgeDelete({{top_, "", ""}, {}, "carol", false, {{}, 7}}, Rules());
  EXPECT_THAT(again.refusal.value_or(Refusal()).detail, testing::HasSubstr("Link 'secret'"));
}

TEST_F(DelayedDeletionTest, ARestoredChildHoldsItsOwnerBack) {
  Schedule(leaf_);
  Schedule(top_);
  store_.Pass(1);
  PatchRequest restore{{leaf_, "", ""}, {}, std::nullopt, std::nullopt, "bob"};
  restore.cancels_deletion = true;
  store_.Commit(JudgePatch(restore, Rules()).proposal);
  EXPECT_THAT(Step(top_, kDelayMicros), testing::HasSubstr("created or changed after the request"));
  EXPECT_FALSE(store_.Find(leaf_)->is_scheduled());
}

}  // namespace
}  // namespace projections
