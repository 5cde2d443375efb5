#include "api/replica/past.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include "api/replica/cursor.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/state/follower.h"
#include "projections/point_in_time.h"
#include "projections/rewind.h"

namespace api {
namespace {

constexpr std::size_t kKept = 2;

}  // namespace

std::optional<PastPoint> ParsePastPoint(std::string_view text) {
  std::uint64_t tx = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), tx);
  if (error == std::errc() && end == text.data() + text.size()) {
    return engine::Tx{tx};
  }
  if (const std::optional<engine::Timestamp> time = engine::ParseTimestamp(text)) {
    return *time;
  }
  return std::nullopt;
}

absl::StatusOr<engine::ViewPtr> Past::ViewAt(const PastPoint& point, engine::Deadline deadline,
                                             const projections::AuditIndex* audit,
                                             engine::ViewPtr present) {
  {
    engine::MutexLock lock(mutex_);
    if (!GUARD("past.one-at-a-time", !is_folding_)) {
      return absl::ResourceExhaustedError("another as_of read is replaying the journal");
    }
    is_folding_ = true;
  }
  absl::StatusOr<engine::ViewPtr> view = nullptr;
  if (const absl::StatusOr<engine::Tx> tx = Resolve(point, deadline, audit); tx.ok()) {
    view = Fold(*tx, std::move(present), deadline);
  } else {
    view = tx.status();
  }
  engine::MutexLock lock(mutex_);
  is_folding_ = false;
  return view;
}

absl::StatusOr<engine::Tx> Past::Resolve(const PastPoint& point, engine::Deadline deadline,
                                         const projections::AuditIndex* audit) {
  ASSIGN_OR_RETURN(const std::vector<engine::StreamTail> tails, journal_.Tails(deadline));
  engine::Tx last = engine::Tx::kBeforeFirst;
  engine::Timestamp newest;
  for (const engine::StreamTail& tail : tails) {
    last = std::max(last, tail.tx);
    newest = std::max(newest, tail.at);
  }
  if (const auto* tx = std::get_if<engine::Tx>(&point)) {
    if (*tx > last) {
      return absl::InvalidArgumentError("that transaction does not exist yet");
    }
    return *tx;
  }
  const auto time = std::get<engine::Timestamp>(point);
  if (time > std::max(newest, engine::SystemClock().Now())) {
    return absl::InvalidArgumentError("that time is in the future");
  }
  return projections::LastTxAt(journal_, audit, time, deadline);
}

std::optional<Past::Kept> Past::NearestKept(engine::Tx tx) const {
  engine::MutexLock lock(mutex_);
  std::optional<Kept> nearest;
  for (const Kept& kept : kept_) {
    if (kept.tx >= tx && (!nearest || kept.tx < nearest->tx)) {
      nearest = kept;
    }
  }
  return nearest;
}

absl::StatusOr<engine::ViewPtr> Past::Fold(engine::Tx tx, engine::ViewPtr later,
                                           engine::Deadline deadline) {
  if (const std::optional<Kept> kept = NearestKept(tx)) {
    // The store may have another history by now, or less of it.
    absl::Status checked = CheckHistory(journal_, kept->view->cursors(), deadline);
    if (GUARD("past.kept", checked.ok())) {
      if (kept->tx == tx) {
        return kept->view;
      }
      later = kept->view;
    } else if (!IsHistoryGone(checked)) {
      return checked;
    }
  }
  engine::ViewPtr view =
      later == nullptr ? nullptr
                       : projections::Rewind(journal_, *later, tx, deadline).value_or(nullptr);
  if (view == nullptr) {
    ASSIGN_OR_RETURN(view, Replay(tx, deadline));
  }
  engine::MutexLock lock(mutex_);
  std::erase_if(kept_, [tx](const Kept& kept) { return kept.tx == tx; });
  kept_.push_front({tx, view});
  kept_.resize(std::min(kept_.size(), kKept));
  return view;
}

absl::StatusOr<engine::ViewPtr> Past::Replay(engine::Tx tx, engine::Deadline deadline) {
  engine::Follower follower(projections_());
  RETURN_IF_ERROR(follower.Replay(journal_, tx, deadline));
  engine::ViewPtr view = follower.view();
  for (const engine::StreamView& stream : view->streams) {
    RETURN_IF_ERROR(stream.health);
  }
  return view;
}

}  // namespace api
