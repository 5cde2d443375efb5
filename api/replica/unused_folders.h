// UnusedFolders takes over the snapshots that other servers have left on this machine
// (api/replica/cache_folder.h), so that their denials count and an erasure reaches them.
//
// It touches only folders that it can lock. It leaves one that it cannot read, and that of another
// store, unless that store is an earlier clone which the own one has replaced in its database.

#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "api/replica/store.h"

namespace api {

// It works on a thread of its own.
class UnusedFolders {
 public:
  struct Options {
    std::string named_directory;  // If it is empty, the store's directory is below `home`.
    std::string home;
    std::string database;  // Says where the store is. It stays the same after a restore.
    // These make the projections of the two lanes.
    std::function<Projections()> main;
    std::function<Projections()> audit;
  };

  // Blocks until the store's kept states include those of the folders that are unused now.
  // REQUIRES: the store has snapshots.
  UnusedFolders(Store& store, Options options);

 private:
  // It gets a folder that is locked, and says whether the folder's snapshots may go.
  using Judge = absl::StatusOr<bool> (UnusedFolders::*)(const engine::SnapshotDirectory&);

  void Look();
  absl::Status Clear(const std::string& directory, Judge judge);
  absl::Status ClearEarlierClones();
  absl::StatusOr<bool> IsEarlierClone(const engine::SnapshotDirectory& folder);
  absl::StatusOr<bool> TakeOver(const engine::SnapshotDirectory& folder);
  absl::Status TakeOverLane(const engine::SnapshotDirectory& folder, bool is_main);
  absl::Status Recover(const engine::SnapshotDirectory& folder, const std::string& name,
                       bool is_main);

  Store& store_;
  const Options options_;
  const engine::SnapshotDirectory& own_;
  const std::string directory_;
  const std::string database_mark_;  // A default directory has an empty file of this name.
  // The folders that stay, each with the files for which that was decided.
  std::map<std::string, std::vector<std::string>> left_;
  // The own folder has taken over a snapshot, which may be from before an erasure.
  std::optional<engine::Tx> replaces_before_;
  engine::Deadline next_look_ = engine::Deadline::After({});
  std::optional<Ticker> ticker_;
};

}  // namespace api
