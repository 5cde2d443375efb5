#include <atomic>

#include "api/feed/watch_filter.h"
#include "engine/memory/memory.h"
#include "projections/search/parser.h"
#include "tests/api/feed/feed_fixture.h"

namespace feed_test {
namespace {

class FilterThreadTest : public testing::Test {
 protected:
  std::shared_ptr<api::WatchStream> WatchKind(const std::string& kind) {
    const auto filter =
        std::make_shared<api::WatchFilter>(filters_, api::WatchSelection{.kind = kind});
    return half_.Watch({schemas::kResourcesStream}, "", {.filter = filter});
  }

  const std::unique_ptr<engine::Engine> engine_ = engine::memory::Open(schemas::Streams());
  Half half_{*engine_, std::size_t{16} << 20, {.heartbeat = std::chrono::milliseconds(1)}};
  api::FilterThread filters_{half_.feed()};
};

TEST_F(FilterThreadTest, TheIdMovesOnWhileEverythingIsFilteredOut) {
  const auto watch = WatchKind("Cluster");
  Writer(engine_->journal()).Write(0, 2500);
  std::uint64_t position = 0;
  const auto has_passed_all = [&] {
    for (const Event& event : ParseEvents(watch->Next().bytes)) {
      EXPECT_EQ(event.data, "");
      if (!event.id.empty()) {
        position = engine::Raw(half_.store().cursors().Read(event.id)->streams.front().position);
      }
    }
    return position == 2500;
  };
  EXPECT_TRUE(support::WaitFor(has_passed_all, support::Soon()));
}

TEST_F(FilterThreadTest, AnAmbiguousSearchEndsTheWatch) {
  const auto search = std::make_shared<const projections::search::Node>(
      projections::search::ParseSearch("spec.version > 4.16").value());
  const auto filter =
      std::make_shared<api::WatchFilter>(filters_, api::WatchSelection{.search = search});
  const auto watch = half_.Watch({schemas::kResourcesStream}, "", {.filter = filter});
  Writer(engine_->journal()).Write(0, 1, R"({"version":"4.9"})");
  EXPECT_EQ(Read(*watch, 1).at(0).type, "gone");
}

TEST_F(FilterThreadTest, ABusyFilterDelaysOnlyFilteredWatches) {
  const auto is_done = std::make_shared<std::atomic<bool>>(false);
  filters_.Run([is_done] { support::WaitFor([&] { return is_done->load(); }, support::Soon()); });
  const auto filtered = WatchKind("Channel");
  Writer(engine_->journal()).Write(0, 3);
  EXPECT_EQ(Read(*half_.Watch({schemas::kResourcesStream}, half_.StartToken()), 3).size(), 3U);
  EXPECT_THAT(filtered->Next().bytes, testing::Not(testing::HasSubstr("data:")));
  is_done->store(true);
  EXPECT_EQ(Read(*filtered, 3).size(), 3U);
}

}  // namespace
}  // namespace feed_test
