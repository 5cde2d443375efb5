// The file backend keeps every seam in one SQLite file, `halo.db`, which one process writes. It is
// the embedded default of `halo-server serve`.
// docs/reference/data-directory.md describes the files.

#pragma once

#include <functional>
#include <memory>
#include <string>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "engine/backend/engine.h"
#include "engine/base/clock.h"

namespace engine::inline libhalo {
class Disk;
}  // namespace engine::inline libhalo

namespace engine::file::inline libhalo {

struct Options {
  // The data directory. Made when missing, parents included; its mode is kept at 0700 and that of
  // its files at 0600. May itself be a symbolic link; nothing inside it may.
  // A directory of another owner, such as a mounted volume, keeps its mode, with a warning.
  std::string dir;

  // The store's clock. Must outlive the engine.
  const Clock* clock = &SystemClock();

  // Called once, from the thread that met it, when a sync failed: what is on disk is unknown
  // from now on, and only a restart (which writes the tail again and syncs it) can tell. The
  // default ends the process with exit code 1. If the function returns, the engine refuses every
  // later transaction with kUnavailable; reads go on.
  std::function<void(const absl::Status& why)> on_fatal = {};

  // The system calls that change files. Null: the real ones. Must outlive the engine.
  Disk* disk = nullptr;
};

// Opens the directory for reading and writing and holds its lock until the engine is destroyed.
// Converts a directory of an older format first. Reads only the ends of the streams: damage before
// them is found when those rows are read, which fails with kDataLoss.
//
// Fails with
//   kDataLoss            damage; the message names the file and the place; nothing was changed
//   kFailedPrecondition  another process holds the directory; its format is of another version;
//                        a stream has another name than in the catalogue; a network filesystem;
//                        it is a data directory of Halos' own server
//   kInvalidArgument     no directory is given
//   kUnavailable         the disk refused an operation
//   kInternal            a sync failed
absl::StatusOr<std::unique_ptr<Engine>> Open(const Catalogue& catalogue, Options options);

// Opens a directory for reading, whether or not a process is writing to it: takes no lock and
// changes nothing. The engine shows the transactions that were whole when it was opened, for ever,
// and the writer's log grows until it is destroyed. Begin and CheckReady fail with kUnavailable.
// The catalogue is the stored one.
//
// Fails as Open does, and with kNotFound when there is no journal.
absl::StatusOr<std::unique_ptr<Engine>> OpenReadOnly(const std::string& dir);

// Does the same, and shows those of `streams` that an older store lacks as empty.
absl::StatusOr<std::unique_ptr<Engine>> OpenReadOnlyWith(const Catalogue& streams,
                                                         const std::string& dir);

// Reads every page of the store, also those that hold no records. Fails as OpenReadOnly does.
absl::Status CheckPages(const std::string& dir);

}  // namespace engine::file::inline libhalo
