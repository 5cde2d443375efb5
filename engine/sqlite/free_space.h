// Overwrites the bytes of `halo.db` that belong to no row.
//
// `secure_delete` clears a row where it is deleted. It misses the copies that a row left behind
// when SQLite moved it to another page, and all that was deleted without the setting. Only `vacuum`
// removes those through SQL, and it stops all writes while it copies the whole file. So this writes
// zeros into the file itself (sqlite.org/fileformat.html). An interrupted write can leave any bytes
// in its range (sqlite.org/psow.html), so no write covers a byte that SQLite reads.

#pragma once

#include <cstdint>

#include "engine/sqlite/connection.h"

namespace engine::sqlite::inline libhalo {

// Clears up to 1,024 pages after the first `done`. Returns the next `done`, or 0 at the end of the
// file. Blocks on the disk, and fails as Connection does.
//
// REQUIRES: `writer` has the write lock and has changed nothing, and the log is empty.
absl::StatusOr<std::uint64_t> ClearFreeSpace(Connection& writer, std::uint64_t done);

}  // namespace engine::sqlite::inline libhalo
