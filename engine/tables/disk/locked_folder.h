// The folders of the tables on disk. They lie in the directory of the snapshots, and only their
// owner may enter them.

#pragma once

#include <string>

#include "engine/base/disk.h"
#include "engine/record.h"

namespace engine::inline libhalo {

// One thread at a time. Its calls block, and fail with a DiskFaultError.
class LockedFolder {
 public:
  // This one stays, for the next start.
  static LockedFolder Of(const std::string& directory, StreamId stream);
  // Destruction removes this one.
  static LockedFolder Temporary(const std::string& directory);

  // Removes the folders in `directory` that nobody has locked. It logs its errors.
  static void RemoveUnlocked(const std::string& directory);

  LockedFolder(LockedFolder&&) = default;
  ~LockedFolder();

  // Makes the folder if it is missing, also if it has gone since the last call.
  absl::Status Lock();
  absl::Status RemoveFiles() const;

  const std::string& path() const { return path_; }
  bool is_temporary() const { return is_temporary_; }

 private:
  LockedFolder(std::string path, bool is_temporary)
      : path_(std::move(path)), is_temporary_(is_temporary) {}

  std::string path_;
  bool is_temporary_;
  Fd lock_;
};

}  // namespace engine::inline libhalo
