// DeferredRecords keeps the records of a long replay until it has them all, and then hands them
// over key by key. So each row is folded in one go and flushed once, wherever its events lie.

#pragma once

#include <atomic>

#include "engine/tables/disk/key_sorter.h"
#include "engine/tables/table_row.h"

namespace engine::inline libhalo {

// One thread. Its calls block, and fail with a DiskFaultError. After an error, destroy it.
class DeferredRecords {
 public:
  // It gets each key's row if that was added, and then the key's records in their order.
  struct Taker {
    absl::FunctionRef<absl::Status()> before_key;
    absl::FunctionRef<void(TableRowPtr row)> row;  // The row has no index keys.
    absl::FunctionRef<absl::Status(const Record& record, bool follows_record)> record;
  };

  // `table` must outlive it.
  DeferredRecords(const TableSpec& table, const std::string& folder, std::size_t memory);

  // Adds a row that earlier records have made. It also fails as SaveState does.
  absl::Status AddRow(const TableRow& row);
  absl::Status Add(const Record& record);
  // It also fails as `taker` does, and with kCancelled. `cancelled` may be null.
  absl::Status Drain(const Taker& taker, const std::atomic<bool>* cancelled) &&;

  // Returns whether the spill file has taken its share of the disk.
  bool is_full() const { return is_full_; }

 private:
  absl::Status AddValue(std::string_view key);

  const TableSpec& table_;
  const std::string folder_;
  KeySorter sorter_;
  std::string value_;
  bool is_full_ = false;
};

}  // namespace engine::inline libhalo
