// The folders of the tables on disk. They lie in the directory of the snapshots, and only their
// owner may enter them.

#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "engine/base/disk.h"
#include "engine/record.h"

namespace engine::inline libhalo {

// Returns the room that is left on the disk of that path, or the largest number if it cannot tell.
std::uint64_t FreeBytesAt(const std::string& path);

// One thread at a time. Its calls block, and fail with a DiskFaultError.
class LockedFolder {
 public:
  // Returns the name of the stream's folder for that hash of its functions. The folders of 0.7.0
  // have no hash in their names.
  static std::string NameOf(StreamId stream, std::optional<std::uint64_t> functions);

  // This one stays, for the next start.
  static LockedFolder Of(const std::string& directory, StreamId stream, std::uint64_t functions);
  // Destruction removes this one.
  static LockedFolder Temporary(const std::string& directory);

  // Removes the folders in `directory` that nobody has locked, except those named in `kept`. It
  // logs its errors.
  static void RemoveUnlocked(const std::string& directory, const std::set<std::string>& kept);

  LockedFolder(LockedFolder&&) = default;
  ~LockedFolder();

  // Makes the folder if it is missing, also if it has gone since the last call.
  absl::Status Lock();
  absl::Status RemoveFiles() const;

  // Locks and returns the stream's folders for other functions, except those that are in use.
  std::vector<LockedFolder> LockOthers() const;
  // Removes those folders unless the disk has that many bytes free. It logs its errors.
  void MakeRoom(std::uint64_t bytes) const;

  const std::string& path() const { return path_; }
  bool is_temporary() const { return is_temporary_; }

 private:
  LockedFolder(std::string path, bool is_temporary)
      : path_(std::move(path)), is_temporary_(is_temporary) {}

  void RemoveAndLog(std::string_view why) const;

  std::string path_;
  bool is_temporary_;
  Fd lock_;
};

}  // namespace engine::inline libhalo
