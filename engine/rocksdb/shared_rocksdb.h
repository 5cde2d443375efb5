// SharedRocksDb is one open RocksDB, which can be closed while others still have it.

#pragma once

#include <memory>
#include <set>
#include <string>

#include <rocksdb/db.h>

#include "engine/base/mutex.h"
#include "engine/tables/disk/disk_store.h"

namespace engine::inline libhalo {

// Thread-safe. Its calls block, and fail with a DiskFaultError.
class SharedRocksDb {
 public:
  // RocksDB's static objects do not outlive those of the program. So it is closed when the process
  // begins to exit, and none can be opened from then on.
  static absl::StatusOr<std::shared_ptr<SharedRocksDb>> Open(std::shared_ptr<rocksdb::Cache> cache,
                                                             const std::string& folder);

  // Runs `use`, unless the database has been closed.
  absl::Status Use(absl::FunctionRef<rocksdb::Status(rocksdb::DB& db)> use);

  // Returns null if the database has been closed.
  const rocksdb::Snapshot* TakeSnapshot();
  void Release(const rocksdb::Snapshot* snapshot);

  // It waits for the calls of Use that are under way, and releases all snapshots.
  void Close();

 private:
  struct Leave {
    void operator()(SharedRocksDb* shared) const;
  };

  Mutex mutex_;
  CondVar unused_;
  std::unique_ptr<rocksdb::Env> env_ ABSL_GUARDED_BY(mutex_);  // It outlives the database.
  std::unique_ptr<rocksdb::DB> db_ ABSL_GUARDED_BY(mutex_);
  int users_ ABSL_GUARDED_BY(mutex_) = 0;
  bool is_closed_ ABSL_GUARDED_BY(mutex_) = false;
  std::set<const rocksdb::Snapshot*> snapshots_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::inline libhalo
