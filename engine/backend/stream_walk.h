// StreamWalk hands out a stream's rows in order, each after it has passed a StreamCheck. It fails
// in the three ways that engine/backend/reader.h describes.

#pragma once

#include <functional>
#include <optional>
#include <queue>
#include <span>
#include <vector>

#include "engine/backend/reader.h"
#include "engine/backend/stream_check.h"
#include "engine/base/status_macros.h"

namespace engine::inline libhalo {

inline constexpr int kWalkPageRows = 1000;

// With a digest, the walk fails unless the stream has that digest at the position.
struct WalkBound {
  Position position = Position::kBeforeFirst;
  std::optional<Digest> digest = {};
};

inline bool AnyGap(const Floor& /*floor*/) {
  return true;
}

struct WalkOptions {
  StreamId stream = StreamId::kInvalid;
  WalkBound after = {};
  WalkBound last = {};
  // Says whether to pass the gaps that compaction has made below this floor, as AnyGap does.
  // Without it, the first one ends the walk with kOutOfRange.
  std::function<bool(const Floor& floor)> passes_gap = {};
  // Supplies unchecked rows of one history from a position on, which must stay valid until its next
  // call. They may go beyond `last`. If it returns none, the walk reads that page from the journal.
  std::function<absl::StatusOr<std::span<const Record>>(Position from, Deadline)> pages = {};
  int page_rows = kWalkPageRows;
  // Pages double from this size on, which suits a caller that mostly stops early.
  int first_page_rows = page_rows;
};

// One thread. `journal` must outlive it.
class StreamWalk {
 public:
  StreamWalk(Journal& journal, WalkOptions options);
  StreamWalk(StreamWalk&&) = default;
  StreamWalk& operator=(StreamWalk&&) = default;

  // Returns the next row, or null after the last one. It blocks if it needs a new page. The row is
  // valid until the first Peek after its Take. A call after a failure tries the same row again.
  absl::StatusOr<const Record*> Peek(Deadline deadline);
  // Returns that row, and moves past it. REQUIRES: Peek has returned it.
  const Record& Take();
  // Does both.
  absl::StatusOr<const Record*> Next(Deadline deadline);
  // Hands over the remaining rows, for as long as `take` wants more.
  absl::Status ForEach(Deadline deadline, RowTaker take);

  // The row that was taken last, or else `after`.
  const StreamCursor& cursor() const { return check_.cursor(); }
  // Whether the next row has yet to be fetched.
  bool needs_page() const { return rest_.empty(); }

 private:
  absl::Status TurnPage(Deadline deadline);
  absl::Status CheckPageHasLast(Deadline deadline);
  absl::Status CheckNext(Deadline deadline);
  absl::Status PassGap(Deadline deadline);

  Journal* journal_;
  WalkOptions options_;
  StreamCheck check_;
  std::optional<StreamCheck> peeked_;  // It is `check_` after the first row of `rest_`.
  bool knows_digest_;
  std::vector<Record> page_;  // It holds the rows of `rest_`, unless `options_.pages` does.
  std::span<const Record> rest_;
  bool is_page_new_ = false;                    // None of its rows has been taken.
  Position gaps_end_ = Position::kBeforeFirst;  // The page may have gaps before this position.
  bool is_past_last_ = false;                   // Compaction has removed the last row.
};

// Walks without digests at its bounds, and fails at any gap. It suits a caller that stops early.
absl::Status ReadRowsAfter(Journal& journal, StreamId stream, Position after, Position last,
                           Deadline deadline, RowTaker take);

// Hands over the rows of several walks in the order of their transactions, and within one in the
// order of `walks`. Their ends must be of one cut. A walk is anything with Peek and Take.
template <class Walks, class Taker>
absl::Status MergeWalks(Walks& walks, Deadline deadline, Taker take) {
  // It has the transaction of each walk's next row, and the walk's index.
  using Head = std::pair<Tx, std::size_t>;
  std::priority_queue<Head, std::vector<Head>, std::greater<>> heads;
  const auto enqueue = [&](std::size_t walk) -> absl::Status {
    ASSIGN_OR_RETURN(const Record* next, walks[walk].Peek(deadline));
    if (next != nullptr) {
      heads.emplace(next->tx, walk);
    }
    return absl::OkStatus();
  };
  for (std::size_t walk = 0; walk < walks.size(); ++walk) {
    RETURN_IF_ERROR(enqueue(walk));
  }
  while (!heads.empty()) {
    const std::size_t walk = heads.top().second;
    heads.pop();
    if (const absl::StatusOr<bool> goes_on = take(walks[walk].Take()); !goes_on.value_or(false)) {
      return goes_on.status();
    }
    RETURN_IF_ERROR(enqueue(walk));
  }
  return absl::OkStatus();
}

}  // namespace engine::inline libhalo
