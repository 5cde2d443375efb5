// Database shares `halo.db` among the seams: one connection writes, and readers get their own.
// Thread-safe. Calls block on the disk.

#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "engine/memory/turn.h"
#include "engine/sqlite/connection.h"

namespace engine::sqlite::inline libhalo {

class Database {
 public:
  using Work = std::function<absl::Status(Connection&)>;
  using OnFatal = std::function<void(const absl::Status&)>;

  // Without `on_fatal` the database is read-only, and all reads use the open transaction of
  // `connection`.
  Database(std::unique_ptr<Connection> connection, OnFatal on_fatal);

  // Runs `work` on one snapshot. It never waits for a writer.
  absl::Status Read(const Work& work);

  // Runs `work` in a transaction and makes it durable. `committed` runs before the next write.
  // kUnknown means that the transaction may be durable, and no write follows. After any other error
  // nothing was written.
  absl::Status Write(const Work& work, Deadline deadline,
                     const std::function<void()>& committed = {});
  // Writes with one statement, and returns how many rows it changed.
  absl::StatusOr<int> Change(const char* sql, Values values, Deadline deadline);

  // Runs `work` on a snapshot of the writing connection, between two writes.
  absl::Status BetweenWrites(const Work& work, Deadline deadline);

  // Empties the log, and then works as Engine::ClearFreeSpace.
  absl::StatusOr<std::uint64_t> ClearFreeSpace(std::uint64_t done, Deadline deadline);

  absl::Status CheckWritable() const;

 private:
  absl::Status Commit();
  void Checkpoint(int mode, int wait_millis = 0);
  void Stop(const absl::Status& why);

  const std::unique_ptr<Connection> connection_;
  const OnFatal on_fatal_;
  memory::Turn writing_;
  int log_pages_ = 0;  // `writing_` guards it.
  mutable Mutex mutex_;
  absl::Status refusal_ ABSL_GUARDED_BY(mutex_);
  std::vector<std::unique_ptr<Connection>> idle_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::sqlite::inline libhalo
