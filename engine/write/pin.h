// A write is pinned if this process numbers and dates its rows, under the journal's lock or on a
// guess of the journal's end. Otherwise it is placed (engine/backend/placement.h).

#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace engine::inline libhalo {

// Says why a write is pinned.
enum class Pin : std::uint8_t {
  kNone,      // It is placed.
  kAlone,     // No other process has written lately, so a guess is cheaper.
  kAudit,     // Its audit entry has a hash of its rows, with their places.
  kFence,     // The next holder of its lease must read it at once.
  kJob,       // It is not a call of Store::Write or Store::Execute.
  kTime,      // Its function has asked for the time.
  kTable,     // A table's function can see a record's position or time.
  kBranch,    // It is the first write of its process, or the first after a failover.
  kConflict,  // Writes have conflicted, so their processes take turns for a moment.
  kOther,     // It is very large, a stream is not healthy, or no connection is at hand.
};

// These are the values of a metric's label, in the same order.
inline constexpr auto kPinNames = std::to_array<std::string_view>(
    {"", "alone", "audit", "fence", "job", "time", "table", "branch", "conflict", "other"});

}  // namespace engine::inline libhalo
