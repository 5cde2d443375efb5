// Shutdown lets a program end quickly while its database is away.
//
// After Begin, a database that answers is used as before, so that leases can still be released. But
// the first overdue answer or failed connect makes all calls fail, now and from then on.

#pragma once

#include <atomic>

#include <absl/status/status.h>

#include "engine/base/clock.h"

namespace engine::postgres::inline libhalo {

// Whoever waits for the database looks up after this long.
inline constexpr Duration kOverdue = std::chrono::milliseconds(500);

// Thread-safe; never blocks.
class Shutdown {
 public:
  void Begin() { has_begun_ = true; }

  absl::Status Check() const {
    return has_given_up_ ? absl::UnavailableError("the database did not answer during the shutdown")
                         : absl::OkStatus();
  }

  // Returns what Check then returns.
  absl::Status NoteNoAnswer() {
    if (has_begun_) {
      has_given_up_ = true;
    }
    return Check();
  }

 private:
  std::atomic<bool> has_begun_ = false;
  std::atomic<bool> has_given_up_ = false;
};

}  // namespace engine::postgres::inline libhalo
