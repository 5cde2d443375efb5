// EventIds seals the id of an event once for all watches that keep up. Sealing costs several times
// as much as the rest of sending an event.

#pragma once

#include <string>
#include <vector>

#include "api/replica/cursor.h"

namespace api {

// Thread-safe; never blocks.
class EventIds {
 public:
  explicit EventIds(const CursorSeal& seal) : seal_(seal) {}

  // Appends what CursorSeal::Show returns.
  void Append(const HistoryCursor& cursor, std::string& out);
  // Returns how many ids it has sealed.
  std::uint64_t sealed() const;

 private:
  struct Slot {
    HistoryCursor cursor;
    std::string id;
  };

  const CursorSeal& seal_;
  mutable engine::Mutex mutex_;
  std::vector<Slot> slots_ ABSL_GUARDED_BY(mutex_);  // The first watch allocates them.
  std::uint64_t sealed_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace api
