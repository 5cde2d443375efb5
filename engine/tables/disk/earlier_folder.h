// An EarlierFolder is a stream's folder for other declarations that has the rows of all its present
// tables. Copying those into a new folder builds any indexes, and needs no event.

#pragma once

#include "engine/state/projection.h"
#include "engine/tables/disk/disk_values.h"
#include "engine/tables/disk/locked_folder.h"
#include "engine/tables/disk/table_base.h"
#include "engine/tables/table_image.h"

namespace engine::inline libhalo {

// Returns an image that is only good for looking at the rows of `base`.
TableImage ImageOfBase(std::shared_ptr<const TableBase> base, const SavedPlace& place);

// One thread. Its calls block, and change no row of the folder.
class EarlierFolder {
 public:
  // Returns the one of `folders` with the most records that `is_usable` accepts, or null. It passes
  // over those that it cannot read. Fails as `is_usable` does.
  static absl::StatusOr<std::unique_ptr<EarlierFolder>> Find(const TableSpec& table,
                                                             std::uint64_t build,
                                                             std::vector<LockedFolder> folders,
                                                             Projection::IsUsable is_usable);

  explicit EarlierFolder(LockedFolder folder) : folder_(std::move(folder)) {}

  // Hands over the rows of one table without their index keys. Fails as `take` does, and with a
  // DiskFaultError.
  absl::Status ForEachRow(std::size_t slot,
                          absl::FunctionRef<absl::Status(TableRowPtr row)> take) const;

  const SavedStream& stream() const { return place_.stream; }
  const std::string& path() const { return folder_.path(); }

 private:
  // Fails unless the folder has all tables, and says why.
  absl::Status Open(const TableSpec& table, std::uint64_t build);

  LockedFolder folder_;
  std::unique_ptr<DiskStore> store_;
  SavedPlace place_;
  std::shared_ptr<const TableBase> base_;  // It has no indexes.
};

}  // namespace engine::inline libhalo
