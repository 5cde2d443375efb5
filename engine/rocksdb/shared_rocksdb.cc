#include "engine/rocksdb/shared_rocksdb.h"

#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <vector>

#include <unistd.h>

#include "engine/base/status_macros.h"
#include "engine/rocksdb/rocksdb_env.h"
#include "engine/rocksdb/rocksdb_options.h"

namespace engine::inline libhalo {
namespace {

absl::Status FromRocksDb(const rocksdb::Status& status) {
  if (status.ok()) {
    return absl::OkStatus();
  }
  const bool is_outage = status.IsIOError() && !status.IsPathNotFound();
  return DiskFaultError(is_outage ? DiskFault::kOutage : DiskFault::kDamage, status.ToString());
}

struct OpenDatabases {
  static OpenDatabases& Get() {
    static auto* const all = new OpenDatabases();
    return *all;
  }

  // A forked child lacks the threads that closing would wait for, and the files are its parent's.
  static void CloseAtExit() {
    OpenDatabases& all = Get();
    if (all.process != getpid()) {
      return;
    }
    const MutexLock lock(all.mutex);
    all.is_exiting = true;
    for (const std::weak_ptr<SharedRocksDb>& database : all.databases) {
      if (const std::shared_ptr<SharedRocksDb> open = database.lock()) {
        open->Close();
      }
    }
  }

  // RocksDB's own static objects wait for such a thread too, so that child must not reach them.
  static void EndChildAtExit(int status, void* /*argument*/) {
    if (Get().process != getpid() && Get().still_open > 0) {
      static_cast<void>(std::fflush(nullptr));
      _exit(status);
    }
  }

  static int RegisterAtExit() {
#ifdef __GLIBC__
    on_exit(EndChildAtExit, nullptr);
#endif
    return std::atexit(CloseAtExit);
  }

  // A child reads these two without the mutex, which another thread may have held at the fork.
  std::atomic<pid_t> process = 0;  // It has opened the databases.
  std::atomic<int> still_open = 0;
  Mutex mutex;
  std::vector<std::weak_ptr<SharedRocksDb>> databases ABSL_GUARDED_BY(mutex);
  bool is_exiting ABSL_GUARDED_BY(mutex) = false;
};

}  // namespace

absl::StatusOr<std::shared_ptr<SharedRocksDb>> SharedRocksDb::Open(
    std::shared_ptr<rocksdb::Cache> cache, const std::string& folder) {
  OpenDatabases& all = OpenDatabases::Get();
  const MutexLock lock(all.mutex);
  if (all.is_exiting) {
    return DiskFaultError(DiskFault::kOutage, "the process is exiting");
  }
  if (all.process.exchange(getpid()) != getpid()) {
    all.databases.clear();
  }
  std::unique_ptr<rocksdb::Env> env = NewRocksDbEnv();
  rocksdb::Options options = RocksDbOptions(std::move(cache));
  options.env = env.get();
  rocksdb::DB* db = nullptr;
  RETURN_IF_ERROR(FromRocksDb(rocksdb::DB::Open(options, folder, &db)));
  // RocksDB has made its static objects by now, so this runs before they are destroyed.
  [[maybe_unused]] static const int registered = OpenDatabases::RegisterAtExit();
  ++all.still_open;
  auto shared = std::make_shared<SharedRocksDb>();
  const MutexLock own_lock(shared->mutex_);
  shared->env_ = std::move(env);
  shared->db_.reset(db);
  std::erase_if(all.databases, [](const auto& database) { return database.expired(); });
  all.databases.push_back(shared);
  return shared;
}

absl::Status SharedRocksDb::Use(absl::FunctionRef<rocksdb::Status(rocksdb::DB& db)> use) {
  rocksdb::DB* db = nullptr;
  {
    const MutexLock lock(mutex_);
    if (is_closed_) {
      return DiskFaultError(DiskFault::kClosed, "it has been closed");
    }
    ++users_;
    db = db_.get();
  }
  const std::unique_ptr<SharedRocksDb, Leave> leave(this);
  return FromRocksDb(use(*db));
}

void SharedRocksDb::Leave::operator()(SharedRocksDb* shared) const {
  const MutexLock lock(shared->mutex_);
  if (--shared->users_ == 0 && shared->is_closed_) {
    shared->unused_.SignalAll();
  }
}

const rocksdb::Snapshot* SharedRocksDb::TakeSnapshot() {
  const rocksdb::Snapshot* snapshot = nullptr;
  Use([&](rocksdb::DB& db) {
    snapshot = db.GetSnapshot();
    const MutexLock lock(mutex_);
    snapshots_.insert(snapshot);
    return rocksdb::Status::OK();
  }).IgnoreError();
  return snapshot;
}

void SharedRocksDb::Release(const rocksdb::Snapshot* snapshot) {
  Use([&](rocksdb::DB& db) {
    {
      const MutexLock lock(mutex_);
      snapshots_.erase(snapshot);
    }
    db.ReleaseSnapshot(snapshot);
    return rocksdb::Status::OK();
  }).IgnoreError();  // Close has released it.
}

void SharedRocksDb::Close() {
  std::unique_ptr<rocksdb::Env> env;
  std::unique_ptr<rocksdb::DB> db;
  std::set<const rocksdb::Snapshot*> left;
  {
    const MutexLock lock(mutex_);
    is_closed_ = true;
    while (users_ > 0) {
      unused_.Wait(mutex_);
    }
    env.swap(env_);
    db.swap(db_);
    left.swap(snapshots_);
  }
  for (const rocksdb::Snapshot* snapshot : left) {
    db->ReleaseSnapshot(snapshot);
  }
  if (db != nullptr) {
    db.reset();
    --OpenDatabases::Get().still_open;
  }
}

}  // namespace engine::inline libhalo
