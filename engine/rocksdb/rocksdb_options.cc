#include "engine/rocksdb/rocksdb_options.h"

#include <rocksdb/env.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
#include <rocksdb/slice_transform.h>
#include <rocksdb/table.h>

#include "engine/tables/disk/disk_keys.h"

namespace engine::inline libhalo {
namespace {

class FilterKeys final : public rocksdb::SliceTransform {
 public:
  const char* Name() const override { return "halo.filter-keys.1"; }
  bool InDomain(const rocksdb::Slice& key) const override { return !Transform(key).empty(); }
  rocksdb::Slice Transform(const rocksdb::Slice& key) const override {
    return FilterKeyOf(key.ToStringView());
  }
};

// With its own log file, Debian 12's RocksDB aborts the process when the disk is full.
class SilentLogger final : public rocksdb::Logger {
 public:
  using Logger::Logv;
  void Logv(const char* /*format*/, va_list /*arguments*/) override {}
};

// RocksDB's own recovery from a full disk can block a flush, or let it succeed without effect.
class WithoutRecovery final : public rocksdb::EventListener {
 public:
  void OnBackgroundError(rocksdb::BackgroundErrorReason /*reason*/,
                         rocksdb::Status* error) override {
    *error = rocksdb::Status(*error, rocksdb::Status::kFatalError);
  }
  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason /*reason*/, rocksdb::Status /*error*/,
                            bool* is_automatic) override {
    *is_automatic = false;
  }
};

}  // namespace

// Indexes and filters may take most of it, because every look-up needs them.
std::shared_ptr<rocksdb::Cache> NewRocksDbCache(std::size_t bytes) {
  return rocksdb::NewLRUCache(bytes, /*num_shard_bits=*/4, /*strict_capacity_limit=*/false,
                              /*high_pri_pool_ratio=*/0.8);
}

rocksdb::Options RocksDbOptions(std::shared_ptr<rocksdb::Cache> cache) {
  rocksdb::BlockBasedTableOptions files;
  files.block_cache = std::move(cache);
  files.checksum = rocksdb::kXXH3;
  files.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  files.whole_key_filtering = false;
  // Indexes and filters grow with the table, so they lie in the cache, in small pieces.
  files.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  files.partition_filters = true;
  files.cache_index_and_filter_blocks = true;

  rocksdb::Options options;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(files));
  options.prefix_extractor = std::make_shared<FilterKeys>();
  options.create_if_missing = true;
  options.info_log = std::make_shared<SilentLogger>();
  options.listeners.push_back(std::make_shared<WithoutRecovery>());
  options.compression = rocksdb::kNoCompression;
  options.max_open_files = 256;
  options.stats_dump_period_sec = options.stats_persist_period_sec = 0;
  // Merging runs of like sizes writes each row a few times, and keeps about ten runs.
  options.compaction_style = rocksdb::kCompactionStyleUniversal;
  options.compaction_options_universal.min_merge_width = 4;
  options.compaction_options_universal.size_ratio = 20;
  options.compaction_options_universal.max_size_amplification_percent = 400;
  options.compaction_readahead_size = std::size_t{256} << 10;
  options.level0_file_num_compaction_trigger = 8;
  options.level0_slowdown_writes_trigger = 16;
  return options;
}

}  // namespace engine::inline libhalo
