// Connection runs SQL on one SQLite connection and turns its errors into statuses.
// Thread-safe. Calls block on the disk.

#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <variant>

#include <absl/status/statusor.h>
#include <absl/types/span.h>
#include <sqlite3.h>

#include "engine/base/mutex.h"

namespace engine::sqlite::inline libhalo {

// A statement waits at most this long for a lock that another program holds.
inline constexpr int kBusyMillis = 5000;

// A parameter is null, an integer or a blob. SQL turns a blob into text with `cast`.
using Value = std::variant<std::monostate, std::int64_t, std::string_view>;
using Values = absl::Span<const Value>;

// Stores the 64 bits of a position, digest or other unsigned number as Postgres does.
constexpr std::int64_t Signed(auto number) {
  return static_cast<std::int64_t>(number);
}

struct ResultRow {
  template <class T = std::int64_t>
  T Number(int column) const {
    return static_cast<T>(sqlite3_column_int64(statement, column));
  }
  std::string_view Bytes(int column) const;
  bool IsNull(int column) const { return sqlite3_column_type(statement, column) == SQLITE_NULL; }

  sqlite3_stmt* statement;
  bool stop = false;  // The reader sets it to skip the remaining rows.
};

// Calls fail with kDataLoss if the file is damaged, with kInternal if a sync failed, and otherwise
// with kUnavailable.
class Connection {
 public:
  // `parameters` is the query of an SQLite URI, such as `mode=ro`. An empty path opens a temporary
  // database.
  static absl::StatusOr<std::unique_ptr<Connection>> Open(const std::string& path,
                                                          const std::string& parameters);
  ~Connection();

  // Runs one statement and keeps it prepared. `read` must not use the connection.
  absl::Status Run(std::string_view sql, Values values = {},
                   const std::function<void(ResultRow&)>& read = {});
  // Returns the first column of the last row, or 0 if there is no row.
  absl::StatusOr<std::int64_t> Number(std::string_view sql);
  absl::Status RunScript(const std::string& sql);

  // Converts a result code of a call on `handle()`.
  absl::Status StatusOf(int code) const;
  sqlite3* handle() const { return handle_; }
  const std::string& path() const { return path_; }

 private:
  std::string path_;
  sqlite3* handle_ = nullptr;
  Mutex mutex_;
  std::map<std::string, sqlite3_stmt*, std::less<>> statements_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::sqlite::inline libhalo
