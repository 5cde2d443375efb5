#include "engine/tables/disk/earlier_folder.h"

#include <algorithm>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"
#include "engine/tables/disk/disk_tables.h"

namespace engine::inline libhalo {

TableImage ImageOfBase(std::shared_ptr<const TableBase> base, const SavedPlace& place) {
  TableImage image(base->table, place.build);
  image.last = place.stream.cursor.position;
  image.layer.below = std::move(base);
  return image;
}

absl::StatusOr<std::unique_ptr<EarlierFolder>> EarlierFolder::Find(
    const TableSpec& table, std::uint64_t build, std::vector<LockedFolder> folders,
    Projection::IsUsable is_usable) {
  std::vector<std::unique_ptr<EarlierFolder>> found;
  for (LockedFolder& folder : folders) {
    auto earlier = std::make_unique<EarlierFolder>(std::move(folder));
    if (const absl::Status opened = earlier->Open(table, build); opened.ok()) {
      found.push_back(std::move(earlier));
    } else {
      Log(Severity::kInfo, "another folder of a table cannot spare its replay",
          {{"folder", earlier->path()}, {"why", MessageOf(opened)}});
    }
  }
  std::ranges::sort(found, std::greater<>(),
                    [](const auto& earlier) { return earlier->stream().cursor.position; });
  for (std::unique_ptr<EarlierFolder>& earlier : found) {
    const TableImage saved = ImageOfBase(earlier->base_, earlier->place_);
    ASSIGN_OR_RETURN(const bool is_used,
                     is_usable(earlier->stream().cursor, saved.build == build ? nullptr : &saved));
    if (is_used) {
      return std::move(earlier);
    }
  }
  return nullptr;
}

absl::Status EarlierFolder::Open(const TableSpec& table, std::uint64_t build) {
  ASSIGN_OR_RETURN(store_, table.disk->open(path()));
  const std::shared_ptr<const DiskSnapshot> disk = store_->Snapshot();
  ASSIGN_OR_RETURN(place_, ReadPlace(*disk, table.stream.id()));
  if (GUARD_AGAINST("disk.copies-no-refusal", place_.functions == 0)) {
    return absl::NotFoundError("it lacks rows, or a function had refused a record");
  }
  const std::vector<std::uint64_t> wanted = FunctionsOfEachTable(table, build);
  // A folder of 0.7.0 has only the hash of all functions.
  const auto& saved = place_.functions == FunctionsOf(table, build) ? wanted : place_.tables;
  std::vector<std::size_t> slots;
  for (std::size_t slot = 0; slot < wanted.size(); ++slot) {
    const auto same = std::ranges::find(saved, wanted[slot]);
    if (same == saved.end()) {
      const Stream& missing = table.TableIn(slot);
      return absl::NotFoundError(missing.name() + (LacksVersion(missing)
                                                       ? " has no version for other builds"
                                                       : " is not there in this version"));
    }
    slots.push_back(same - saved.begin());
  }
  const auto without_indexes = std::make_shared<TableSpec>(table);
  without_indexes->indexes.clear();
  ASSIGN_OR_RETURN(base_,
                   TableBase::Load(without_indexes, disk, std::make_shared<FolderStatus>(), slots));
  return absl::OkStatus();
}

absl::Status EarlierFolder::ForEachRow(
    std::size_t slot, absl::FunctionRef<absl::Status(TableRowPtr row)> take) const {
  absl::Status taken;
  const auto visit = [&](const VisitedRow& found) {
    absl::StatusOr<TableRowPtr> row = found.Load();
    if (row.ok()) {
      (*row)->index_keys.clear();
      (*row)->index_fault = absl::OkStatus();
    }
    taken = row.ok() ? take(*row) : row.status();
    return taken.ok();
  };
  RETURN_IF_ERROR(base_->Walk({.slot = slot}, {}, {.forgets_rows = true}, visit));
  return taken;
}

}  // namespace engine::inline libhalo
