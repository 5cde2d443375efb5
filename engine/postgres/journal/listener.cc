#include "engine/postgres/journal/listener.h"

#include <optional>
#include <utility>
#include <vector>

#include <sys/eventfd.h>

#include "engine/base/backoff.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/postgres/sql/statements.h"

namespace engine::postgres::inline libhalo {
namespace {

constexpr Duration kWakePollInterval = std::chrono::milliseconds(20);
constexpr Duration kUnwantedPollInterval = std::chrono::milliseconds(50);
constexpr Duration kDemandInterval = std::chrono::seconds(3);
// A dead connection is as quiet as an idle one, so a quiet one is checked this often.
constexpr Duration kListenCheckInterval = std::chrono::seconds(1);
constexpr Duration kListenTimeout = std::chrono::seconds(2);
constexpr Duration kFirstListenPause = std::chrono::milliseconds(50);
constexpr Duration kLongestListenPause = std::chrono::seconds(5);

}  // namespace

Listener::Listener(ListenerBackend backend, Notifier& notifier, WakeUpTarget target,
                   std::shared_ptr<Stats> stats)
    : backend_(std::move(backend)),
      notifier_(notifier),
      target_(std::move(target)),
      stats_(std::move(stats)),
      stop_event_(eventfd(0, EFD_CLOEXEC)) {
  if (backend_.connect) {
    listen_thread_ = Thread("wake-listen", [this] { ListenUntilStopped(); });
  }
  poll_thread_ = Thread("wake-poll", [this] { PollUntilStopped(); });
}

Listener::~Listener() {
  {
    MutexLock lock(mutex_);
    is_stopping_ = true;
  }
  changed_.SignalAll();
  eventfd_write(stop_event_.get(), 1);  // If this fails, the wait ends with its deadline.
  listen_thread_.Join();
  poll_thread_.Join();
}

void Listener::Want() {
  if (!is_asked_.load()) {
    MutexLock lock(mutex_);
    is_asked_ = is_wanted_ = true;
    changed_.SignalAll();
  }
}

bool Listener::IsStillWanted() {
  if (!target_.listens_on_demand || is_asked_.exchange(false) || target_.has_watchers()) {
    return true;
  }
  MutexLock lock(mutex_);
  is_wanted_ = is_asked_;
  return is_wanted_;
}

void Listener::ListenUntilStopped() {
  Duration pause = Duration::zero();
  bool is_expected = false;  // The last connection ended without a fault.
  while (Sleep(pause) && WaitUntilWanted()) {
    const absl::StatusOr<std::unique_ptr<Connection>> connection = Subscribe();
    absl::Status failure = connection.status();
    if (connection.ok()) {
      pause = Duration::zero();
      if (!is_expected) {
        Log(Severity::kInfo, "wake-ups arrive by notification");
      }
      target_.catch_up({});  // Notifications from before the LISTEN are lost.
      SetListening(true);
      failure = Receive(**connection);
      SetListening(false);
    }
    is_expected = failure.ok();
    if (is_expected) {
      continue;
    }
    if (pause == Duration::zero() && !IsStopping()) {
      Log(Severity::kWarning, "wake-ups fall back to polling", {{"error", MessageOf(failure)}});
    }
    pause = NextPause(pause, kFirstListenPause, kLongestListenPause);
  }
}

// A transaction pooler accepts LISTEN and delivers nothing, so a connection counts only after a
// notification has arrived on it.
absl::StatusOr<std::unique_ptr<Connection>> Listener::Subscribe() {
  const Deadline deadline = Deadline::After(kListenTimeout);
  ASSIGN_OR_RETURN(std::unique_ptr<Connection> connection, backend_.connect(deadline));
  RETURN_IF_ERROR(connection->Run({{kListenSql, {}}}, deadline).status);
  notifier_.Request({});
  ASSIGN_OR_RETURN(
      const std::vector<std::string> payloads,
      connection->WaitForNotifications(Deadline::After(kListenTimeout), stop_event_.get()));
  if (GUARD_AGAINST("postgres.listen-delivers", payloads.empty())) {
    return absl::UnavailableError(
        "the connection accepts LISTEN but delivers no notifications, as a pooler in transaction "
        "mode does");
  }
  return connection;
}

// Returns no error if the listener is stopping, or if the connection is to be closed or replaced.
absl::Status Listener::Receive(Connection& connection) {
  for (Deadline next_demand = Deadline::After(kDemandInterval);;) {
    ASSIGN_OR_RETURN(
        const std::vector<std::string> payloads,
        connection.WaitForNotifications(Deadline::After(kListenCheckInterval), stop_event_.get()));
    if (IsStopping() || connection.HasOldLogin()) {
      return absl::OkStatus();
    }
    if (payloads.empty()) {
      RETURN_IF_ERROR(backend_.check(connection, Deadline::After(kListenTimeout)));
    }
    HandOn(payloads);
    if (next_demand.HasPassed()) {
      if (!IsStillWanted()) {
        return absl::OkStatus();
      }
      next_demand = Deadline::After(kDemandInterval);
    }
  }
}

void Listener::HandOn(const std::vector<std::string>& payloads) {
  std::optional<WakeUp> news;
  for (const std::string& payload : payloads) {
    if (const WakeUp heard = ParseWakeUp(payload); notifier_.Hear(heard)) {
      news = news.value_or(heard).With(heard);
    }
  }
  if (news) {
    target_.catch_up(*news);
  }
  stats_->wake_ups_received += payloads.size();
}

void Listener::PollUntilStopped() {
  while (WaitForNextPoll()) {
    const bool is_falling_behind = target_.is_falling_behind && target_.is_falling_behind();
    if (GUARD_AGAINST("postgres.wake-poll", target_.has_watchers()) || is_falling_behind) {
      ++stats_->wake_ups_polled;
      target_.catch_up({});
    }
  }
}

void Listener::SetListening(bool is_listening) {
  MutexLock lock(mutex_);
  is_listening_ = is_listening;
  stats_->is_listening = is_listening;
  changed_.SignalAll();
}

bool Listener::IsStopping() {
  MutexLock lock(mutex_);
  return is_stopping_;
}

bool Listener::Sleep(Duration time) {
  const Deadline deadline = Deadline::After(time);
  MutexLock lock(mutex_);
  while (!is_stopping_ && !deadline.HasPassed()) {
    changed_.WaitUntil(mutex_, deadline);
  }
  return !is_stopping_;
}

bool Listener::WaitUntilWanted() {
  MutexLock lock(mutex_);
  while (!is_stopping_ && !is_wanted_) {
    changed_.Wait(mutex_);
  }
  return !is_stopping_;
}

bool Listener::WaitForNextPoll() {
  const Deadline if_wanted = Deadline::After(kWakePollInterval);
  const Deadline if_unwanted = Deadline::After(kUnwantedPollInterval);
  MutexLock lock(mutex_);
  while (!is_stopping_) {
    const Deadline next = is_wanted_ ? if_wanted : if_unwanted;
    if (!is_listening_ && next.HasPassed()) {
      return true;
    }
    changed_.WaitUntil(mutex_, is_listening_ ? Deadline::Infinite() : next);
  }
  return false;
}

}  // namespace engine::postgres::inline libhalo
