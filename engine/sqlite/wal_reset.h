// SQLite's WAL-reset bug can corrupt a database that one connection writes while another runs a
// checkpoint (sqlite.org/wal.html). Halo does both on one connection, so it takes a second program.

#pragma once

#include <string>

#include <absl/status/statusor.h>

namespace engine::sqlite::inline libhalo {

class Connection;

inline constexpr char kWalResetAdvice[] =
    "Install SQLite 3.51.3, 3.50.7, 3.44.6 or a later fix, or use `halo backup` instead "
    "(docs/reference/data-directory.md).";

// `version` has the form of SQLITE_VERSION_NUMBER.
bool HasWalResetBug(int version);

// Returns a warning if Litestream has written to the store and this process' SQLite has the bug,
// and else the empty text. Blocks.
absl::StatusOr<std::string> WalResetWarning(Connection& connection);
// Does the same for a data directory, which it only reads.
absl::StatusOr<std::string> WalResetWarning(const std::string& dir);

}  // namespace engine::sqlite::inline libhalo
