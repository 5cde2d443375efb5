#include "engine/compaction/trusted_clock.h"

#include <algorithm>
#include <charconv>

#include <absl/strings/str_format.h>

#include "engine/base/cures.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"

namespace engine::inline libhalo {
namespace {

constexpr char kClockCheckpointKey[] = "clock/server";
constexpr std::chrono::seconds kClockTimeout(2);
constexpr std::chrono::seconds kClockCheckpointInterval(30);
constexpr std::chrono::hours kConfirmationWindow(1);
// Downtime looks like a jump, so a pause must end by itself. It lasts an hour for each day.
constexpr int kJumpToPauseRatio = 24;

std::chrono::microseconds TimeBetween(Timestamp a, Timestamp b) {
  return std::chrono::abs(std::chrono::microseconds(a.micros - b.micros));
}

bool ClocksAgree(Timestamp a, Timestamp b) {
  return TimeBetween(a, b) <= kClockTolerance;
}

// The checkpoint is the JSON object that SaveIfDue writes. Returns the text after `start`.
std::string_view CheckpointField(std::string_view text, std::string_view start) {
  const std::size_t at = text.find(start);
  text.remove_prefix(at == std::string_view::npos ? text.size() : at + start.size());
  return text.substr(0, text.find_first_of("\"}"));
}

}  // namespace

ClockStore ClockStore::Of(Engine& engine) {
  return {.now = [&engine](Deadline deadline) -> absl::StatusOr<Timestamp> {
            // Nobody holds this lease, so the call changes nothing. It needs no journal lock
            // either.
            ASSIGN_OR_RETURN(
                const LeaseAnswer answer,
                engine.leases().Renew({"clock", "nobody", 0}, kClockTimeout, deadline));
            return answer.now;
          },
          .load_checkpoint = [&engine](Deadline deadline) -> absl::StatusOr<std::string> {
            ASSIGN_OR_RETURN(const auto row, engine.key_value().Get(kClockCheckpointKey, deadline));
            return row.value_or(Entry()).value;
          },
          .save_checkpoint =
              [&engine](const std::string& text, Deadline deadline) {
                return engine.key_value().Put(kClockCheckpointKey, text, {}, deadline);
              }};
}

TrustedClock::TrustedClock(ClockStore store, std::optional<Timestamp> last_write,
                           const Clock& local)
    : store_(std::move(store)),
      last_write_(last_write),
      local_(local),
      trusted_at_(local.SinceBoot()) {}

void TrustedClock::Confirm(std::optional<Timestamp> time) {
  const MutexLock lock(mutex_);
  confirmed_ = time;
}

absl::StatusOr<Timestamp> TrustedClock::Now() {
  const auto deadline = Deadline::After(kClockTimeout);
  const MutexLock lock(mutex_);
  ASSIGN_OR_RETURN(const Timestamp store_time, store_.now(deadline));
  const Reading reading{store_time, local_.Now(), local_.SinceBoot()};
  if (!GUARD("clock.both-sides",
             reading.store <= reading.local || ClocksAgree(reading.store, reading.local))) {
    waited_until_.reset();
    return Pause("the store's clock is ahead of this machine's", reading.store, reading.local);
  }
  ASSIGN_OR_RETURN(const bool is_explained, IsExplained(reading, deadline));
  if (!GUARD("clock.jump", is_explained || HasWaitedEnough(reading))) {
    SaveIfDue(reading, deadline);
    const std::string setting(CuresOfProgram().confirm_time);
    return Pause(
        "the clock has jumped or Halo was off; " +
            (confirmed_ ? setting + " is ignored, because it is over an hour from the store's time"
                        : "if the clock is right, use " + setting),
        reading.store, Expected(reading));
  }
  trusted_ = reading.store;
  trusted_at_ = reading.boot;
  waited_ = {};
  waited_until_.reset();
  if (is_paused_.exchange(false)) {
    next_save_ = {};
    Log(Severity::kWarning, "removal by age has resumed");
  }
  SaveIfDue(reading, deadline);
  return GUARD("clock.earlier", reading.local <= reading.store) ? reading.local : reading.store;
}

Timestamp TrustedClock::Expected(const Reading& reading) const {
  return {trusted_.value_or(reading.store).micros +
          (reading.boot - trusted_at_) / std::chrono::microseconds(1)};
}

absl::StatusOr<bool> TrustedClock::IsExplained(const Reading& reading, Deadline deadline) {
  if ((trusted_ && ClocksAgree(reading.store, Expected(reading))) ||
      (confirmed_ &&
       GUARD("clock.confirmed", TimeBetween(reading.store, *confirmed_) <= kConfirmationWindow))) {
    return true;
  }
  ASSIGN_OR_RETURN(const std::string text, store_.load_checkpoint(deadline));
  std::optional<Timestamp> saved = ParseTimestamp(CheckpointField(text, R"("time":")"));
  if (!trusted_) {
    // The times of rows never fall, so an earlier jump may have left the last one in the future.
    if (!saved && GUARD_AGAINST("clock.last-write", last_write_.has_value())) {
      saved = std::min(last_write_.value_or(reading.store), reading.store);
    }
    if (GUARD("clock.checkpoint", !saved)) {
      return true;
    }
    trusted_ = saved;
    const std::string_view digits = CheckpointField(text, R"("waitedNanos":)");
    Duration::rep nanos = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), nanos);
    waited_ = Duration(nanos);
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
  // During a long gap between two readings, one jump may have ended and another begun.
  const Duration gap = reading.boot - waited_until_.value_or(reading.boot);
  waited_ += GUARD("clock.observed-pause", gap <= kClockTolerance) ? gap : Duration();
  waited_until_ = reading.boot;
  return std::chrono::floor<std::chrono::microseconds>(waited_) >=
         TimeBetween(reading.store, Expected(reading)) / kJumpToPauseRatio;
}

// A failure can only lengthen a later pause, and a full disk must not stop removal.
void TrustedClock::SaveIfDue(const Reading& reading, Deadline deadline) {
  if (reading.boot < next_save_) {
    return;
  }
  const std::string checkpoint = absl::StrFormat(
      R"({"time":"%s","waitedNanos":%d})", FormatTimestamp(Expected(reading)), waited_.count());
  if (store_.save_checkpoint(checkpoint, deadline).ok()) {
    next_save_ = reading.boot + kClockCheckpointInterval;
  }
}

absl::Status TrustedClock::Pause(const std::string& why, Timestamp store, Timestamp expected) {
  if (!is_paused_.exchange(true)) {
    Log(Severity::kWarning, "removal by age is paused",
        {{"why", why},
         {"store_time", FormatTimestamp(store)},
         {"expected_time", FormatTimestamp(expected)}});
  }
  return absl::OutOfRangeError(why);
}

}  // namespace engine::inline libhalo
