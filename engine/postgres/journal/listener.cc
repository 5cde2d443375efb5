#include "engine/postgres/journal/listener.h"

#include <algorithm>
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
// A dead connection is as quiet as an idle one, so a quiet one is checked this often.
constexpr Duration kListenCheckInterval = std::chrono::seconds(1);
constexpr Duration kListenTimeout = std::chrono::seconds(2);
constexpr Duration kFirstListenPause = std::chrono::milliseconds(50);
constexpr Duration kLongestListenPause = std::chrono::seconds(5);

}  // namespace

Listener::Listener(ListenerBackend backend, WakeUpTarget target, std::shared_ptr<Stats> stats)
    : backend_(std::move(backend)),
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

void Listener::ListenUntilStopped() {
  Duration pause = Duration::zero();
  while (Sleep(pause)) {
    const absl::StatusOr<std::unique_ptr<Connection>> connection = Subscribe();
    absl::Status failure = connection.status();
    if (connection.ok()) {
      pause = Duration::zero();
      Log(Severity::kInfo, "wake-ups arrive by notification");
      target_.catch_up();  // Notifications from before the LISTEN are lost.
      SetListening(true);
      failure = Receive(**connection);
      SetListening(false);
    }
    if (failure.ok()) {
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
  backend_.notify();
  ASSIGN_OR_RETURN(
      const std::vector<int> senders,
      connection->WaitForNotifications(Deadline::After(kListenTimeout), stop_event_.get()));
  if (GUARD_AGAINST("postgres.listen-delivers", senders.empty())) {
    return absl::UnavailableError(
        "the connection accepts LISTEN but delivers no notifications, as a pooler in transaction "
        "mode does");
  }
  return connection;
}

// Returns no error if the listener is stopping, or if the connection is to be replaced.
absl::Status Listener::Receive(Connection& connection) {
  for (;;) {
    ASSIGN_OR_RETURN(
        const std::vector<int> senders,
        connection.WaitForNotifications(Deadline::After(kListenCheckInterval), stop_event_.get()));
    if (IsStopping() || connection.HasOldLogin()) {
      return absl::OkStatus();
    }
    if (senders.empty()) {
      RETURN_IF_ERROR(backend_.check(connection, Deadline::After(kListenTimeout)));
    } else if (!std::ranges::all_of(senders, backend_.is_own)) {
      RETURN_IF_ERROR(PauseWhileNeedless(connection));
      target_.catch_up();
    }
    stats_->wake_ups_received += senders.size();
  }
}

// A notification wakes the server process of each listener, so a needless one does not even listen.
absl::Status Listener::PauseWhileNeedless(Connection& connection) {
  const auto is_needless = [this] {
    return target_.gets_news && target_.gets_news() && !target_.has_watchers();
  };
  if (!is_needless()) {
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(connection.Run({{kUnlistenSql, {}}}, Deadline::After(kListenTimeout)).status);
  while (Sleep(kWakePollInterval) && is_needless() && !connection.HasOldLogin()) {
  }
  return connection.Run({{kListenSql, {}}}, Deadline::After(kListenTimeout)).status;
}

void Listener::PollUntilStopped() {
  while (WaitWhileListening()) {
    if (GUARD_AGAINST("postgres.wake-poll", target_.has_watchers())) {
      ++stats_->wake_ups_polled;
      target_.catch_up();
    }
    Sleep(kWakePollInterval);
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

bool Listener::WaitWhileListening() {
  MutexLock lock(mutex_);
  while (!is_stopping_ && is_listening_) {
    changed_.Wait(mutex_);
  }
  return !is_stopping_;
}

}  // namespace engine::postgres::inline libhalo
