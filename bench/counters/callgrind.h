// Reads a profile that callgrind wrote with --compress-strings=no.

#pragma once

#include <cstdint>
#include <istream>

namespace bench {

struct ProfileCounts {
  std::uint64_t instructions = 0;
  std::uint64_t allocations = 0;  // The calls into mimalloc that ask for memory.
};

ProfileCounts ReadProfile(std::istream& profile);

}  // namespace bench
