#include "engine/sqlite/connection.h"

#include <cerrno>
#include <cstring>

#include <absl/strings/str_format.h>

#include "engine/base/disk.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"

namespace engine::sqlite::inline libhalo {

std::string_view ResultRow::Bytes(int column) const {
  sqlite3_value* const value = sqlite3_column_value(statement, column);
  const void* const bytes = sqlite3_value_blob(value);
  return {static_cast<const char*>(bytes), static_cast<std::size_t>(sqlite3_value_bytes(value))};
}

absl::StatusOr<std::unique_ptr<Connection>> Connection::Open(const std::string& path,
                                                             const std::string& parameters) {
  auto connection = std::make_unique<Connection>();
  connection->path_ = path.empty() ? "a temporary database" : path;
  std::string uri = "file:";
  for (const unsigned char byte : path) {
    absl::StrAppendFormat(&uri, "%%%02x", byte);
  }
  uri += "?" + parameters;
  constexpr int kFlags =
      SQLITE_OPEN_READWRITE | SQLITE_OPEN_URI | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE;
  RETURN_IF_ERROR(
      connection->StatusOf(sqlite3_open_v2(uri.c_str(), &connection->handle_, kFlags, nullptr)));
  sqlite3_busy_timeout(connection->handle_, kBusyMillis);
  return connection;
}

Connection::~Connection() {
  for (const auto& [sql, statement] : statements_) {
    sqlite3_finalize(statement);
  }
  sqlite3_close(handle_);
}

absl::Status Connection::Run(std::string_view sql, Values values,
                             const std::function<void(ResultRow&)>& read) {
  const MutexLock lock(mutex_);
  const auto known = statements_.find(sql);
  auto& [text, statement] =
      known != statements_.end() ? *known : *statements_.emplace(sql, nullptr).first;
  if (statement == nullptr) {
    RETURN_IF_ERROR(StatusOf(sqlite3_prepare_v2(handle_, text.c_str(), -1, &statement, nullptr)));
  }
  int index = 0;
  for (const Value& value : values) {
    if (const auto* number = std::get_if<std::int64_t>(&value)) {
      sqlite3_bind_int64(statement, ++index, *number);
    } else if (const auto* bytes = std::get_if<std::string_view>(&value)) {
      sqlite3_bind_blob64(statement, ++index, bytes->empty() ? "" : bytes->data(), bytes->size(),
                          nullptr);
    } else {
      sqlite3_bind_null(statement, ++index);
    }
  }
  for (ResultRow row{statement}; !row.stop && sqlite3_step(statement) == SQLITE_ROW;) {
    if (read) {
      read(row);
    }
  }
  // The reset returns the error of a failed step.
  return StatusOf(sqlite3_reset(statement));
}

absl::StatusOr<std::int64_t> Connection::Number(std::string_view sql) {
  std::int64_t number = 0;
  RETURN_IF_ERROR(Run(sql, {}, [&number](ResultRow& row) { number = row.Number(0); }));
  return number;
}

absl::Status Connection::RunScript(const std::string& sql) {
  const MutexLock lock(mutex_);
  return StatusOf(sqlite3_exec(handle_, sql.c_str(), nullptr, nullptr, nullptr));
}

absl::Status Connection::StatusOf(int code) const {
  if (code == SQLITE_OK) {
    return absl::OkStatus();
  }
  const int cause = errno;
  if (code == SQLITE_IOERR_FSYNC || code == SQLITE_IOERR_DIR_FSYNC) {
    return absl::InternalError(absl::StrFormat("syncing %s: %s", path_, std::strerror(cause)));
  }
  const std::string message = absl::StrFormat("%s: %s", path_, sqlite3_errmsg(handle_));
  switch (code & 0xff) {
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
      return absl::DataLossError(message);
    case SQLITE_FULL:
      return WithReason(Reason::kDiskFull, absl::UnavailableError(message));
    case SQLITE_BUSY:
      return WithReason(Reason::kLockBusy, absl::UnavailableError(message + " by another program"));
    case SQLITE_IOERR:
    case SQLITE_CANTOPEN:
      errno = cause;
      return DiskError(message);
    default:
      return absl::UnavailableError(message);
  }
}

}  // namespace engine::sqlite::inline libhalo
