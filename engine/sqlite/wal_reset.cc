#include "engine/sqlite/wal_reset.h"

#include <absl/strings/str_format.h>

#include "engine/base/status_macros.h"
#include "engine/sqlite/open.h"

namespace engine::sqlite::inline libhalo {

bool HasWalResetBug(int version) {
  const bool has_backport = (version >= 3'044'006 && version < 3'045'000) ||
                            (version >= 3'050'007 && version < 3'051'000);
  return version < 3'051'003 && !has_backport;
}

absl::StatusOr<std::string> WalResetWarning(Connection& connection) {
  ASSIGN_OR_RETURN(
      const std::int64_t tables,
      connection.Number("select count(*) from sqlite_schema where name = '_litestream_seq'"));
  if (tables == 0 || !HasWalResetBug(sqlite3_libversion_number())) {
    return "";
  }
  return absl::StrFormat(
      "Litestream has written to this store, and the WAL-reset bug of SQLite %s can corrupt a "
      "store that two programs write",
      sqlite3_libversion());
}

absl::StatusOr<std::string> WalResetWarning(const std::string& dir) {
  ASSIGN_OR_RETURN(const auto directory, Directory::OpenForReading(dir));
  if (!directory.Has(kDatabaseName)) {
    return "";
  }
  ASSIGN_OR_RETURN(const auto snapshot, OpenSnapshot(directory));
  return WalResetWarning(*snapshot);
}

}  // namespace engine::sqlite::inline libhalo
