#include "api/dispatch/trusted_clock.h"

#include <algorithm>

#include "api/common/json_fields.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

constexpr char kClockCheckpointKey[] = "clock/server";
constexpr std::chrono::seconds kClockTimeout(2);
constexpr std::chrono::seconds kClockCheckpointInterval(30);
constexpr std::chrono::hours kConfirmationWindow(1);
// Downtime looks like a jump, so a pause must end by itself. It lasts an hour for each day.
constexpr int kJumpToPauseRatio = 24;

std::chrono::microseconds TimeBetween(engine::Timestamp a, engine::Timestamp b) {
  return std::chrono::abs(std::chrono::microseconds(a.micros - b.micros));
}

bool ClocksAgree(engine::Timestamp a, engine::Timestamp b) {
  return TimeBetween(a, b) <= kClockTolerance;
}

}  // namespace

ClockStore ClockStore::Of(engine::Engine& engine) {
  return {.now = [&engine](engine::Deadline deadline) -> absl::StatusOr<engine::Timestamp> {
            // Nobody holds this lease, so the call changes nothing. It needs no journal lock
            // either.
            ASSIGN_OR_RETURN(
                const engine::LeaseAnswer answer,
                engine.leases().Renew({"clock", "nobody", 0}, kClockTimeout, deadline));
            return answer.now;
          },
          .load_checkpoint = [&engine](engine::Deadline deadline) -> absl::StatusOr<std::string> {
            ASSIGN_OR_RETURN(const auto row, engine.key_value().Get(kClockCheckpointKey, deadline));
            return row.value_or(engine::Entry()).value;
          },
          .save_checkpoint =
              [&engine](const std::string& text, engine::Deadline deadline) {
                return engine.key_value().Put(kClockCheckpointKey, text, {}, deadline);
              }};
}

TrustedClock::TrustedClock(ClockStore store, std::optional<engine::Timestamp> last_write,
                           const engine::Clock& local)
    : store_(std::move(store)),
      last_write_(last_write),
      local_(local),
      trusted_at_(local.SinceBoot()) {}

void TrustedClock::Confirm(std::optional<engine::Timestamp> time) {
  const engine::MutexLock lock(mutex_);
  confirmed_ = time;
}

absl::StatusOr<engine::Timestamp> TrustedClock::Now() {
  const auto deadline = engine::Deadline::After(kClockTimeout);
  const engine::MutexLock lock(mutex_);
  ASSIGN_OR_RETURN(const engine::Timestamp store_time, store_.now(deadline));
  const Reading reading{store_time, local_.Now(), local_.SinceBoot()};
  if (!GUARD("clock.both-sides",
             reading.store <= reading.local || ClocksAgree(reading.store, reading.local))) {
    waited_until_.reset();
    return Pause("the store's clock is ahead of this machine's", reading.store, reading.local);
  }
  ASSIGN_OR_RETURN(const bool is_explained, IsExplained(reading, deadline));
  if (!GUARD("clock.jump", is_explained || HasWaitedEnough(reading))) {
    SaveIfDue(reading, deadline);
    return Pause(
        std::string("the clock has jumped or Halo was off; ") +
            (confirmed_
                 ? "--confirm-time is ignored, because it is over an hour from the store's time"
                 : "if the clock is right, use --confirm-time"),
        reading.store, Expected(reading));
  }
  trusted_ = reading.store;
  trusted_at_ = reading.boot;
  waited_ = {};
  waited_until_.reset();
  if (is_paused_.exchange(false)) {
    next_save_ = {};
    engine::Log(engine::Severity::kWarning, "removal by age has resumed");
  }
  SaveIfDue(reading, deadline);
  return GUARD("clock.earlier", reading.local <= reading.store) ? reading.local : reading.store;
}

engine::Timestamp TrustedClock::Expected(const Reading& reading) const {
  return {trusted_.value_or(reading.store).micros +
          (reading.boot - trusted_at_) / std::chrono::microseconds(1)};
}

absl::StatusOr<bool> TrustedClock::IsExplained(const Reading& reading, engine::Deadline deadline) {
  if ((trusted_ && ClocksAgree(reading.store, Expected(reading))) ||
      (confirmed_ &&
       GUARD("clock.confirmed", TimeBetween(reading.store, *confirmed_) <= kConfirmationWindow))) {
    return true;
  }
  ASSIGN_OR_RETURN(const std::string text, store_.load_checkpoint(deadline));
  const JsonFields checkpoint(text);
  std::optional<engine::Timestamp> saved = checkpoint.Time("time");
  if (!trusted_) {
    // The times of rows never fall, so an earlier jump may have left the last one in the future.
    if (!saved && GUARD_AGAINST("clock.last-write", last_write_.has_value())) {
      saved = std::min(last_write_.value_or(reading.store), reading.store);
    }
    if (GUARD("clock.checkpoint", !saved)) {
      return true;
    }
    trusted_ = saved;
    waited_ = engine::Duration(checkpoint.Integer("waitedNanos"));
  }
  // Another replica may have followed the clock, or may have got the operator's confirmation.
  return ClocksAgree(reading.store, Expected(reading)) ||
         (saved && ClocksAgree(reading.store, *saved));
}

bool TrustedClock::HasWaitedEnough(const Reading& reading) {
  if (!ClocksAgree(reading.store, reading.local)) {
    waited_until_.reset();
    return false;
  }
  waited_ += reading.boot - waited_until_.value_or(reading.boot);
  waited_until_ = reading.boot;
  return std::chrono::floor<std::chrono::microseconds>(waited_) >=
         TimeBetween(reading.store, Expected(reading)) / kJumpToPauseRatio;
}

// A failure can only lengthen a later pause, and a full disk must not stop removal.
void TrustedClock::SaveIfDue(const Reading& reading, engine::Deadline deadline) {
  if (reading.boot < next_save_) {
    return;
  }
  const JsonObject checkpoint{{"time", engine::FormatTimestamp(Expected(reading))},
                              {"waitedNanos", waited_.count()}};
  if (store_.save_checkpoint(CanonicalJson(checkpoint), deadline).ok()) {
    next_save_ = reading.boot + kClockCheckpointInterval;
  }
}

absl::Status TrustedClock::Pause(const std::string& why, engine::Timestamp store,
                                 engine::Timestamp expected) {
  if (!is_paused_.exchange(true)) {
    engine::Log(engine::Severity::kWarning, "removal by age is paused",
                {{"why", why},
                 {"store_time", engine::FormatTimestamp(store)},
                 {"expected_time", engine::FormatTimestamp(expected)}});
  }
  return absl::OutOfRangeError(why);
}

Flag::Setter ConfirmedTimeTo(std::optional<engine::Timestamp>& out) {
  return [&out](const std::string& text) {
    out = engine::ParseTimestamp(text);
    return out ? absl::OkStatus()
               : absl::InvalidArgumentError("must be a time such as 2026-10-22T09:00:00Z");
  };
}

}  // namespace api
