// Directory is the data directory: it checks the filesystem and the modes, and holds the lock.
// docs/reference/data-directory.md lists its files. Thread-safe. Calls block on the disk.

#pragma once

#include <cstdint>
#include <string>

#include "engine/base/disk.h"

namespace engine::sqlite::inline libhalo {

inline constexpr char kDatabaseName[] = "halo.db";
inline constexpr char kLogName[] = "halo.db-wal";
inline constexpr char kMarkName[] = "streams";
inline constexpr char kLockName[] = "lock";
// A store is built under this name. A server that finds only this file starts again.
inline constexpr char kNewName[] = "halo.db.new";

// Refuses a network filesystem. `type` is the f_type of statfs.
absl::Status CheckFileSystem(const std::string& path, std::uint64_t type);

class Directory {
 public:
  // Creates the directory if it is missing, and takes its lock. Refuses a store that has moved.
  // `disk` must outlive the object.
  static absl::StatusOr<Directory> OpenForWriting(const std::string& path, Disk& disk);
  // Changes nothing. Fails with kNotFound if there is no directory.
  static absl::StatusOr<Directory> OpenForReading(const std::string& path);
  // Works as OpenForReading, and keeps writers out. Fails with kFailedPrecondition if there is one.
  // A directory without a lock file, such as that of a backup, stays open to them.
  static absl::StatusOr<Directory> OpenStopped(const std::string& path);
  // Works as OpenStopped, but keeps everybody else out. It makes a missing lock file if it may.
  static absl::StatusOr<Directory> OpenForMoving(const std::string& path);

  // Refuses a symbolic link, pipe or device of this name.
  absl::Status CheckRegular(const std::string& name) const;
  // Returns -1 for a missing file.
  std::int64_t SizeOf(const std::string& name) const;
  bool IsWritable() const;
  bool Has(const std::string& name) const { return SizeOf(name) >= 0; }
  absl::StatusOr<std::string> ReadFile(const std::string& name) const;
  // Replaces any file of this name with an empty one.
  absl::StatusOr<Fd> Create(const std::string& name) const;
  // Renames a file and syncs the directory.
  absl::Status Rename(const std::string& from, const std::string& to) const;

  std::string PathOf(const std::string& name) const { return path_ + "/" + name; }
  Disk& disk() const { return *disk_; }
  const std::string& path() const { return path_; }
  int fd() const { return fd_.get(); }

 private:
  Directory(std::string path, Disk& disk, Fd fd)
      : path_(std::move(path)), disk_(&disk), fd_(std::move(fd)) {}
  absl::Status Lock();
  absl::Status LockStopped(int operation);

  std::string path_;
  Disk* disk_;
  Fd fd_;
  Fd lock_;
};

}  // namespace engine::sqlite::inline libhalo
