#include "engine/startup/history_verifier.h"

#include <algorithm>
#include <utility>

#include "engine/backend/row_damage.h"
#include "engine/base/guard.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"

namespace engine::inline libhalo {
namespace {

constexpr char kOtherHistory[] = "the history before it is not the one that was known";

}  // namespace

HistoryVerifier::HistoryVerifier(Journal& journal, Cursors through,
                                 std::function<void(StreamId, const absl::Status&)> damaged,
                                 VerifiedCursors verified)
    : journal_(journal),
      through_(std::move(through)),
      damaged_(std::move(damaged)),
      verified_before_(std::move(verified)) {}

bool HistoryVerifier::Step(Deadline deadline) {
  if (stream_ == through_.size()) {
    return false;
  }
  const StreamCursor& through = through_[stream_];
  const absl::StatusOr<bool> has_more = CheckPage(through, deadline);
  absl::Status status = has_more.status();
  // The state that came from the snapshot does not fit another history either.
  if (IsHistoryChanged(status)) {
    status = DamageAt(through.stream, Next(walk_->cursor().position), kOtherHistory);
  }
  if (absl::IsDataLoss(status)) {
    const bool is_audit =
        std::ranges::find(journal_.catalogue(), through.stream, &StreamSpec::id)->chained;
    damaged_(through.stream, is_audit ? WithReason(Reason::kAuditUnavailable, status) : status);
  } else if (has_more.value_or(true)) {
    return true;
  }
  walk_.reset();
  return ++stream_ < through_.size();
}

absl::StatusOr<StreamCursor> HistoryVerifier::StartOf(StreamId stream, Deadline deadline) const {
  const auto known = verified_before_.find(stream);
  if (known == verified_before_.end()) {
    return StreamCursor{stream};
  }
  const absl::StatusOr<bool> has = HasCursor(journal_, known->second, deadline);
  if (!absl::IsOutOfRange(has.status()) && !absl::IsDataLoss(has.status())) {
    RETURN_IF_ERROR(has.status());
  }
  return has.value_or(false) ? known->second : StreamCursor{stream};
}

absl::StatusOr<bool> HistoryVerifier::CheckPage(const StreamCursor& through, Deadline deadline) {
  if (!walk_) {
    ASSIGN_OR_RETURN(const StreamCursor start, StartOf(through.stream, deadline));
    verified_[through.stream] = start;
    walk_.emplace(journal_, WalkOptions{.stream = through.stream,
                                        .after = {start.position, start.digest},
                                        .last = {through.position},
                                        .passes_gap = AnyGap});
  }
  do {
    ASSIGN_OR_RETURN(const Record* const row, walk_->Next(deadline));
    if (row == nullptr) {
      return false;
    }
    if (!GUARD("history.digest",
               row->position != through.position || row->digest == through.digest)) {
      return Damage(*row, kOtherHistory);
    }
    ++rows_;
    verified_[through.stream] = walk_->cursor();
  } while (!walk_->needs_page());
  return walk_->cursor().position < through.position;
}

}  // namespace engine::inline libhalo
