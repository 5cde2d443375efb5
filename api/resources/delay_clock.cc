#include "api/resources/delay_clock.h"

#include "engine/backend/verdict.h"
#include "engine/base/checksum.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

std::int64_t BootMicros() {
  return engine::SystemClock().SinceBoot() / std::chrono::microseconds(1);
}

}  // namespace

absl::StatusOr<DelayClock::Reading> DelayClock::Ask(Store& store) {
  ASSIGN_OR_RETURN(const engine::Timestamp now, store.clock().Now());
  const std::int64_t offset = now.micros - BootMicros();
  const auto deadline = engine::Deadline::After(std::chrono::seconds(4));
  ASSIGN_OR_RETURN(const engine::Life life, store.engine().presence().NoteLife(deadline));
  ASSIGN_OR_RETURN(const engine::Verdict verdict, engine::ReadVerdict(store.engine(), deadline));
  if (verdict.witness == engine::Witness::kNobody || verdict.has_new_timeline) {
    return absl::UnavailableError("nobody has vouched for the database yet");
  }
  const bool is_doubted = GUARD_AGAINST("deletion.after-doubt", verdict.doubted_at.micros != 0);
  return Reading{offset, life,
                 engine::Checksum64(is_doubted ? std::to_string(verdict.doubted_at.micros) : "")};
}

absl::StatusOr<projections::DelayStart> DelayClock::Read(Store& store) {
  const absl::StatusOr<Reading> reading = Ask(store);
  const engine::MutexLock lock(mutex_);
  last_ = reading.ok() ? std::optional(*reading) : std::nullopt;
  RETURN_IF_ERROR(reading.status());
  return projections::DelayStart{{reading->offset_micros + BootMicros()}, reading->period};
}

projections::DelayStart DelayClock::Estimate(Store& store) const {
  const auto heard = store.runtime().roster().heard();
  const engine::MutexLock lock(mutex_);
  if (!last_ || heard == nullptr || heard->pulse.life != last_->life) {
    return {};
  }
  return {{last_->offset_micros + BootMicros()}, last_->period};
}

}  // namespace api
