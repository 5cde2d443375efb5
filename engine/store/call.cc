#include "engine/store/call.h"

#include <new>

#include "engine/base/backoff.h"
#include "engine/base/guard.h"
#include "engine/base/status_message.h"
#include "engine/store.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

constexpr Duration kFirstRetryPause = std::chrono::milliseconds(10);
constexpr Duration kLongestRetryPause = std::chrono::milliseconds(250);
// Rows that were restored in place look damaged until the background check has compared them.
constexpr Duration kDamageTimeout = std::chrono::seconds(3);

bool IsFinal(const absl::Status& status) {
  return status.ok() || absl::IsInvalidArgument(status) || absl::IsResourceExhausted(status) ||
         absl::IsOutOfRange(status) || IsFenced(status) || IsHistoryChanged(status);
}

absl::Status TimeoutError(const absl::Status& last_error) {
  if (last_error.ok()) {
    return absl::DeadlineExceededError("the store did not answer in time");
  }
  return absl::IsDataLoss(last_error) || absl::IsDeadlineExceeded(last_error)
             ? last_error
             : absl::UnavailableError(MessageOf(last_error));
}

absl::Status OutOfMemoryError() {
  return absl::ResourceExhaustedError("the read ran out of memory");
}

}  // namespace

absl::Status StoppedError() {
  return absl::CancelledError("the store has been stopped");
}

absl::Status CancelledByCallerError() {
  return absl::CancelledError("the caller has cancelled the call");
}

absl::Status NoThreadError() {
  return absl::DeadlineExceededError("other calls have had all threads until the timeout");
}

absl::Status CatchOutOfMemory(absl::FunctionRef<absl::Status()> read) {
  try {
    const absl::Status status = read();
    return IsOutOfMemory(status) ? OutOfMemoryError() : status;
  } catch (const std::bad_alloc&) {
    return OutOfMemoryError();
  }
}

Call::Call(Timers& timers, Deadline deadline, Duration grace)
    : timers_(timers),
      deadline_(deadline),
      abandon_key_(timers.NewKey(Deadline::After(deadline.Remaining() + grace))) {}

void Call::Start(const std::stop_token& stop) {
  stop_ = stop;
  timers_.Add(abandon_key_, [self = shared_from_this()] { self->Abandon(); }, {}, stop);
  AttemptUnlessStopped();
}

void Call::AttemptUnlessStopped() {
  if (timers_.is_stopped()) {
    End(StoppedError());
  } else if (!has_ended_) {
    Attempt();
  }
}

void Call::EndAttempt(const absl::Status& status) {
  if (GUARD("library.retries", IsFinal(status))) {
    return End(status);
  }
  Duration pause;
  Duration left;
  {
    const MutexLock lock(mutex_);
    last_error_ = status;
    damage_deadline_ = absl::IsDataLoss(status)
                           ? damage_deadline_.EarlierOf(Deadline::After(kDamageTimeout))
                           : Deadline::Infinite();
    pause = pause_ = NextPause(pause_, kFirstRetryPause, kLongestRetryPause);
    left = deadline_.EarlierOf(damage_deadline_).Remaining();
  }
  // An attempt without time to finish would only hide the cause.
  if (left < 2 * pause) {
    return End(TimeoutError(status));
  }
  timers_.Add(timers_.NewKey(Deadline::After(pause)),
              [self = shared_from_this()] { self->AttemptUnlessStopped(); });
}

void Call::Abandon() {
  absl::Status why = StoppedError();
  if (stop_.stop_requested()) {
    why = CancelledByCallerError();
  } else if (!timers_.is_stopped()) {
    const MutexLock lock(mutex_);
    why = TimeoutError(last_error_);
  }
  End(why);
}

void Call::End(const absl::Status& status) {
  if (!has_ended_.exchange(true)) {
    Finish(status);
    timers_.Cancel(abandon_key_);
  }
}

}  // namespace engine::inline libhalo
