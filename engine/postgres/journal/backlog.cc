#include "engine/postgres/journal/backlog.h"

#include <algorithm>
#include <deque>
#include <map>
#include <utility>
#include <vector>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/journal/read_ahead.h"
#include "engine/postgres/journal/scan.h"
#include "engine/postgres/sql/rows.h"

namespace engine::postgres::inline libhalo {
namespace {

// Collects the rows of several streams and hands them on in pages of whole transactions.
class BacklogPages {
 public:
  BacklogPages(Cursors after, Origin origin, const NewsSink& sink) : sink_(sink) {
    page_.after = std::move(after);
    page_.origin = std::move(origin);
    page_.complete = false;
  }

  // REQUIRES: each stream's rows come in order.
  void Add(Record row) { waiting_[row.stream].push_back(std::move(row)); }

  // REQUIRES: all rows of the transactions before `end` were added.
  absl::Status HandOnBefore(Tx end) {
    for (auto& [stream, rows] : waiting_) {
      while (!rows.empty() && GUARD("postgres.backlog-whole", rows.front().tx < end)) {
        page_.rows.push_back(std::move(rows.front()));
        rows.pop_front();
      }
    }
    RETURN_IF_ERROR(page_.rows.empty() ? absl::OkStatus() : sink_(page_));
    for (const Record& row : page_.rows) {
      *std::ranges::find(page_.after, row.stream, &StreamCursor::stream) = {
          row.stream, row.position, row.digest};
    }
    page_.rows.clear();
    return absl::OkStatus();
  }

 private:
  const NewsSink& sink_;
  std::map<StreamId, std::deque<Record>> waiting_;
  News page_;
};

// Returns the stream to copy, or null if ReadAfter should do the work.
const StreamTail* FurthestAhead(const AllTails& ends, const Cursors& after) {
  const StreamTail* furthest = nullptr;
  std::int64_t most = kBacklogRows - 1;
  for (const StreamCursor& cursor : after) {
    const auto tail = std::ranges::find(ends.tails, cursor.stream, &StreamTail::stream);
    if (tail == ends.tails.end() ||
        !GUARD("postgres.backlog-floor", tail->floor.position <= Next(cursor.position))) {
      return nullptr;
    }
    if (const std::int64_t rows = Signed(Raw(tail->position) - Raw(cursor.position)); rows > most) {
      most = rows;
      furthest = &*tail;
    }
  }
  return furthest;
}

absl::Status CopyBacklog(const Source& source, const AllTails& ends, const StreamTail& copied,
                         const Cursors& after, const NewsSink& sink) {
  const auto& [connection, statements, lives, deadline] = source;
  Cursors others = after;
  const auto place = std::ranges::find(others, copied.stream, &StreamCursor::stream);
  CopyRange range{.after = *place};
  others.erase(place);
  const RunOutcome read = connection.Run({{statements.news, AllNewsParams(others)}}, deadline);
  RETURN_IF_ERROR(read.status);
  ASSIGN_OR_RETURN(News news, NewsOf(others, read.results[0]));

  Tx whole = news.complete ? ends.last_tx : Tx::kBeforeFirst;  // The others are here up to this.
  BacklogPages pages(after, ends.origin, sink);
  for (Record& row : news.rows) {
    whole = std::max(whole, row.tx);
    pages.Add(std::move(row));
  }
  // Postgres cannot stop at a transaction, so the position limits what it reads in vain.
  const Position limit{Raw(range.after.position) + kNewsRowLimit};
  range.last = std::min(copied.position, limit);
  range.through = whole;
  Tx end = Next(whole);
  const auto hand_on = [&](std::span<const Record> rows) {
    for (const Record& row : rows) {
      pages.Add(row);
    }
    if (!GUARD("postgres.backlog-limit", rows.back().position != limit)) {
      end = rows.back().tx;  // More rows of this transaction may follow.
    }
    return pages.HandOnBefore(rows.back().tx);
  };
  RETURN_IF_ERROR(CopyRows(connection, statements, range, hand_on, deadline));
  return pages.HandOnBefore(end);
}

}  // namespace

absl::Status ReadBacklogOn(const Source& source, const Catalogue& catalogue, const Cursors& after,
                           const NewsSink& sink) {
  const auto& [connection, statements, lives, deadline] = source;
  ASSIGN_OR_RETURN(const AllTails ends, BeginScan(connection, statements, catalogue, deadline));
  RETURN_IF_ERROR(CheckIncarnation(source, ends.origin));
  if (const StreamTail* copied = FurthestAhead(ends, after)) {
    const auto copy = [&](const NewsSink& pages) {
      return CopyBacklog(source, ends, *copied, after, pages);
    };
    RETURN_IF_ERROR(ReadAhead(copy, sink));
  }
  return connection.Run({{statements.commit, {}}}, deadline).status;
}

}  // namespace engine::postgres::inline libhalo
