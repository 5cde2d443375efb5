// Identifies the code that this process runs, so that a cache of its results is not taken for those
// of another build.

#pragma once

#include <cstdint>

namespace engine::inline libhalo {

// Returns a hash of the linker's build ids of the program and of the libraries that are loaded now.
// It leaves out those through which Halo reaches a database, such as libpq, and those that only
// they need. Whatever else the file with Halo's code links stays in, because the program may use it
// too.
//
// A file without a build id counts with all its bytes. If such a file cannot be read, the result is
// random, and so equals no other. Thread-safe; it may block on the disk.
std::uint64_t BuildId();

}  // namespace engine::inline libhalo
