// The values of a DiskStore. Another format needs another kDiskFormat, and the journal is then
// replayed. Index entries have no value.

#pragma once

#include "engine/state/snapshot_header.h"
#include "engine/tables/index_builder.h"

namespace engine::inline libhalo {

inline constexpr int kDiskFormat = 1;

// A row has its index keys with it, so that a flush knows which entries to remove. Fails as
// SaveState does.
absl::StatusOr<std::string> EncodeDiskRow(const Stream& table, const TableRow& row);
// Fails with a DiskFaultError.
absl::StatusOr<TableRowPtr> DecodeDiskRow(const Stream& table, std::string_view key,
                                          std::string_view value);

// Says which records the rows in a store are made of, and by which functions.
struct SavedPlace {
  std::uint64_t functions = 0;  // It is 0 if a function has refused a record.
  SavedStream stream = {};
  std::vector<IndexFaults> index_faults = {};
};

std::string EncodePlace(const SavedPlace& place);
// Fails with a DiskFaultError.
absl::StatusOr<SavedPlace> DecodePlace(std::string_view value);

}  // namespace engine::inline libhalo
