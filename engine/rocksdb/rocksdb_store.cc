#include "engine/rocksdb/rocksdb_store.h"

// RocksDB 7 defines its Cache in cache.h, and later versions in this header.
#if __has_include(<rocksdb/advanced_cache.h>)
#include <rocksdb/advanced_cache.h>
#endif
#include <rocksdb/perf_context.h>

#include "engine/rocksdb/rocksdb_options.h"
#include "engine/rocksdb/shared_rocksdb.h"

namespace engine::inline libhalo {
namespace {

class RocksDbSnapshot final : public DiskSnapshot {
 public:
  explicit RocksDbSnapshot(std::shared_ptr<SharedRocksDb> shared) : shared_(std::move(shared)) {
    options_.snapshot = shared_->TakeSnapshot();
  }
  RocksDbSnapshot(const RocksDbSnapshot&) = delete;
  RocksDbSnapshot& operator=(const RocksDbSnapshot&) = delete;
  ~RocksDbSnapshot() override { shared_->Release(options_.snapshot); }

  absl::StatusOr<std::optional<std::string>> Get(std::string_view key) const override {
    std::optional<std::string> value;
    RETURN_IF_ERROR(shared_->Use([&](rocksdb::DB& db) {
      rocksdb::Status status = db.Get(options_, key, &value.emplace());
      if (status.IsNotFound()) {
        value.reset();
        return rocksdb::Status::OK();
      }
      return status;
    }));
    return value;
  }

  absl::Status Scan(const KeyInterval& keys, DiskScan how, Visit visit) const override {
    const rocksdb::Slice begin = keys.begin;
    const rocksdb::Slice end = keys.end;
    rocksdb::ReadOptions options = options_;
    options.iterate_lower_bound = &begin;
    options.iterate_upper_bound = &end;
    options.fill_cache = how.fills_cache;
    options.prefix_same_as_start = how.has_one_filter_key && !how.descending;
    options.total_order_seek = !options.prefix_same_as_start;
    return shared_->Use([&](rocksdb::DB& db) {
      const std::unique_ptr<rocksdb::Iterator> at(db.NewIterator(options));
      const std::uint64_t& removed = rocksdb::get_perf_context()->internal_delete_skipped_count;
      std::uint64_t removed_before = removed;
      how.descending ? at->SeekToLast() : at->Seek(begin);
      for (std::size_t visited = 0;; ++visited) {
        if (removed - removed_before >= kLongGap && how.long_gaps != nullptr) {
          how.long_gaps->push_back(visited);
        }
        if (!at->Valid() || !visit(at->key().ToStringView(), at->value().ToStringView())) {
          break;
        }
        removed_before = removed;
        how.descending ? at->Prev() : at->Next();
      }
      return at->status();  // Without this, a damaged file would look like the end.
    });
  }

 private:
  const std::shared_ptr<SharedRocksDb> shared_;
  rocksdb::ReadOptions options_;
};

rocksdb::Status AddToWriteBatch(const DiskChange& change, rocksdb::WriteBatch& batch) {
  if (change.kind == DiskChange::Kind::kPut) {
    return batch.Put(change.key, change.value);
  }
  return change.kind == DiskChange::Kind::kRemove ? batch.Delete(change.key)
                                                  : batch.SingleDelete(change.key);
}

// glibc maps a block of over 32 MiB by itself, and only its used pages take memory. After freeing a
// smaller one, it would let each thread keep twice that size unused, which malloc_trim cannot help.
std::size_t CapacityFor(const DiskBatch& batch) {
  constexpr std::size_t kMostBytesOfHeader = 12;
  constexpr std::size_t kSmallBytes = std::size_t{1} << 20;
  constexpr std::size_t kMappedBytes = std::size_t{33} << 20;
  std::size_t bytes = kMostBytesOfHeader;
  for (const DiskChange& change : batch) {
    bytes += kMostBytesOfHeader + change.key.size() + change.value.size();
  }
  return bytes < kSmallBytes ? bytes : std::max(bytes, kMappedBytes);
}

// It frees each change once it has copied it.
rocksdb::Status WriteWithoutLog(DiskBatch batch, rocksdb::DB& db) {
  rocksdb::WriteBatch bytes(CapacityFor(batch));
  for (; !batch.empty(); batch.pop_front()) {
    if (rocksdb::Status added = AddToWriteBatch(batch.front(), bytes); !added.ok()) {
      return added;
    }
  }
  rocksdb::WriteOptions options;
  options.disableWAL = options.memtable_insert_hint_per_batch = true;
  return db.Write(options, &bytes);
}

class RocksDbStore final : public DiskStore {
 public:
  explicit RocksDbStore(std::shared_ptr<SharedRocksDb> shared) : shared_(std::move(shared)) {}
  RocksDbStore(const RocksDbStore&) = delete;
  RocksDbStore& operator=(const RocksDbStore&) = delete;
  ~RocksDbStore() override { shared_->Close(); }

  std::shared_ptr<const DiskSnapshot> Snapshot() override {
    return std::make_shared<RocksDbSnapshot>(shared_);
  }

  // The journal is the log. One batch becomes one file, so a crash keeps all of it or nothing.
  absl::Status Write(DiskBatch batch) override {
    return shared_->Use([&](rocksdb::DB& db) {
      const rocksdb::Status written = WriteWithoutLog(std::move(batch), db);
      return written.ok() ? db.Flush({}) : written;
    });
  }

  std::uint64_t file_bytes() const override {
    std::uint64_t bytes = 0;
    shared_
        ->Use([&bytes](rocksdb::DB& db) {
          db.GetIntProperty(rocksdb::DB::Properties::kTotalSstFilesSize, &bytes);
          return rocksdb::Status::OK();
        })
        .IgnoreError();
    return bytes;
  }

 private:
  const std::shared_ptr<SharedRocksDb> shared_;
};

}  // namespace

void UseRocksDb(DiskTables& tables) {
  const std::shared_ptr<rocksdb::Cache> cache = NewRocksDbCache(tables.memory / 8 * 3);
  tables.cached_bytes = [cache] { return cache->GetUsage(); };
  tables.open = [cache](const std::string& folder) -> absl::StatusOr<std::unique_ptr<DiskStore>> {
    ASSIGN_OR_RETURN(auto shared, SharedRocksDb::Open(cache, folder));
    return std::make_unique<RocksDbStore>(std::move(shared));
  };
}

}  // namespace engine::inline libhalo
