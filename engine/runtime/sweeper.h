// Sweeper removes expired key-value rows and stored responses, so that they take no room. Each
// replica does; they pass each other's rows by.

#pragma once

#include "engine/journal.h"
#include "engine/key_value.h"
#include "engine/runtime/ticker.h"
#include "engine/runtime/trusted_clock.h"

namespace engine {

// Removes what has expired, batch after batch, unless removal is paused. Blocks; a failure is
// logged, and the next sweep tries again.
void SweepExpired(KeyValue& key_value, Journal& journal, TrustedClock& clock);

// Thread-safe. Destruction waits for a sweep under way.
class Sweeper {
 public:
  // The arguments must outlive the object.
  Sweeper(KeyValue& key_value, Journal& journal, TrustedClock& clock,
          Duration interval = std::chrono::minutes(1))
      : ticker_("sweeper", interval, [&] { SweepExpired(key_value, journal, clock); }) {}

 private:
  Ticker ticker_;
};

}  // namespace engine
