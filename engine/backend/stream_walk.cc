#include "engine/backend/stream_walk.h"

#include <algorithm>
#include <utility>

#include "engine/backend/gaps.h"
#include "engine/backend/row_damage.h"
#include "engine/base/guard.h"

namespace engine::inline libhalo {
namespace {

constexpr int kFewRows = 16;

// A page is of one history, but the page or the cursor before it may be of another. So `damage` of
// a page's first row stands only if the store has both that row and the cursor.
absl::Status ExplainBreak(Journal& journal, const StreamCursor& before, const Record& row,
                          const absl::Status& damage, Deadline deadline) {
  for (const StreamCursor& cursor : {before, StreamCursor{row.stream, row.position, row.digest}}) {
    ASSIGN_OR_RETURN(const bool is_stored, HasCursor(journal, cursor, deadline));
    if (!GUARD("reader.other-history", is_stored)) {
      return OtherHistoryError(cursor.stream, cursor.position);
    }
  }
  return damage;
}

}  // namespace

StreamWalk::StreamWalk(Journal& journal, WalkOptions options)
    : journal_(&journal),
      options_(std::move(options)),
      check_(StreamCursor{options_.stream, options_.after.position,
                          options_.after.digest.value_or(Digest::kEmpty)}),
      knows_digest_(options_.after.digest || options_.after.position == Position::kBeforeFirst) {}

absl::StatusOr<const Record*> StreamWalk::Peek(Deadline deadline) {
  const WalkBound& last = options_.last;
  if (cursor().position >= last.position) {
    const bool is_same =
        cursor().position == last.position && (!knows_digest_ || cursor().digest == last.digest);
    if (last.digest && !GUARD("library.checkpoint-at-end", is_same)) {
      return OtherHistoryError(options_.stream, last.position);
    }
    return nullptr;
  }
  if (!peeked_ && !is_past_last_) {
    absl::Status status = rest_.empty() ? TurnPage(deadline) : absl::OkStatus();
    if (status.ok()) {
      status = CheckNext(deadline);
    }
    if (!status.ok()) {
      rest_ = {};
      return status;
    }
  }
  return is_past_last_ ? nullptr : &rest_.front();
}

const Record& StreamWalk::Take() {
  const Record& row = rest_.front();
  rest_ = rest_.subspan(1);
  check_ = *peeked_;
  peeked_.reset();
  knows_digest_ = true;
  is_page_new_ = false;
  return row;
}

absl::StatusOr<const Record*> StreamWalk::Next(Deadline deadline) {
  ASSIGN_OR_RETURN(const Record* const row, Peek(deadline));
  return row == nullptr ? nullptr : &Take();
}

absl::Status StreamWalk::ForEach(Deadline deadline, RowTaker take) {
  while (true) {
    ASSIGN_OR_RETURN(const Record* const row, Next(deadline));
    if (row == nullptr) {
      return absl::OkStatus();
    }
    if (const absl::StatusOr<bool> goes_on = take(*row); !goes_on.value_or(false)) {
      return goes_on.status();
    }
  }
}

absl::Status StreamWalk::TurnPage(Deadline deadline) {
  const Position from = engine::Next(cursor().position);
  if (options_.pages) {
    ASSIGN_OR_RETURN(rest_, options_.pages(from, deadline));
  }
  if (rest_.empty()) {
    const auto limit = static_cast<int>(std::min<std::uint64_t>(
        Raw(options_.last.position) - Raw(cursor().position), options_.first_page_rows));
    options_.first_page_rows = std::min(2 * options_.first_page_rows, options_.page_rows);
    ASSIGN_OR_RETURN(page_, ReadUpToDamage(*journal_, options_.stream, from, limit, deadline));
    rest_ = page_;
  }
  is_page_new_ = true;
  gaps_end_ = Position::kBeforeFirst;
  return CheckPageHasLast(deadline);
}

// No row is handed out of a page that has another digest at `last`. Such a page is of another
// history, unless one of its rows is at fault.
absl::Status StreamWalk::CheckPageHasLast(Deadline deadline) {
  const WalkBound& last = options_.last;
  const auto end = std::ranges::lower_bound(rest_, last.position, {}, &Record::position);
  if (!last.digest || end == rest_.end() || end->position != last.position ||
      end->digest == last.digest) {
    return absl::OkStatus();
  }
  StreamWalk trial(
      *journal_,
      {.stream = options_.stream,
       .after = {cursor().position, knows_digest_ ? std::optional(cursor().digest) : std::nullopt},
       .last = {last.position},
       .passes_gap = options_.passes_gap});
  trial.rest_ = rest_;
  trial.is_page_new_ = true;
  RETURN_IF_ERROR(trial.ForEach(deadline, [](const Record& /*row*/) { return true; }));
  return OtherHistoryError(options_.stream, last.position);
}

absl::Status StreamWalk::CheckNext(Deadline deadline) {
  const bool follows = !rest_.empty() && rest_.front().position == engine::Next(cursor().position);
  if (!follows) {
    RETURN_IF_ERROR(PassGap(deadline));
  }
  const Record& row = rest_.front();
  if (row.position > options_.last.position) {
    is_past_last_ = true;
    return absl::OkStatus();
  }
  StreamCheck next = check_;
  absl::Status status = follows && knows_digest_ ? next.Take(row) : next.TakeAfterGap(row);
  if (status.ok()) {
    peeked_ = next;
  } else if (is_page_new_ && knows_digest_ && VerifyChecksum(row).ok()) {
    return ExplainBreak(*journal_, cursor(), row, status, deadline);
  }
  return status;
}

absl::Status StreamWalk::PassGap(Deadline deadline) {
  const Position missing = engine::Next(cursor().position);
  if (!rest_.empty() && rest_.front().position < missing) {
    return Damage(rest_.front(), "the rows are out of order");
  }
  if (!rest_.empty() && rest_.front().position <= gaps_end_) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const Floor floor,
                   ExplainGap(*journal_, options_.stream, missing, rest_, deadline));
  if (!GUARD("library.no-gap", options_.passes_gap && options_.passes_gap(floor))) {
    return CompactedRowError(options_.stream, missing);
  }
  gaps_end_ = floor.position;
  return absl::OkStatus();
}

absl::Status ReadRowsAfter(Journal& journal, StreamId stream, Position after, Position last,
                           Deadline deadline, RowTaker take) {
  return StreamWalk(
             journal,
             {.stream = stream, .after = {after}, .last = {last}, .first_page_rows = kFewRows})
      .ForEach(deadline, take);
}

}  // namespace engine::inline libhalo
