// OrderTimeMonitor warns while the newest row lies in the future, which means that the store's
// clock was set back.
//
// Thread-safe; never blocks. Checks once a second on a thread of its own and warns once a minute.

#pragma once

#include <optional>

#include "engine/base/deadline.h"
#include "engine/base/ticker.h"
#include "engine/leader/clock_skew.h"
#include "engine/state/follower.h"

namespace api {

class OrderTimeMonitor {
 public:
  // Both arguments must outlive the monitor.
  OrderTimeMonitor(const engine::Follower& follower, const engine::ClockSkew& skew);

  // Returns how far the newest row is ahead of the store's clock. Returns 0 for up to a second,
  // which is within the error of the measured skew.
  double SecondsAhead() const;

 private:
  void Check();

  const engine::Follower& follower_;
  const engine::ClockSkew& skew_;
  std::optional<engine::Deadline> quiet_until_;  // Only the ticker's thread uses it.
  Ticker ticker_;
};

}  // namespace api
