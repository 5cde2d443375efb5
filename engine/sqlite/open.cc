#include "engine/sqlite/open.h"

#include <absl/strings/str_format.h>
#include <unistd.h>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/sqlite/create.h"
#include "engine/sqlite/head_mark.h"
#include "engine/sqlite/journal_tables.h"
#include "engine/sqlite/schema.h"
#include "engine/sqlite/stream_reader.h"

namespace engine::sqlite::inline libhalo {
namespace {

// SQLite would apply a write-ahead log to whatever file it finds, and discard it beside an empty
// one. So this reads the header before the first statement runs.
absl::Status CheckHeader(const Directory& directory, Connection& connection) {
  sqlite3_file* file = nullptr;
  sqlite3_file_control(connection.handle(), "main", SQLITE_FCNTL_FILE_POINTER,
                       static_cast<void*>(&file));
  std::string header(100, '\0');
  if (file->pMethods->xRead(file, header.data(), static_cast<int>(header.size()), 0) != SQLITE_OK ||
      !header.starts_with("SQLite format 3")) {
    return absl::DataLossError(connection.path() + " at byte 0: the SQLite header is missing");
  }
  const auto byte = [&header](int at) { return Signed(static_cast<unsigned char>(header[at])); };
  const bool has_log = directory.SizeOf(kLogName) > 0;
  const bool uses_log = byte(18) == 2;
  if (!GUARD("sqlite.foreign-log", uses_log || !has_log)) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "%s is a backup, and %s belongs to the file that it replaced: remove the log",
        connection.path(), kLogName));
  }
  const std::int64_t pages = byte(28) << 24 | byte(29) << 16 | byte(30) << 8 | byte(31);
  const std::int64_t expected = pages * (byte(16) << 8 | byte(17));
  if (const std::int64_t size = directory.SizeOf(kDatabaseName); size < expected) {
    if (has_log) {
      return CheckPages(connection);  // The log may hold the missing pages.
    }
    return absl::DataLossError(
        absl::StrFormat("%s at byte %d: the file is cut off; its header says %d bytes",
                        connection.path(), size, expected));
  }
  return absl::OkStatus();
}

// New rows of all streams take their time and transaction from the last rows. Where one of these is
// implausible, its row must be intact. Other damage stops only its own stream.
absl::Status CheckLastRows(Connection& connection, const Catalogue& catalogue) {
  ASSIGN_OR_RETURN(const std::vector<StreamTail> tails, ReadTails(connection, catalogue));
  std::uint64_t written = 0;
  for (const StreamTail& tail : tails) {
    written += Raw(tail.position);
  }
  for (const StreamTail& tail : tails) {
    if (!GUARD("sqlite.last-rows", tail.at <= SystemClock().Now() && Raw(tail.tx) <= written)) {
      std::vector<Record> rows;
      StreamReader last{connection, tail, Position{Raw(tail.position) - 1}};
      RETURN_IF_ERROR(last.Read(rows));
    }
  }
  return absl::OkStatus();
}

// Returns a connection with an open read transaction. The caller reads `mark` first, because a
// running server moves both forward.
absl::StatusOr<std::unique_ptr<Connection>> OpenChecked(const Directory& directory,
                                                        const Cursors& mark,
                                                        const std::string& parameters,
                                                        std::uint64_t* lost_streams = nullptr) {
  RETURN_IF_ERROR(directory.CheckRegular(kDatabaseName));
  ASSIGN_OR_RETURN(auto connection, Connection::Open(directory.PathOf(kDatabaseName), parameters));
  // A refused store keeps its log.
  sqlite3_db_config(connection->handle(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE,
                    directory.Has(kLogName) ? 1 : 0, nullptr);
  RETURN_IF_ERROR(CheckHeader(directory, *connection));
  RETURN_IF_ERROR(connection->Run("begin"));
  RETURN_IF_ERROR(CheckFormat(*connection));
  ASSIGN_OR_RETURN(const Catalogue catalogue, ReadCatalogue(*connection));
  RETURN_IF_ERROR(CheckLastRows(*connection, catalogue));
  ASSIGN_OR_RETURN(const std::uint64_t lost, CheckMark(directory, mark, *connection));
  if (lost_streams != nullptr) {
    *lost_streams = lost;
  }
  return connection;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Connection>> OpenWriter(const Directory& directory,
                                                       const std::string& parameters,
                                                       std::uint64_t* lost_streams) {
  ASSIGN_OR_RETURN(auto writer,
                   OpenChecked(directory, ReadMark(directory), parameters, lost_streams));
  sqlite3_db_config(writer->handle(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 0, nullptr);
  RETURN_IF_ERROR(
      writer->RunScript("rollback; pragma journal_mode = wal; pragma synchronous = full; "
                        "pragma journal_size_limit = 16777216; pragma secure_delete = on; "
                        "pragma busy_timeout = 100"));
  // After a failed sync the log can hold a commit that is only in the page cache. The checkpoint
  // writes it again. A full disk does not stop the start, so that reads are served.
  if (absl::Status status = writer->RunScript("pragma wal_checkpoint(truncate)");
      !status.ok() && !absl::IsUnavailable(status)) {
    return status;
  }
  sqlite3_busy_timeout(writer->handle(), kBusyMillis);
  return writer;
}

absl::StatusOr<std::unique_ptr<Connection>> OpenSnapshot(const Directory& directory) {
  return OpenSnapshot(directory, ReadMark(directory));
}

absl::StatusOr<std::unique_ptr<Connection>> OpenSnapshot(const Directory& directory,
                                                         const Cursors& mark) {
  if (!directory.Has(kDatabaseName)) {
    return CreateTemporaryCopy(directory);
  }
  if (directory.Has(kLogName)) {
    return OpenChecked(directory, mark, "mode=ro");
  }
  // A reader needs a log and its index. Only a writable connection removes them again.
  const bool is_writable = eaccess(directory.path().c_str(), W_OK) == 0 &&
                           eaccess(directory.PathOf(kDatabaseName).c_str(), W_OK) == 0;
  return OpenChecked(directory, mark, is_writable ? "mode=rw" : "mode=ro&immutable=1");
}

absl::StatusOr<std::unique_ptr<Connection>> OpenStopped(const Directory& directory) {
  if (!directory.Has(kDatabaseName)) {
    return CreateTemporaryCopy(directory);
  }
  return OpenChecked(directory, ReadMark(directory),
                     !directory.Has(kLogName)       ? "mode=ro&immutable=1"
                     : directory.Has("halo.db-shm") ? "mode=ro&readonly_shm=1"
                                                    : "mode=ro");
}

}  // namespace engine::sqlite::inline libhalo
