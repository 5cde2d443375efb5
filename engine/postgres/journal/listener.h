// Listener asks for a catch-up whenever another replica announces a commit. While it cannot receive
// notifications it polls instead, provided that a client watches. If its target wants wake-ups only
// now and then, it has no connection in between.

#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/backend/wake_up.h"
#include "engine/base/disk.h"
#include "engine/base/mutex.h"
#include "engine/base/thread.h"
#include "engine/postgres/client/connection.h"
#include "engine/postgres/journal/notifier.h"

namespace engine::postgres::inline libhalo {

// What a listener needs from its engine.
struct ListenerBackend {
  // Opens a direct connection. If this is empty, the listener only polls.
  std::function<absl::StatusOr<std::unique_ptr<Connection>>(Deadline)> connect;
  // Checks that the connection still leads to the current primary.
  std::function<absl::Status(Connection&, Deadline)> check;
};

// Listens on one thread and polls on another, so that a connect that hangs does not stop the
// polling. Only the destructor blocks.
class Listener final : public WakeUpSubscription {
 public:
  // `notifier` must outlive it.
  Listener(ListenerBackend backend, Notifier& notifier, WakeUpTarget target,
           std::shared_ptr<Stats> stats);
  ~Listener() override;
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  void Want() override;

 private:
  void ListenUntilStopped();
  absl::StatusOr<std::unique_ptr<Connection>> Subscribe();
  // Returns when the connection fails or is not wanted, or the listener stops.
  absl::Status Receive(Connection& connection);
  void HandOn(const std::vector<std::string>& payloads);
  // Returns false, and waits for the next Want, if nothing has needed wake-ups since the last call.
  bool IsStillWanted();
  void PollUntilStopped();
  void SetListening(bool is_listening);
  bool IsStopping();
  // All three return false when the listener stops.
  bool Sleep(Duration time);
  bool WaitUntilWanted();
  bool WaitForNextPoll();

  const ListenerBackend backend_;
  Notifier& notifier_;
  const WakeUpTarget target_;
  const std::shared_ptr<Stats> stats_;
  const Fd stop_event_;  // Interrupts a wait for notifications.
  Mutex mutex_;
  CondVar changed_;
  std::atomic<bool> is_asked_ = false;  // Want was called since the last IsStillWanted.
  bool is_wanted_ ABSL_GUARDED_BY(mutex_) = !target_.listens_on_demand;
  bool is_listening_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_stopping_ ABSL_GUARDED_BY(mutex_) = false;
  Thread listen_thread_;
  Thread poll_thread_;
};

}  // namespace engine::postgres::inline libhalo
