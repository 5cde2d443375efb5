#include "projections/point_in_time.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "engine/backend/stream_walk.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "schemas/codec.h"
#include "schemas/renewal.h"
#include "schemas/status_generated.h"
#include "schemas/streams.h"

namespace projections {
namespace {

std::optional<engine::Timestamp> ClockTimeOf(const engine::Record& row) {
  if (row.stream == schemas::kAuditStream) {
    const auto entry = engine::DecodeAuditEntry(row.payload.view());
    return entry.ok() ? std::optional(entry->time) : std::nullopt;
  }
  if (const auto renewal = schemas::DecodeRenewal(row.payload);
      GUARD_AGAINST("renewal.clock-time", renewal.ok() && renewal->renews_report)) {
    return engine::Timestamp{renewal->reports.front().last_report_time};
  }
  const auto report = schemas::DecodeAs<schemas::AdapterReport>(row.payload);
  return report.ok() ? std::optional(engine::Timestamp{(*report)->last_report_time()})
                     : std::nullopt;
}

class TimeSearch {
 public:
  TimeSearch(engine::Journal& journal, engine::Timestamp time, engine::Deadline deadline)
      : journal_(journal), time_(time), deadline_(deadline) {}

  absl::StatusOr<engine::Tx> Run(const AuditIndex* audit) {
    const std::uint64_t seq = audit == nullptr ? 0 : audit->SeqAt(time_);
    ASSIGN_OR_RETURN(const auto tails, journal_.Tails(deadline_));
    limit_ = std::ranges::max(tails, {}, &engine::StreamTail::tx).tx;
    const engine::Timestamp newest = std::ranges::max(tails, {}, &engine::StreamTail::at).at;
    if (time_ >= newest) {
      return limit_;
    }
    ReadClock(newest);
    if (seq > 0) {
      ASSIGN_OR_RETURN(
          const engine::Record row,
          engine::ReadRowAt(journal_, schemas::kAuditStream, engine::Position{seq}, deadline_));
      Include(row);
    }
    for (const engine::StreamTail& tail : tails) {
      ASSIGN_OR_RETURN(const engine::Position skipped, SkipEarlierRows(tail));
      if (tail.stream == schemas::kAuditStream || tail.stream == schemas::kStatusesStream) {
        RETURN_IF_ERROR(FollowClockTimes(tail, skipped));
      }
    }
    // Rows that have only times in the future exist now, so a question about now must see them.
    const bool is_present = now_.micros - time_.micros <= kPresentMicros;
    return newest > now_ && is_present && !has_later_row_ ? limit_ : found_;
  }

 private:
  static constexpr std::int64_t kPresentMicros = 60'000'000;
  static constexpr int kPageRows = 256;

  // The store tells its time only under the lock, so it is asked only if a row seems to be in the
  // future. A store that is open read-only refuses, and then this machine's clock has to do.
  void ReadClock(engine::Timestamp newest) {
    now_ = engine::SystemClock().Now();
    if (newest <= now_) {
      return;
    }
    if (const auto transaction = journal_.Begin(deadline_); transaction.ok()) {
      if (const auto state = (*transaction)->Read({}); state.ok()) {
        now_ = state->clock.value_or(state->now);
      }
    }
  }

  void Include(const engine::Record& row) {
    if (row.tx > found_) {
      found_ = row.tx;
      found_at_ = row.at;
    }
  }

  // Returns the last position that is known to be at or before the time, or lies below the floor.
  absl::StatusOr<engine::Position> SkipEarlierRows(const engine::StreamTail& tail) {
    const auto is_earlier = [this](const engine::Record& row) {
      return row.at <= time_ || row.tx <= found_;
    };
    ASSIGN_OR_RETURN(
        const std::optional<engine::Record> row,
        engine::FindLastRow(journal_, tail.stream, {tail.floor.position, tail.position}, deadline_,
                            is_earlier));
    if (!row) {
      return engine::Position{std::max<std::uint64_t>(engine::Raw(tail.floor.position), 1) - 1};
    }
    Include(*row);
    return row->position;
  }

  // Reads on until a row is known to be later. If the clock was never set back, the first one is.
  absl::Status FollowClockTimes(const engine::StreamTail& tail, engine::Position after) {
    engine::StreamWalk walk(journal_, {.stream = tail.stream,
                                       .after = {after},
                                       .last = {tail.position},
                                       .passes_gap = engine::AnyGap,
                                       .page_rows = kPageRows,
                                       .first_page_rows = 1});
    return walk.ForEach(deadline_, [this](const engine::Record& row) {
      if (row.tx > limit_) {
        return false;
      }
      const bool is_ahead = row.at > now_ || row.at == found_at_;
      const std::optional<engine::Timestamp> written = is_ahead ? ClockTimeOf(row) : row.at;
      if (written && *written <= time_) {
        Include(row);
      } else if (written && *written <= now_) {
        limit_ = engine::Tx{engine::Raw(row.tx) - 1};
        has_later_row_ = true;
        return false;
      }
      return true;
    });
  }

  engine::Journal& journal_;
  const engine::Timestamp time_;
  const engine::Deadline deadline_;
  engine::Timestamp now_;
  engine::Tx found_ = engine::Tx::kBeforeFirst;  // The answer is at least this,
  engine::Tx limit_ = engine::Tx::kBeforeFirst;  // and at most this.
  engine::Timestamp found_at_;                   // The order time of `found_`.
  bool has_later_row_ = false;
};

}  // namespace

absl::StatusOr<engine::Tx> LastTxAt(engine::Journal& journal, const AuditIndex* audit,
                                    engine::Timestamp time, engine::Deadline deadline) {
  return engine::UnavailableIfHistoryChanged(TimeSearch(journal, time, deadline).Run(audit));
}

}  // namespace projections
