// DiskTables is what engine::OnDisk makes of its arguments.

#pragma once

#include <functional>
#include <string>
#include <vector>

#include "engine/store.h"
#include "engine/tables/disk/disk_store.h"
#include "engine/tables/disk/locked_folder.h"

namespace engine::inline libhalo {

struct DiskTables {
  std::vector<Stream> streams;
  // A part of it is for the cache, which the stores that `open` returns share.
  std::size_t memory = 0;
  // It makes a store in an empty folder.
  std::function<absl::StatusOr<std::unique_ptr<DiskStore>>(const std::string& folder)> open;
  std::function<std::size_t()> cached_bytes;
  std::string directory = {};  // It replaces StoreOptions::snapshot_dir.
  bool has_temporary_folders = false;

  // Only tests change the rest.
  std::uint64_t layer_records = 50'000;  // This bounds what a start after a crash replays.
  std::size_t fence_gap = 1024;
  Disk* spill_disk = &SystemDisk();
  std::function<std::uint64_t(const std::string& folder)> free_bytes = FreeBytesAt;
};

// Returns where the folders of the tables lie, or an empty text.
inline const std::string& DirectoryOfFolders(const StoreOptions& options) {
  const bool is_replaced = options.on_disk != nullptr && !options.on_disk->directory.empty();
  return is_replaced ? options.on_disk->directory : options.snapshot_dir;
}

}  // namespace engine::inline libhalo
