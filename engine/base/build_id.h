// Identifies the code that this process runs, so that a cache of its results is not taken for those
// of another build.

#pragma once

#include <cstdint>

namespace engine::inline libhalo {

// Returns a hash of the linker's build ids of the program and of the libraries that are loaded now.
// A file without a build id counts with all its bytes. If such a file cannot be read, the result is
// random, and so equals no other. Thread-safe; it may block on the disk.
std::uint64_t BuildId();

}  // namespace engine::inline libhalo
