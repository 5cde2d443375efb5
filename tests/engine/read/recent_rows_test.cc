#include "engine/read/recent_rows.h"

#include <gtest/gtest.h>

#include "tests/support/clocks.h"

namespace engine::inline libhalo {
namespace {

class RecentRowsTest : public testing::Test {
 protected:
  // A row's digest and `tx` are its position too.
  void Fold(std::uint64_t first, std::uint64_t last, StreamId stream = StreamId{1}) {
    for (std::uint64_t position = first; position <= last; ++position) {
      Record row;
      row.stream = stream;
      row.position = Position{position};
      row.tx = Tx{position};
      row.digest = Digest{position};
      recent_.Add(row);
    }
  }
  static PageRequest Span(std::uint64_t from, std::uint64_t end) {
    return {StreamId{1}, Position{from}, Position{end}};
  }
  std::string Positions(const PageRequest& request) {
    const JournalPagePtr page = recent_.Read(request, Digest{Raw(request.end)});
    std::string positions;
    for (const Record& row : page == nullptr ? std::vector<Record>() : page->records) {
      positions += std::to_string(Raw(row.position));
    }
    return positions;
  }

  support::HandClock clock_;
  RecentRows recent_{clock_};
};

TEST_F(RecentRowsTest, GivesAllRowsOfARequestOrNone) {
  Fold(1, 2);
  EXPECT_EQ(Positions(Span(2, 2)), "") << "nobody had asked yet";
  Fold(3, 4);
  Fold(4, 5, StreamId{2});
  Fold(5, 6);
  EXPECT_EQ(Positions(Span(3, 5)), "345");
  EXPECT_EQ(Positions(Span(2, 5)), "");
  EXPECT_EQ(Positions(Span(6, 7)), "");
  EXPECT_EQ(recent_.Read(Span(3, 5), Digest{99}), nullptr);
}

TEST_F(RecentRowsTest, GivesNoRowThatAPurgeOrARestoreMayHaveRemoved) {
  Positions(Span(1, 1));
  Fold(2, 4);
  PageRequest request = Span(2, 4);
  request.purged = Tx{3};
  EXPECT_EQ(Positions(request), "");
  request.from = Position{3};
  EXPECT_EQ(Positions(request), "34");
  request.history = 1;
  EXPECT_EQ(Positions(request), "");
}

TEST_F(RecentRowsTest, KeepsAPageAtMostAndForASecond) {
  Positions(Span(1, 1));
  Fold(1, kSubscriptionPageRows + 1);
  EXPECT_EQ(Positions(Span(1, 2)), "");
  EXPECT_EQ(Positions(Span(2, 3)), "23");
  clock_.Advance(std::chrono::seconds(1));
  EXPECT_EQ(Positions(Span(2, 3)), "");
}

}  // namespace
}  // namespace engine::inline libhalo
