#include "engine/sqlite/disk_vfs.h"

#include <memory>

#include <absl/strings/str_format.h>
#include <fcntl.h>

namespace engine::sqlite::inline libhalo {
namespace {

// The method table of one open file. Reads and locks stay SQLite's own.
struct DiskMethods : sqlite3_io_methods {
  const sqlite3_io_methods* original;
  Disk& disk;
  Fd fd;
};

const DiskMethods& MethodsOf(sqlite3_file* file) {
  return *static_cast<const DiskMethods*>(file->pMethods);
}

}  // namespace

DiskVfs::DiskVfs(Disk& disk)
    : sqlite3_vfs(*sqlite3_vfs_find("unix")), disk_(disk), name_(absl::StrFormat("halo-%p", this)) {
  zName = name_.c_str();
  xOpen = OpenFile;
  sqlite3_vfs_register(this, 0);
}

int DiskVfs::OpenFile(sqlite3_vfs* vfs, const char* path, sqlite3_file* file, int flags, int* out) {
  const int code = sqlite3_vfs_find("unix")->xOpen(vfs, path, file, flags, out);
  if (code != SQLITE_OK || (flags & (SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_WAL)) == 0) {
    return code;
  }
  auto methods = std::make_unique<DiskMethods>(DiskMethods{*file->pMethods, file->pMethods,
                                                           static_cast<DiskVfs*>(vfs)->disk_,
                                                           Fd(open(path, O_RDWR | O_CLOEXEC))});
  methods->xWrite = [](sqlite3_file* self, const void* data, int size, sqlite3_int64 offset) {
    const std::string_view bytes(static_cast<const char*>(data), size);
    return WriteAll(MethodsOf(self).disk, MethodsOf(self).fd.get(), bytes, offset).ok()
               ? SQLITE_OK
               : SQLITE_IOERR_WRITE;
  };
  methods->xTruncate = [](sqlite3_file* self, sqlite3_int64 size) {
    return MethodsOf(self).disk.Truncate(MethodsOf(self).fd.get(), size) == 0
               ? SQLITE_OK
               : SQLITE_IOERR_TRUNCATE;
  };
  methods->xSync = [](sqlite3_file* self, int /*flags*/) {
    return MethodsOf(self).disk.SyncData(MethodsOf(self).fd.get()) == 0 ? SQLITE_OK
                                                                        : SQLITE_IOERR_FSYNC;
  };
  methods->xClose = [](sqlite3_file* self) {
    const std::unique_ptr<const DiskMethods> ours(&MethodsOf(self));
    return ours->original->xClose(self);
  };
  file->pMethods = methods.release();
  return SQLITE_OK;
}

}  // namespace engine::sqlite::inline libhalo
