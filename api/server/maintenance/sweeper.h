// Sweeper removes expired key-value rows and stored responses, so that they take no room. Each
// replica does; they pass each other's rows by.

#pragma once

#include "api/dispatch/ticker.h"
#include "api/dispatch/trusted_clock.h"
#include "engine/journal.h"
#include "engine/key_value.h"

namespace api {

// Removes what has expired, batch after batch, unless removal is paused. Blocks; a failure is
// logged, and the next sweep tries again.
void SweepExpired(engine::KeyValue& key_value, engine::Journal& journal, TrustedClock& clock);

// Thread-safe. Destruction waits for a sweep under way.
class Sweeper {
 public:
  // The arguments must outlive the object.
  Sweeper(engine::KeyValue& key_value, engine::Journal& journal, TrustedClock& clock,
          engine::Duration interval = std::chrono::minutes(1))
      : ticker_("sweeper", interval, [&] { SweepExpired(key_value, journal, clock); }) {}

 private:
  Ticker ticker_;
};

}  // namespace api
