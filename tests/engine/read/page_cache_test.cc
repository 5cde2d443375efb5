#include "engine/read/page_cache.h"

#include "engine/base/workers.h"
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

  // Takes all of the page, as a subscriber of one stream does.
  absl::StatusOr<JournalPagePtr> Read(std::uint64_t from, std::uint64_t last,
                                      Deadline deadline = support::Soon()) {
    ASSIGN_OR_RETURN(JournalPagePtr page,
                     cache.Read({kNotes.id(), Position{from}, Position{last}}, deadline));
    page->is_used_up = true;
    return page;
  }

  const std::unique_ptr<Engine> backend = memory::Open({kNotes.definition().spec});
  support::HookedJournal journal{backend->journal()};
  std::atomic<int> reads = 0;
  Interception during_read;
  support::HandClock clock;
  Workers readers{"reader", 2};
  PageCache cache{{.read = std::bind_front(&Journal::ReadStream, &journal),
                   .post = std::bind_front(&Workers::Post, &readers),
                   .clock = &clock}};
};

TEST_F(PageCacheTest, AHundredSubscribersShareOneReadForASecond) {
  std::vector<Thread> subscribers(100);
  for (Thread& subscriber : subscribers) {
    subscriber =
        Thread("subscriber", [this] { EXPECT_EQ(Read(kRows, kRows).value()->records.size(), 1U); });
  }
  subscribers.clear();
  EXPECT_EQ(reads, 1);
  clock.Advance(std::chrono::seconds(1));
  ASSERT_OK(Read(kRows, kRows));
  EXPECT_EQ(reads, 2);
}

TEST_F(PageCacheTest, ReadsTwoWholePagesAheadAndEachPageOnce) {
  ASSERT_OK(Read(1, kRows));
  ASSERT_TRUE(support::WaitFor([this] { return reads == 3; }, support::Soon()));
  for (const std::uint64_t from : {1001, 2001, 3001}) {
    EXPECT_EQ(Read(from, kRows).value()->records.front().position, Position{from});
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

TEST_F(PageCacheTest, APageEndsWhereTheNextOneBegins) {
  for (const std::uint64_t from : {900, 500, 400, 1}) {
    ASSERT_OK(Read(from, 950));
  }
  EXPECT_EQ(journal.rows_read(), 950U);
}

TEST_F(PageCacheTest, KeepsNoEmptyPageAndOnlyAFewUsedOnes) {
  for (int twice = 0; twice < 2; ++twice) {
    EXPECT_THAT(Read(kRows + 1, kRows + 1).value()->records, ElementsAre());
    for (std::uint64_t from = 1; from <= 18; ++from) {
      ASSERT_OK(Read(from, from));
    }
  }
  EXPECT_EQ(reads, 2 * 19);
}

TEST_F(PageCacheTest, KeepsTheUnreadRestOfAPageForAMinute) {
  for (const std::uint64_t from : {1, 5, 9}) {
    const auto page = cache.Read({kNotes.id(), Position{from}, Position{10}}, support::Soon());
    EXPECT_EQ(page.value()->From(Position{from}).size(), 11 - from);
    EXPECT_EQ(reads, from < 9 ? 1 : 2);
    clock.Advance(std::chrono::seconds(30));
  }
}

TEST_F(PageCacheTest, DropsTheLeastRecentlyUsedOfTheUnreadPagesBeyond32MiB) {
  const Payload large(std::string(kMaxRecordBytes - RowCost(0, 0), 'x'));
  journal.hooks.on_rows = [&](std::vector<Record>& rows) { rows[0].payload = large; };
  std::vector<std::weak_ptr<const JournalPage>> pages;
  for (std::uint64_t from = 1; from <= 40; ++from) {
    pages.push_back(
        cache.Read({kNotes.id(), Position{from}, Position{from}}, support::Soon()).value());
  }
  for (std::size_t i = 0; i < pages.size(); ++i) {
    EXPECT_EQ(pages[i].expired(), i < 8) << i;
  }
}

}  // namespace
}  // namespace engine::inline libhalo
