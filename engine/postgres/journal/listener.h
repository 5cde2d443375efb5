// Listener asks for a catch-up whenever another replica announces a commit. While it cannot receive
// notifications it polls instead, provided that a client watches.

#pragma once

#include <functional>
#include <memory>

#include <absl/status/statusor.h>

#include "engine/backend/wake_up.h"
#include "engine/base/disk.h"
#include "engine/base/mutex.h"
#include "engine/base/thread.h"
#include "engine/postgres/client/connection.h"

namespace engine::postgres::inline libhalo {

// What a listener needs from its engine.
struct ListenerBackend {
  // Opens a direct connection. If this is empty, the listener only polls.
  std::function<absl::StatusOr<std::unique_ptr<Connection>>(Deadline)> connect;
  // Checks that the connection still leads to the current primary.
  std::function<absl::Status(Connection&, Deadline)> check;
  // Has a notification sent on another connection.
  std::function<void()> notify;
  // Says whether the server process with this id sends only this engine's notifications.
  std::function<bool(int pid)> is_own;
};

// Listens on one thread and polls on another, so that a connect that hangs does not stop the
// polling. Only the destructor blocks.
class Listener final : public WakeUpSubscription {
 public:
  Listener(ListenerBackend backend, WakeUpTarget target, std::shared_ptr<Stats> stats);
  ~Listener() override;
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

 private:
  void ListenUntilStopped();
  absl::StatusOr<std::unique_ptr<Connection>> Subscribe();
  // Returns when the connection fails or the listener stops.
  absl::Status Receive(Connection& connection);
  absl::Status PauseWhileNeedless(Connection& connection);
  void PollUntilStopped();
  void SetListening(bool is_listening);
  bool IsStopping();
  // Both return false when the listener stops.
  bool Sleep(Duration time);
  bool WaitWhileListening();

  const ListenerBackend backend_;
  const WakeUpTarget target_;
  const std::shared_ptr<Stats> stats_;
  const Fd stop_event_;  // Interrupts a wait for notifications.
  Mutex mutex_;
  CondVar changed_;
  bool is_listening_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_stopping_ ABSL_GUARDED_BY(mutex_) = false;
  Thread listen_thread_;
  Thread poll_thread_;
};

}  // namespace engine::postgres::inline libhalo
