#include "engine/postgres/journal/backlog.h"

#include <absl/strings/str_format.h>

#include "engine/postgres/sql/rows.h"
#include "engine/state/follower.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/support/toy_fold.h"

namespace engine::postgres::inline libhalo {
namespace {

class BacklogTest : public PostgresTest {
 protected:
  // The journal hands rows on unchecked, so they need no checksums.
  void Fill(StreamId stream, std::int64_t rows, int per_transaction, int bytes = 1) {
    Run(absl::StrFormat(
        "insert into halo_journal select %d, n + 1, n / %d + 1, null, null, 0, now(), 0, n,"
        " repeat('x', %d)::bytea from generate_series(0, %d) n",
        Raw(stream), per_transaction, bytes, rows - 1));
  }

  // Returns the last transaction that was handed over. Every page must continue the one before,
  // and end at a cut of all streams.
  Tx ReadWholeTransactions() {
    Cursors cursors = support::FromTheStart();
    std::vector<std::pair<Tx, std::size_t>> cuts = {{Tx::kBeforeFirst, 0}};
    const auto take = [&](const News& page) {
      EXPECT_EQ(page.after, cursors);
      EXPECT_FALSE(page.complete);
      for (const Record& row : page.rows) {
        StreamCursor& cursor = *std::ranges::find(cursors, row.stream, &StreamCursor::stream);
        EXPECT_EQ(row.position, Next(cursor.position));
        cursor = {row.stream, row.position, row.digest};
      }
      cuts.emplace_back(std::ranges::max(page.rows, {}, &Record::tx).tx,
                        cuts.back().second + page.rows.size());
      return absl::OkStatus();
    };
    EXPECT_OK(journal().ReadBacklog(support::FromTheStart(), take, Soon()));
    for (const auto& [tx, rows] : {cuts[cuts.size() / 2], cuts.back()}) {
      EXPECT_EQ(Value(absl::StrFormat("select count(*) from halo_journal where tx <= %d", Raw(tx))),
                std::to_string(rows));
    }
    return cuts.back().first;
  }
};

TEST_F(BacklogTest, PagesEndWithWholeTransactionsOfAllStreams) {
  Fill(support::kThings, 3000, 30);
  Fill(support::kEvents, 770, 7);
  Fill(support::kAudit, 5, 1);
  EXPECT_EQ(ReadWholeTransactions(), Tx{110});
}

TEST_F(BacklogTest, ItEndsWhereThePageOfAnotherStreamIsFull) {
  Fill(support::kThings, 2000, 100);
  Fill(support::kEvents, 20, 1, 1'000'000);
  EXPECT_EQ(ReadWholeTransactions(), Tx{8});
}

TEST_F(BacklogTest, ItEndsBeforeATransactionThatItsLimitCuts) {
  Fill(support::kThings, kNewsRowLimit + 500, 1000);
  EXPECT_EQ(ReadWholeTransactions(), Tx{kNewsRowLimit / 1000});
}

TEST_F(BacklogTest, AShortBacklogIsLeftToReadAfter) {
  Fill(support::kThings, kBacklogRows - 1, 10);
  EXPECT_EQ(ReadWholeTransactions(), Tx::kBeforeFirst);
}

TEST_F(BacklogTest, ACompactedStreamIsLeftToReadAfter) {
  Fill(support::kThings, 2000, 10);
  engine();  // It enters the streams.
  Run("update halo_streams set floor = 5, floor_digest = 0, floor_rows = 5, floor_sum = 0"
      " where stream_id = 3");
  EXPECT_EQ(ReadWholeTransactions(), Tx::kBeforeFirst);
}

TEST_F(BacklogTest, AFollowerFoldsAndPublishesItOnceItBelievesTheStore) {
  for (int tx = 0; tx < 4; ++tx) {
    ASSERT_OK_AND_ASSIGN(const auto transaction, journal().Begin(Soon()));
    support::RowBuilder rows(transaction->Read({}).value());
    for (int row = 0; row < 400; ++row) {
      rows.Add(support::kThings, absl::StrFormat("%d-%d", tx, row), "value");
    }
    ASSERT_OK(transaction->Append(rows.rows(), {}));
    ASSERT_OK(transaction->Commit(Soon()).why);
  }
  std::vector<std::unique_ptr<Projection>> projections;
  projections.push_back(std::make_unique<support::ToyProjection>());
  Follower follower(std::move(projections));
  ASSERT_OK_AND_ASSIGN(News first, journal().ReadAfter(follower.cursors(), Soon()));
  first.rows.resize(400);
  follower.Deliver(first);

  follower.Doubt();
  EXPECT_EQ(follower.FoldBacklog(journal(), Soon()).value(), 0U);
  ASSERT_TRUE(follower.Adopt(first.origin, follower.cursors(), {}));
  EXPECT_EQ(follower.FoldBacklog(journal(), Soon()).value(), 1200U);
  EXPECT_EQ(follower.view()->tx, Tx{4});
  EXPECT_EQ(ImageIn<support::ToyImage>(*follower.view()).value()->entries().size(), 1600U);
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
