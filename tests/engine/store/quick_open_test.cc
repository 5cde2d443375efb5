// Store::Open skips replaced records and old audit entries.

#include "engine/startup/checkpoint_store.h"
#include "engine/store/internals.h"
#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {
namespace {

TEST_F(LibraryTest, OpenSkipsReplacedStatesButNoEvents) {
  for (const char* value : {"1", "2"}) {
    Changes changes;
    for (int i = 0; i < 500; ++i) {
      changes.push_back(kLimits.Put(std::to_string(i), value));
      changes.push_back(kAccounts.Append(std::to_string(i), value));
    }
    ASSERT_OK(Commit(*store, changes));
  }
  const CheckpointStore checkpoints(engine->key_value());
  ASSERT_TRUE(support::WaitFor([&] { return !checkpoints.ReadIndex()->empty(); }, support::Soon()));
  for (const bool uses : {true, false}) {
    const auto peer = Store::Open(url, {kAccounts, kLimits}, {.use_checkpoints = uses}).value();
    const ViewPtr view = RuntimeOf(*peer).main().Last();
    for (const StreamView& stream : view->streams) {
      EXPECT_EQ(stream.has_skipped_rows, uses && stream.stream == kLimits.id());
      EXPECT_EQ(stream.image->StateDigest(),
                RuntimeOf(*store).main().Last()->Find(stream.stream)->image->StateDigest());
    }
    EXPECT_THAT(NumbersIn(peer->History(kLimits, "7")), ElementsAre(1, 2));
  }
}

TEST_F(LibraryTest, SubscriberWaitsUntilTheOlderAuditIsVerified) {
  for (int i = 0; i < 6; ++i) {
    ASSERT_OK(Commit(*store, {kNotes.Append("1")}, {.audit = AuditDraft{"ops", "note"}}));
  }
  std::atomic<int> scans_left = 2;
  const auto open = [&](const Catalogue& catalogue) {
    auto held = std::make_shared<InterceptedEngine>(postgres::Open(catalogue, WithUrl()).value());
    held->hooked.hooks.before_scan = [&] {
      return scans_left-- > 0 ? absl::OkStatus() : absl::UnavailableError("away");
    };
    return std::shared_ptr<Engine>(held);
  };
  const auto peer =
      StoreInternals::Open(open, {kNotes}, {.timeout = std::chrono::seconds(1)}).value();
  Lane& lane = RuntimeOf(*peer).audit();
  lane.follower().UseCheckpoints(
      std::bind_front(SkipToNewestRows, std::ref(RuntimeOf(*peer).journal()), 1));
  scans_left = 1;
  lane.follower().RebuildDiverged(std::vector{Store::AuditLog().id()});
  ASSERT_TRUE(support::WaitFor([&] { return lane.Last()->Whole().ok(); }, support::Soon()));
  Subscription entries = peer->Subscribe(Store::AuditLog());
  EXPECT_THAT(entries.Next().status(), StatusIs(StatusCode::kUnavailable));
  scans_left = 1;
  ASSERT_OK(lane.follower().AwaitBackfill(support::Soon()));
  EXPECT_FALSE(lane.Last()->streams.front().has_skipped_rows);
  EXPECT_EQ(entries.Next().value().size(), 6U);
}

}  // namespace
}  // namespace engine::inline libhalo
