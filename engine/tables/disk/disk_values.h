// The values of a DiskStore. Another format needs another kDiskFormat, and the journal is then
// replayed. Index entries have no value.

#pragma once

#include "engine/state/snapshot_header.h"
#include "engine/tables/disk/disk_store.h"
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
  // It is FunctionsOf the table, or 0 if a function has refused a record or rows are missing.
  std::uint64_t functions = 0;
  SavedStream stream = {};
  std::vector<IndexFaults> index_faults = {};
  // A folder of 0.7.0 lacks these two.
  std::uint64_t build = 0;                 // This one has made the rows, or checked a sample.
  std::vector<std::uint64_t> tables = {};  // They are FunctionsOfEachTable.
};

// Returns a hash of the functions of the stream and all its read models, as HashOfFunctions does.
std::uint64_t FunctionsOf(const TableSpec& table, std::uint64_t build);
// Returns such a hash for the stream's own table and for each derived table, by slot.
std::vector<std::uint64_t> FunctionsOfEachTable(const TableSpec& table, std::uint64_t build);

std::string EncodePlace(const SavedPlace& place);
// These two fail with a DiskFaultError. An empty store has the place before the first record.
absl::StatusOr<SavedPlace> DecodePlace(std::string_view value);
absl::StatusOr<SavedPlace> ReadPlace(const DiskSnapshot& disk, StreamId stream);

}  // namespace engine::inline libhalo
