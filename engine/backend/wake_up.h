// Wake-ups tell a replica that another one may have committed. They are hints: one can be late,
// lost or needless, and only a catch-up shows what is in the journal.

#pragma once

#include <functional>

#include "engine/backend/journal.h"

namespace engine::inline libhalo {

// Says that `origin` has all transactions up to `tx`. Without an origin, it says only that
// something may have committed.
struct WakeUp {
  // Returns whether somebody who has the transactions of this one needs none for `other`.
  bool Covers(const WakeUp& other) const {
    return !origin.id.empty() && origin == other.origin && tx >= other.tx;
  }
  // Returns one wake-up that stands for both.
  WakeUp With(const WakeUp& other) const {
    if (Covers(other)) {
      return *this;
    }
    return other.Covers(*this) ? other : WakeUp();
  }

  Origin origin = {};
  Tx tx = Tx::kBeforeFirst;
};

// The backend calls these functions on threads of its own, possibly at once. None may block.
struct WakeUpTarget {
  // Asks for a catch-up that is sent after this call, unless the process has those transactions.
  std::function<void(const WakeUp&)> catch_up;
  // Says whether a client waits for events. A backend that cannot listen polls while one does.
  std::function<bool()> has_watchers;
  // Each listening process costs the database some work for each wake-up. With this option, the
  // backend listens only from a call of Want until a few seconds have passed without such a call
  // and without watchers.
  bool listens_on_demand = false;
  // Optional. It is asked about 20 times a second while the backend does not listen, and true makes
  // the backend poll.
  std::function<bool()> is_falling_behind = {};
};

// Destroying a subscription ends the wake-ups. It waits for a call to the target or the store that
// is under way.
class WakeUpSubscription {
 public:
  virtual ~WakeUpSubscription() = default;

  // Thread-safe; never blocks. It is cheap enough for every read.
  virtual void Want() {}
};

}  // namespace engine::inline libhalo
