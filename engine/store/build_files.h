// Each build of a program has files of its own in the snapshot_dir: a series of snapshots, and a
// folder for each table on disk. Those of the previous build stay for a rollback.

#pragma once

#include "engine/startup/notes.h"
#include "engine/startup/snapshots.h"
#include "engine/tables/declarations.h"

namespace engine::inline libhalo {

// Immutable. Its calls block on the disk.
class BuildFiles {
 public:
  // It only reads the directory, which is empty for a program without one.
  BuildFiles(const std::string& directory, const Declarations& declared);

  // It is BuildId(), or 0 without a directory.
  std::uint64_t build() const { return build_; }
  const SnapshotOptions& snapshot_options() const { return options_; }

  // Removes the files of the builds before the previous one, and whatever no purge or erasure would
  // reach in the rest. Call it once the store has been accepted. Fails with kUnavailable.
  absl::Status RemoveOlder(Snapshots& snapshots) const;

 private:
  const std::uint64_t build_;
  const std::vector<StreamId> person_keys_;
  SnapshotOptions options_;
  BuildNames own_;
  BuildNames previous_;
};

}  // namespace engine::inline libhalo
