// Keeps the rows of large event tables on the local disk, and only the newest in memory.
// docs/library/scaling.md is the manual. A program that includes this links halo-engine-disk.
//
//   Store::Open(url, {kAccounts, kTransfers, kByReference},
//               {.snapshot_dir = "cache", .on_disk = OnDisk({kTransfers})});

#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "engine/store.h"

namespace engine::inline libhalo {

struct OnDiskOptions {
  // The bytes that all these streams use together, at least 1 MiB. They hold a cache of the
  // files, and the rows that have changed.
  std::size_t memory = std::size_t{256} << 20;
};

// Returns a value for StoreOptions::on_disk. `streams` are event tables and event logs, and their
// indexes and derived tables go with them. Store::Open checks them. Never blocks.
//
// With `:memory:`, the tables lie in temporary folders of the `snapshot_dir`, which go when the
// store closes. If you fork while the store is open, the child should call `exec` or `_exit`. Its
// `exit` ends it too, but skips the handlers and static destructors from before the first Open.
std::shared_ptr<const DiskTables> OnDisk(std::vector<Stream> streams, OnDiskOptions options = {});

}  // namespace engine::inline libhalo
