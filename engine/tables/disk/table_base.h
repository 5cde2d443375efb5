// TableBase has the rows and index entries of a stream that lie on the disk, below its layers.

#pragma once

#include "engine/tables/disk/disk_keys.h"
#include "engine/tables/disk/fences.h"
#include "engine/tables/disk/folder_status.h"
#include "engine/tables/disk/known_gaps.h"

namespace engine::inline libhalo {

// It notes each of its errors in `status`.
struct TableBase final : RowSource {
  struct Part {
    PartKeys keys;
    Fences fences;
  };

  // Blocks, and fails as the snapshot does. A store of other declarations needs `saved_slots`,
  // which has the slot that each table has there.
  static absl::StatusOr<std::shared_ptr<const TableBase>> Load(
      TableSpecPtr table, std::shared_ptr<const DiskSnapshot> disk,
      std::shared_ptr<FolderStatus> status, const std::vector<std::size_t>& saved_slots = {});

  absl::StatusOr<TableRowPtr> Find(std::size_t slot, std::string_view key) const override;
  absl::Status Walk(TablePart part, OptionalIndexKey index_key, const Range& range,
                    Visit visit) const override;
  absl::StatusOr<std::size_t> Count(TablePart part, OptionalIndexKey index_key,
                                    std::string_view prefix) const override;
  Landmark LandmarkBefore(std::size_t slot, std::size_t rank) const override;

  TableSpecPtr table;
  std::shared_ptr<const DiskSnapshot> disk;
  std::shared_ptr<FolderStatus> status;
  std::vector<Part> tables;
  std::vector<Part> indexes;

 private:
  // Visits the keys and their values until `visit` returns false, and skips the known gaps. Unlike
  // the visit of a DiskSnapshot, this one may block.
  absl::Status ScanInPages(const Fences& fences, KeyInterval keys, DiskScan how,
                           std::size_t first_page_keys, DiskSnapshot::Visit visit) const;
  const Part& PartOf(TablePart part) const { return (part.is_index ? indexes : tables)[part.slot]; }
  absl::StatusOr<TableRowPtr> Decode(std::size_t slot, std::string_view key,
                                     std::string_view value) const;
  absl::StatusOr<TableRowPtr> FindIndexed(std::string_view key) const;

  mutable KnownGaps gaps_;
};

}  // namespace engine::inline libhalo
