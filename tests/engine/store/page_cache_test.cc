#include "engine/store/page_cache.h"

#include "engine/memory/memory.h"
#include "tests/engine/store/fixture.h"
#include "tests/support/clocks.h"

namespace engine::inline libhalo {
namespace {

class PageCacheTest : public testing::Test {
 protected:
  static constexpr std::uint64_t kRows = 4500;

  void SetUp() override {
    const auto transaction = backend->journal().Begin(support::Soon()).value();
    support::RowBuilder rows(transaction->Read({}).value());
    for (std::uint64_t i = 0; i < kRows; ++i) {
      rows.Add(kNotes.id(), "", "1");
    }
    ASSERT_OK(transaction->Append(rows.rows(), {}));
    ASSERT_OK(transaction->Commit(support::Soon()).why);
    journal.hooks.on_rows = [this](std::vector<Record>& /*rows*/) {
      ++reads;
      during_read.Pass();
    };
  }
  void TearDown() override { readers.Finish(); }

  absl::StatusOr<std::vector<Record>> Read(std::uint64_t from, std::uint64_t rows,
                                           Deadline deadline = support::Soon()) {
    return cache.Read({kNotes.id(), 0, Position{from}, rows}, Position{kRows}, deadline);
  }

  const std::unique_ptr<Engine> backend = memory::Open({kNotes.definition().spec});
  support::HookedJournal journal{backend->journal()};
  std::atomic<int> reads = 0;
  Interception during_read;
  support::HandClock clock;
  Workers readers{"reader", 2};
  PageCache cache{journal, readers, clock};
};

TEST_F(PageCacheTest, AHundredSubscribersShareOneReadForASecond) {
  std::vector<Thread> subscribers(100);
  for (Thread& subscriber : subscribers) {
    subscriber = Thread("subscriber", [this] { EXPECT_EQ(Read(kRows, 1).value().size(), 1U); });
  }
  subscribers.clear();
  EXPECT_EQ(reads, 1);
  clock.Advance(std::chrono::seconds(1));
  ASSERT_OK(Read(kRows, 1));
  EXPECT_EQ(reads, 2);
}

TEST_F(PageCacheTest, ReadsTwoWholePagesAheadAndEachPageOnce) {
  ASSERT_OK(Read(1, 1000));
  ASSERT_TRUE(support::WaitFor([this] { return reads == 3; }, support::Soon()));
  for (const std::uint64_t from : {1001, 2001, 3001}) {
    EXPECT_EQ(Read(from, 1000).value().front().position, Position{from});
  }
  readers.Finish();
  EXPECT_EQ(reads, 4);
}

TEST_F(PageCacheTest, ASubscriberWaitsForAnothersReadOnlyUntilItsOwnDeadline) {
  during_read.Set([this] {
    EXPECT_THAT(Read(1, 1, Deadline::After(std::chrono::milliseconds(1))).status(),
                StatusIs(StatusCode::kDeadlineExceeded));
  });
  ASSERT_OK(Read(1, 1));
  EXPECT_EQ(reads, 1);
}

TEST_F(PageCacheTest, KeepsNoEmptyPageAndAtMostSixteen) {
  for (int twice = 0; twice < 2; ++twice) {
    EXPECT_THAT(Read(kRows + 1, 1).value(), ElementsAre());
    for (std::uint64_t from = 1; from <= 17; ++from) {
      ASSERT_OK(Read(from, 1));
    }
  }
  EXPECT_EQ(reads, 2 * 18);
}

}  // namespace
}  // namespace engine::inline libhalo
