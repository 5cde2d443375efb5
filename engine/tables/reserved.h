// The stream numbers, names and keys that a store keeps for itself.

#pragma once

#include <cstdint>
#include <string_view>

#include "engine/record.h"

namespace engine::inline libhalo {

// Numbers from this one on, and names with this prefix, are the store's.
inline constexpr std::uint32_t kFirstOwnStream = 1'000'000;
inline constexpr std::string_view kOwnStreamPrefix = "halo-";

// The keys of padding begin with one of these. The second tells all processes of a purge.
inline constexpr std::string_view kPaddingKey = "halo/padding";
inline constexpr std::string_view kPurgeKey = "halo/purge";

// The store writes no other tombstone for a key that is missing.
inline bool IsPadding(const Record& row) {
  return (row.flags & kTombstone) != 0 && row.previous == Position::kBeforeFirst;
}

}  // namespace engine::inline libhalo
