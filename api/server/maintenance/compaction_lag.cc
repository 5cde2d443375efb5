#include "api/server/maintenance/compaction_lag.h"

#include "engine/backend/reader.h"
#include "engine/backend/stream_name.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

constexpr std::chrono::seconds kLagQueryTimeout(2);

}  // namespace

absl::StatusOr<double> MeasureCompactionLag(engine::Journal& journal,
                                            const engine::StreamTail& tail,
                                            engine::Duration retention, engine::Timestamp now) {
  const engine::Position oldest = Next(tail.floor.position);
  if (oldest >= tail.position) {
    return 0;
  }
  // These rows are unchecked, because the lag must keep growing while damage holds compaction up.
  ASSIGN_OR_RETURN(const auto rows,
                   engine::ReadUncheckedRows(journal, tail.stream, oldest, 2,
                                             engine::Deadline::After(kLagQueryTimeout)));
  if (rows.empty()) {
    return absl::AbortedError("the stream has changed");
  }
  std::int64_t due = rows.front().at.micros + retention / std::chrono::microseconds(1);
  // A stream's last record stays above the floor, so a record is not due before the next one.
  if (rows.back().at.micros > due) {
    due = rows.back().at.micros;
  }
  return std::max(0.0, static_cast<double>(now.micros - due) / 1e6);
}

CompactionLagMonitor::CompactionLagMonitor(engine::Journal& journal,
                                           const engine::RetentionRecord& retentions)
    : journal_(journal),
      retentions_(retentions),
      ticker_("compaction-lag", std::chrono::minutes(1), [this] { Measure().IgnoreError(); }) {}

absl::Status CompactionLagMonitor::Measure() {
  ASSIGN_OR_RETURN(const auto tails, journal_.Tails(engine::Deadline::After(kLagQueryTimeout)));
  ASSIGN_OR_RETURN(const engine::Retentions retentions, retentions_.InForce());
  std::map<engine::StreamId, double> seconds;
  for (const engine::StreamTail& tail : tails) {
    if (retentions.contains(tail.stream)) {
      const absl::StatusOr<double> lag = MeasureCompactionLag(
          journal_, tail, retentions.at(tail.stream), engine::SystemClock().Now());
      RETURN_IF_ERROR(absl::IsDataLoss(lag.status()) ? absl::OkStatus() : lag.status());
      seconds[tail.stream] = lag.value_or(0);
    }
  }
  const engine::MutexLock lock(mutex_);
  seconds_ = std::move(seconds);
  return absl::OkStatus();
}

void CompactionLagMonitor::AddSamples(Samples& samples) const {
  const engine::MutexLock lock(mutex_);
  for (const auto& [stream, seconds] : seconds_) {
    samples.Gauge("halo_compaction_lag_seconds", "How long a record has been due for compaction.",
                  seconds, {{"stream", engine::NameInCatalogue(journal_.catalogue(), stream)}});
  }
}

}  // namespace api
