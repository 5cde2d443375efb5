// Probes measure how long writes and proven reads are away, from construction to Stop.
//
// One thread. Stop blocks.

#pragma once

#include <atomic>

#include "engine/base/thread.h"
#include "tests/soak/site.h"

namespace soak {

// The longest time between two successes.
struct Outage {
  engine::Duration postgres = {};  // This counts commits on any server, without Halo.
  // Each of these two comes from the replica with the longest outage.
  engine::Duration writes = {};
  engine::Duration proven_reads = {};
};

class Probes {
 public:
  Probes(const Site& site, const Database& database);
  ~Probes() { stopping_ = true; }

  Outage Stop();

 private:
  struct Gap {
    engine::Duration last_success = engine::SystemClock().SinceBoot();
    engine::Duration longest = {};
  };

  void Start(Gap& gap, std::function<bool()> succeeds);

  std::atomic<bool> stopping_ = false;
  engine::Mutex mutex_;  // Guards the gaps while threads run.
  Gap postgres_;
  std::array<Gap, kReplicas> writes_;
  std::array<Gap, kReplicas> proven_reads_;
  std::vector<engine::Thread> threads_;
};

}  // namespace soak
