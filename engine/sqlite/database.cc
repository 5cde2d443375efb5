#include "engine/sqlite/database.h"

#include <algorithm>
#include <cerrno>

#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/sqlite/free_space.h"

namespace engine::sqlite::inline libhalo {
namespace {

constexpr std::size_t kIdleReaders = 4;
constexpr int kCheckpointPages = 500;
// Writes wait this long at most for the readers that keep the log from being emptied.
constexpr int kReadersMillis = 100;

absl::Status InSnapshot(Connection& connection, const Database::Work& work) {
  RETURN_IF_ERROR(connection.Run("begin"));
  absl::Status status = work(connection);
  status.Update(connection.Run("rollback"));
  return status;
}

absl::Status WriterIsBusy() {
  return WithReason(Reason::kLockBusy, absl::DeadlineExceededError("waiting for another write"));
}

}  // namespace

Database::Database(std::unique_ptr<Connection> connection, OnFatal on_fatal)
    : connection_(std::move(connection)), on_fatal_(std::move(on_fatal)) {
  if (!on_fatal_) {
    refusal_ = absl::UnavailableError("the journal is open for reading only");
  }
  // This replaces SQLite's automatic checkpoints, which would hide a failed sync.
  const auto count_pages = [](void* count, sqlite3*, const char*, int pages) {
    *static_cast<int*>(count) = pages;
    return SQLITE_OK;
  };
  sqlite3_wal_hook(connection_->handle(), count_pages, &log_pages_);
}

absl::Status Database::Read(const Work& work) {
  if (!on_fatal_) {
    return work(*connection_);
  }
  std::unique_ptr<Connection> reader;
  if (const MutexLock lock(mutex_); !idle_.empty()) {
    reader = std::move(idle_.back());
    idle_.pop_back();
  }
  if (reader == nullptr) {
    ASSIGN_OR_RETURN(
        reader, Connection::Open(sqlite3_db_filename(connection_->handle(), "main"), "mode=ro"));
  }
  RETURN_IF_ERROR(InSnapshot(*reader, work));
  // Cached pages would hide damage to the file from the next read.
  sqlite3_db_release_memory(reader->handle());
  if (const MutexLock lock(mutex_); idle_.size() < kIdleReaders) {
    idle_.push_back(std::move(reader));
  }
  return absl::OkStatus();
}

absl::Status Database::BetweenWrites(const Work& work, Deadline deadline) {
  const memory::Turn::Held turn = writing_.Take(deadline);
  if (turn == nullptr) {
    return WriterIsBusy();
  }
  return on_fatal_ ? InSnapshot(*connection_, work) : work(*connection_);
}

absl::Status Database::Write(const Work& work, Deadline deadline,
                             const std::function<void()>& committed) {
  const memory::Turn::Held turn = writing_.Take(deadline);
  RETURN_IF_ERROR(turn == nullptr ? WriterIsBusy() : CheckWritable());
  sqlite3* const handle = connection_->handle();
  int has_moved = 0;
  sqlite3_file_control(handle, "main", SQLITE_FCNTL_HAS_MOVED, &has_moved);
  const char* const log = sqlite3_filename_wal(sqlite3_db_filename(handle, "main"));
  const bool lacks_log = access(log, F_OK) != 0 && errno == ENOENT;
  if (!GUARD("sqlite.same-file", has_moved == 0 && !lacks_log)) {
    Stop(absl::UnavailableError(connection_->path() + " or its log was removed or replaced"));
    return CheckWritable();
  }
  const std::int64_t millis = deadline.Remaining() / std::chrono::milliseconds(1);
  sqlite3_busy_timeout(handle, static_cast<int>(std::min<std::int64_t>(millis, kBusyMillis)));
  RETURN_IF_ERROR(connection_->Run("begin immediate"));
  absl::Status status = work(*connection_);
  if (status.ok()) {
    status = Commit();
  }
  if (sqlite3_get_autocommit(handle) == 0) {
    connection_->Run("rollback").IgnoreError();
  }
  if (status.ok() && committed) {
    committed();
  }
  if (absl::IsUnknown(status) || absl::IsInternal(status)) {
    Stop(status);
  } else if (absl::IsUnavailable(status)) {
    // Emptying the log removes what a failed write left, and frees space on a full disk.
    Checkpoint(SQLITE_CHECKPOINT_TRUNCATE);
  } else if (!GUARD("sqlite.checkpoint", log_pages_ < kCheckpointPages)) {
    Checkpoint(SQLITE_CHECKPOINT_PASSIVE);
  }
  return status;
}

absl::StatusOr<int> Database::Change(const char* sql, Values values, Deadline deadline) {
  int count = 0;
  RETURN_IF_ERROR(Write([&](Connection& writer) { return writer.Run(sql, values); }, deadline,
                        [&] { count = sqlite3_changes(connection_->handle()); }));
  return count;
}

absl::StatusOr<std::uint64_t> Database::ClearFreeSpace(std::uint64_t done, Deadline deadline) {
  const memory::Turn::Held turn = writing_.Take(deadline);
  RETURN_IF_ERROR(turn == nullptr ? WriterIsBusy() : CheckWritable());
  Checkpoint(SQLITE_CHECKPOINT_TRUNCATE, kReadersMillis);
  RETURN_IF_ERROR(CheckWritable());
  RETURN_IF_ERROR(connection_->Run("begin immediate"));
  sqlite3* const handle = connection_->handle();
  // Only without a log does the file show which of its bytes are in use.
  struct stat log = {};
  absl::StatusOr<std::uint64_t> next =
      absl::UnavailableError("a reader or another program keeps SQLite's log from being emptied");
  if (stat(sqlite3_filename_wal(sqlite3_db_filename(handle, "main")), &log) == 0 &&
      GUARD("sqlite.clear-without-log", log.st_size == 0)) {
    next = sqlite::ClearFreeSpace(*connection_, done);
  }
  connection_->Run("rollback").IgnoreError();
  // A cached page would bring its old bytes back with its next change.
  sqlite3_db_release_memory(handle);
  if (absl::IsInternal(next.status())) {
    Stop(next.status());
  }
  return next;
}

// The commit record is written last, so only a refused write proves that the log lacks it.
absl::Status Database::Commit() {
  const absl::Status status = connection_->Run("commit");
  const int code = sqlite3_extended_errcode(connection_->handle());
  const bool is_known = status.ok() || code == SQLITE_FULL || code == SQLITE_IOERR_WRITE;
  return GUARD("sqlite.unknown-commit", is_known) ? status : absl::UnknownError(MessageOf(status));
}

// A checkpoint that a reader or a full disk prevents is repeated after a later write.
void Database::Checkpoint(int mode, int wait_millis) {
  sqlite3_busy_timeout(connection_->handle(), wait_millis);
  const absl::Status status = connection_->StatusOf(
      sqlite3_wal_checkpoint_v2(connection_->handle(), "main", mode, nullptr, nullptr));
  if (absl::IsInternal(status)) {
    Stop(status);
  }
}

void Database::Stop(const absl::Status& why) {
  {
    const MutexLock lock(mutex_);
    refusal_ =
        absl::UnavailableError("the journal takes no writes until a restart: " + MessageOf(why));
  }
  sqlite3_db_config(connection_->handle(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
  Log(Severity::kError, "the journal cannot be written any more", {{"why", MessageOf(why)}});
  on_fatal_(why);
}

absl::Status Database::CheckWritable() const {
  const MutexLock lock(mutex_);
  return refusal_;
}

}  // namespace engine::sqlite::inline libhalo
