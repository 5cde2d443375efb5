#include "projections/point_in_time.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/stream_rows.h"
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
      ASSIGN_OR_RETURN(const engine::Record row, ReadRow(schemas::kAuditStream, seq));
      Include(row);
    }
    for (const engine::StreamTail& tail : tails) {
      ASSIGN_OR_RETURN(const engine::Position next, SkipEarlierRows(tail));
      if (tail.stream == schemas::kAuditStream || tail.stream == schemas::kStatusesStream) {
        RETURN_IF_ERROR(FollowClockTimes(tail.stream, next));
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

  absl::StatusOr<engine::Record> ReadRow(engine::StreamId stream, std::uint64_t position) {
    return ReadRowAt(journal_, stream, engine::Position{position}, deadline_);
  }

  void Include(const engine::Record& row) {
    if (row.tx > found_) {
      found_ = row.tx;
      found_at_ = row.at;
    }
  }

  // Bisects a stream. Returns the first position that is not known to be at or before the time.
  absl::StatusOr<engine::Position> SkipEarlierRows(const engine::StreamTail& tail) {
    std::uint64_t first = std::max<std::uint64_t>(engine::Raw(tail.floor.position), 1);
    std::uint64_t end = engine::Raw(tail.position) + 1;
    while (first < end) {
      const std::uint64_t middle = first + (end - first) / 2;
      ASSIGN_OR_RETURN(const engine::Record row, ReadRow(tail.stream, middle));
      if (row.at <= time_ || row.tx <= found_) {
        Include(row);
        first = middle + 1;
      } else {
        end = middle;
      }
    }
    return engine::Position{first};
  }

  // Reads on until a row is known to be later. If the clock was never set back, the first one is.
  absl::Status FollowClockTimes(engine::StreamId stream, engine::Position next) {
    for (int count = 1;; count = kPageRows) {
      ASSIGN_OR_RETURN(const auto rows, journal_.ReadStream(stream, next, count, deadline_));
      for (const engine::Record& row : rows) {
        if (row.tx > limit_) {
          return absl::OkStatus();
        }
        const bool is_ahead = row.at > now_ || row.at == found_at_;
        const std::optional<engine::Timestamp> written = is_ahead ? ClockTimeOf(row) : row.at;
        if (written && *written <= time_) {
          Include(row);
        } else if (written && *written <= now_) {
          limit_ = engine::Tx{engine::Raw(row.tx) - 1};
          has_later_row_ = true;
          return absl::OkStatus();
        }
      }
      if (rows.empty()) {
        return absl::OkStatus();
      }
      next = engine::Next(rows.back().position);
    }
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
  return TimeSearch(journal, time, deadline).Run(audit);
}

}  // namespace projections
