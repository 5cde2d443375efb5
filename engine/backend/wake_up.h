// Wake-ups tell a replica that another one may have committed. They are hints: one can be late,
// lost or needless, and only a catch-up shows what is in the journal.

#pragma once

#include <functional>

namespace engine::inline libhalo {

// The backend calls these functions on threads of its own, possibly at once. None may block.
struct WakeUpTarget {
  // Asks for a catch-up that is sent after this call.
  std::function<void()> catch_up;
  // Says whether a client waits for events. A backend polls only while one does.
  std::function<bool()> has_watchers;
  // Optional. Says whether the replies to this process's own commits bring the news at present.
  std::function<bool()> gets_news = {};
};

// Destroying a subscription ends the wake-ups. It waits for a call to the target or the store that
// is under way.
class WakeUpSubscription {
 public:
  virtual ~WakeUpSubscription() = default;
};

}  // namespace engine::inline libhalo
