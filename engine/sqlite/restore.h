// Puts a backup in the place of a data directory's store. Thread-safe. Blocks on the disk.

#pragma once

#include <functional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/backend/journal.h"
#include "engine/base/disk.h"

namespace engine::file::inline libhalo {

struct BackupRows {
  std::vector<StreamTail> tails;
  // Returns the stream's row at the position, or else its next one, or none.
  std::function<absl::StatusOr<std::vector<Record>>(const StreamTail&, Position)> read;
  Catalogue catalogue = {};
};

struct RestoreOptions {
  std::string backup;  // It is only read.
  std::string dir;     // It is made if it is missing.
  // This new directory gets the store that is replaced, also a damaged one.
  std::string keep;
  // These two run if there is a store to replace, under the directory's lock and once the backup is
  // verified. A failure ends the restore. The first runs before any file of the store changes.
  std::function<absl::Status(const BackupRows&)> check_backup = {};
  std::function<absl::Status()> before_replacing = {};
  Disk* disk = &SystemDisk();
};

struct Restored {
  std::vector<StreamTail> tails;
  bool has_replaced = false;  // Otherwise `keep` was not made.
};

// The restored store is marked as a backup, so it waits for a confirmation.
//
// One rename replaces the store, so after a crash the directory has the old one or the backup. If
// the old one could not be opened, the directory may be refused until the restore is repeated.
//
// Fails with
//   kDataLoss            the backup is damaged
//   kFailedPrecondition  a process uses the directory; the file is no backup; the directory is of
//                        format 1, or its store has moved
//   kAlreadyExists       `keep` exists
//   kUnavailable         the disk refused an operation
//   kInternal            a sync failed; only then may the store have been replaced
absl::StatusOr<Restored> RestoreBackup(const RestoreOptions& options);

}  // namespace engine::file::inline libhalo
