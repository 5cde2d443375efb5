// DigestTerm: what one key adds to the state digest of a projection whose state is its newest
// records.
//
//   XXH3(key length u32, key, payload length u64, XXH3(payload) u64), little-endian
//
// A state digest is the sum of its terms modulo 2^64. Pure; thread-safe, never blocks.

#pragma once

#include <cstdint>
#include <string_view>

#include "engine/base/checksum.h"
#include "projections/field_hash.h"

namespace projections {

inline std::uint64_t DigestTerm(std::string_view key, std::string_view payload) {
  return FieldHash()
      .Text(key)
      .Number(std::uint64_t{payload.size()})
      .Number(engine::Checksum64(payload))
      .Result();
}

}  // namespace projections
