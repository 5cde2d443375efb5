#include "engine/on_disk.h"

#include "engine/rocksdb/rocksdb_store.h"

namespace engine::inline libhalo {

std::shared_ptr<const DiskTables> OnDisk(std::vector<Stream> streams, OnDiskOptions options) {
  const auto tables = std::make_shared<DiskTables>();
  tables->streams = std::move(streams);
  tables->memory = options.memory;
  UseRocksDb(*tables);
  return tables;
}

}  // namespace engine::inline libhalo
