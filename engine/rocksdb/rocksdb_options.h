// How Halo sets RocksDB up. docs/internals/on-disk.md gives the reasons.

#pragma once

#include <memory>

#include <rocksdb/cache.h>
#include <rocksdb/options.h>

namespace engine::inline libhalo {

std::shared_ptr<rocksdb::Cache> NewRocksDbCache(std::size_t bytes);
rocksdb::Options RocksDbOptions(std::shared_ptr<rocksdb::Cache> cache);

}  // namespace engine::inline libhalo
