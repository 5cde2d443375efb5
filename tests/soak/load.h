// Load: three paced clients for each replica, from construction to destruction.
//
// One thread. Calls block, and throw the first Violation that any client found.

#pragma once

#include <exception>

#include "engine/base/thread.h"
#include "tests/soak/client.h"

namespace soak {

class Load {
 public:
  // The clients start paused. Together they begin `rate` turns a second, each of a few requests.
  Load(const Site& site, std::uint64_t seed, double rate);
  ~Load();

  // Lets the clients work for this long.
  void RunFor(engine::Duration duration);
  void Resume();
  // Returns when no request runs. REQUIRES: all replicas serve.
  void Pause();
  void ThrowIfViolated();
  // A further client for the caller's own thread, which talks only to this replica.
  Client ClientOf(int replica) { return {site_, shared_, random_.NextU64(), replica, false}; }
  double rate() const { return rate_; }

  // All below require a pause.
  // Reads every object on every replica.
  void ReadEverything();
  // Keeps a sample of the devices, so that memory and ReadEverything stay bounded.
  void ForgetDevices();
  Checker::Backup BackUp();
  // Takes the model back to the backup, but for the denials.
  void Restore(const Checker::Backup& backup, const Checker::LossRule& rule);

  Shared& shared() { return shared_; }

 private:
  void Work(Client client, std::uint64_t seed);
  bool IsStopping();

  const Site& site_;
  const double rate_;
  support::SeededRandom random_;
  Shared shared_;
  engine::Mutex mutex_;
  engine::CondVar changed_;
  bool paused_ ABSL_GUARDED_BY(mutex_) = true;
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  int working_ ABSL_GUARDED_BY(mutex_) = 0;
  std::exception_ptr failure_ ABSL_GUARDED_BY(mutex_);
  std::vector<engine::Thread> threads_;
};

}  // namespace soak
