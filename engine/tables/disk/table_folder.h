// TableFolder has the store of one stream on disk. It opens, empties and repairs that, and flushes
// layers into it on a thread of its own.

#pragma once

#include "engine/base/thread.h"
#include "engine/state/projection.h"
#include "engine/tables/disk/flush.h"
#include "engine/tables/disk/locked_folder.h"

namespace engine::inline libhalo {

// One thread at a time. Destruction waits for a flush, and empties a damaged folder.
class TableFolder {
 public:
  using BasePtr = std::shared_ptr<const TableBase>;

  // `build` is BuildId().
  TableFolder(TableSpecPtr table, std::uint64_t build, LockedFolder folder);
  TableFolder(const TableFolder&) = delete;
  TableFolder& operator=(const TableFolder&) = delete;
  ~TableFolder();

  // Returns the place of the rows in the folder. It empties the folder first if that is damaged, of
  // other functions, or refused by `is_usable`. Blocks. Fails as `is_usable` does, and with a
  // DiskFaultError.
  absl::StatusOr<SavedPlace> Open(Projection::IsUsable is_usable);

  // `stream` says which records `frozen` has. REQUIRES: its layer lies on base(), and the last
  // flush has ended. Unless `has_all_rows`, no Open uses the result.
  void StartFlush(std::shared_ptr<const TableImage> frozen, const SavedStream& stream,
                  bool has_all_rows);
  // Returns whether a flush has made a new base since the last call. It waits for one only with
  // `waits`. A flush that fails leaves a fault in the status.
  bool EndFlush(bool waits);

  const BasePtr& base() const { return base_; }
  const std::shared_ptr<FolderStatus>& status() const { return status_; }
  const std::string& path() const { return folder_.path(); }
  bool is_temporary() const { return folder_.is_temporary(); }
  std::vector<LockedFolder> LockOthers() const { return folder_.LockOthers(); }

 private:
  // Opens the store unless it is open, and reads its base.
  absl::StatusOr<SavedPlace> Read();
  absl::StatusOr<SavedPlace> OpenEmpty(std::string_view why);
  // Works as Open, for the rows at `place`.
  absl::StatusOr<SavedPlace> KeepIfUsable(SavedPlace place, Projection::IsUsable is_usable);
  void MakeRoomAfter(const absl::Status& fault) const;
  void Flush(const TableImage& frozen, const SavedPlace& place);

  const TableSpecPtr table_;
  const std::uint64_t build_;
  const std::uint64_t functions_;  // As in SavedPlace.
  const std::shared_ptr<FolderStatus> status_ = std::make_shared<FolderStatus>();
  LockedFolder folder_;
  std::unique_ptr<DiskStore> store_;
  BasePtr base_;
  BasePtr flushed_;  // The thread sets it.
  bool is_flushing_ = false;
  std::atomic<bool> has_flush_ended_ = false;
  Thread thread_;  // Last: it uses the rest.
};

}  // namespace engine::inline libhalo
