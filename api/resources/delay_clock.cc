#include "api/resources/delay_clock.h"

#include "engine/base/checksum.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

std::int64_t BootMicros() {
  return engine::SystemClock().SinceBoot() / std::chrono::microseconds(1);
}

// A data directory always has the epoch 1, and any start may be one from a backup.
std::uint64_t IncarnationOf(const engine::Life& life, const std::string& replica) {
  const bool is_own = GUARD_AGAINST("deletion.each-start", life.epoch == 1);
  return engine::Checksum64(life.origin.id + "/" + (is_own ? replica : std::to_string(life.epoch)));
}

}  // namespace

absl::StatusOr<projections::DelayStart> DelayClock::Read(Store& store) {
  const absl::StatusOr<engine::Timestamp> now = store.clock().Now();
  {
    const engine::MutexLock lock(mutex_);
    offset_micros_ = now.ok() ? std::optional(now->micros - BootMicros()) : std::nullopt;
  }
  RETURN_IF_ERROR(now.status());
  const auto heard = store.runtime().roster().heard();
  if (heard == nullptr) {
    return absl::UnavailableError("the store has acknowledged no heartbeat yet");
  }
  ASSIGN_OR_RETURN(const engine::Life life, store.engine().presence().NoteLife(
                                                engine::Deadline::After(std::chrono::seconds(2))));
  return projections::DelayStart{*now, IncarnationOf(life, heard->self)};
}

projections::DelayStart DelayClock::Estimate(Store& store) const {
  const auto heard = store.runtime().roster().heard();
  const engine::MutexLock lock(mutex_);
  if (!offset_micros_ || heard == nullptr) {
    return {};
  }
  return {{*offset_micros_ + BootMicros()}, IncarnationOf(heard->pulse.life, heard->self)};
}

}  // namespace api
