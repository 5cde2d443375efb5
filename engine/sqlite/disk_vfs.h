// DiskVfs sends SQLite's writes, truncations and syncs through a Disk, which can make them fail.
// Only a store whose options name a Disk uses it.

#pragma once

#include <string>

#include <sqlite3.h>

#include "engine/base/disk.h"

namespace engine::sqlite::inline libhalo {

class DiskVfs : sqlite3_vfs {
 public:
  // The object must outlive its connections.
  explicit DiskVfs(Disk& disk);
  DiskVfs(const DiskVfs&) = delete;
  ~DiskVfs() { sqlite3_vfs_unregister(this); }

  const std::string& name() const { return name_; }

 private:
  static int OpenFile(sqlite3_vfs* vfs, const char* path, sqlite3_file* file, int flags, int* out);

  Disk& disk_;
  const std::string name_;
};

}  // namespace engine::sqlite::inline libhalo
