// Reads a data directory of format 1, which kept the journal in log files of its own.
//
// A log is a header and a chain of frames. Integers are little-endian, and checksums are XXH3.
// Only the last frame of the newest log may be torn, and only behind the position in `head`.

#pragma once

#include "engine/sqlite/connection.h"
#include "engine/sqlite/directory.h"

namespace engine::sqlite::inline libhalo {

bool IsFormat1File(const std::string& name);

// Copies everything into the empty tables of `target`, reads it back and compares. Changes nothing
// in the directory. Fails with kDataLoss, which names the file and the byte offset.
absl::Status CopyFormat1(const Directory& directory, Connection& target);

}  // namespace engine::sqlite::inline libhalo
