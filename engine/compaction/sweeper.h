// Sweeper removes expired key-value rows, stored responses and the marks of placed writes. Each
// replica does; they pass each other's rows by.

#pragma once

#include <atomic>

#include "engine/backend/journal.h"
#include "engine/backend/key_value.h"
#include "engine/base/ticker.h"
#include "engine/compaction/trusted_clock.h"

namespace engine::inline libhalo {

// Removes all that has expired, batch after batch, unless removal is paused or `is_stopping` is
// set. Blocks; a failure is logged, and the next sweep tries again.
void SweepExpired(KeyValue& key_value, Journal& journal, TrustedClock& clock,
                  const std::atomic<bool>* is_stopping = nullptr);

// Thread-safe. Destruction waits for a batch under way.
class Sweeper {
 public:
  // The arguments must outlive the object.
  Sweeper(KeyValue& key_value, Journal& journal, TrustedClock& clock,
          Duration interval = std::chrono::minutes(1))
      : ticker_("sweeper", interval,
                [&, this] { SweepExpired(key_value, journal, clock, &is_stopping_); }) {}
  ~Sweeper() { is_stopping_ = true; }
  Sweeper(const Sweeper&) = delete;
  Sweeper& operator=(const Sweeper&) = delete;

 private:
  std::atomic<bool> is_stopping_ = false;
  Ticker ticker_;
};

}  // namespace engine::inline libhalo
