// LeaseTimes divides a runner's lease between waiting for the server and stopping the commands.
// Thread-compatible; never blocks.

#pragma once

#include <optional>

#include "engine/base/clock.h"

namespace api::cli::adapter {

// The server grants no longer lease.
inline constexpr engine::Duration kLongestLease = std::chrono::hours(1);

struct LeaseTimes {
  // Takes --lease-ttl and --grace-period, if they were given.
  static LeaseTimes Of(std::optional<engine::Duration> ttl, std::optional<engine::Duration> grace);

  // The server keeps the lease for this long after a renewal.
  engine::Duration ttl = {};
  // The elector gets this shorter time, so that it renews and campaigns every few seconds.
  engine::Duration elector_ttl = {};
  // For this long after a renewal, the next ones may fail without the elector being told.
  engine::Duration patience = {};
  // A command has this much time between SIGTERM and SIGKILL. The second applies once the lease
  // is no longer renewed, and is shorter only if the lease has no room for the first.
  engine::Duration grace = {};
  engine::Duration grace_without_lease = {};
};

}  // namespace api::cli::adapter
