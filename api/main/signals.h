// Signals: SIGTERM and SIGINT as something to wait for.

#pragma once

#include <atomic>
#include <functional>

#include "engine/base/mutex.h"
#include "engine/base/thread.h"

namespace api {

// Make it first, before any other thread, so that all of them leave the signals to this one.
//
// Until Arm is called a signal ends the process at once with exit code 128 + its number, for at
// start there is nothing to finish. So does the second signal: whoever repeats it means it.
// SIGHUP never ends the process.
class Signals {
 public:
  Signals();
  ~Signals();
  Signals(const Signals&) = delete;
  Signals& operator=(const Signals&) = delete;

  // From now on the first signal is for Wait.
  void Arm();
  // Blocks until the first signal and returns its number. REQUIRES: armed.
  // Meanwhile it calls `reload`, which must not block, for SIGHUP, even for one that came earlier.
  int Wait(const std::function<void()>& reload = [] {});

 private:
  void Listen();

  std::atomic<bool> ending_{false};
  engine::Mutex mutex_;
  engine::CondVar came_;
  bool armed_ ABSL_GUARDED_BY(mutex_) = false;
  bool wants_reload_ ABSL_GUARDED_BY(mutex_) = false;
  int signal_ ABSL_GUARDED_BY(mutex_) = 0;
  engine::Thread thread_;
};

}  // namespace api
