// KeySorter sorts any number of keys with their values in a fixed amount of memory. It writes
// sorted runs to a spill file, and merges those. It has at most two files open.

#pragma once

#include <optional>
#include <vector>

#include <absl/functional/function_ref.h>

#include "engine/tables/disk/spill_file.h"

namespace engine::inline libhalo {

// One thread. Its calls block, and fail with a DiskFaultError. After an error, destroy it.
class KeySorter {
 public:
  using Visit = absl::FunctionRef<absl::Status(std::string_view key, std::string_view value)>;
  using GoesOn = absl::FunctionRef<absl::Status()>;

  // `disk` must outlive it. It exceeds `memory` only by its longest value.
  KeySorter(Disk& disk, std::string folder, std::size_t memory);

  absl::Status Add(std::string_view key, std::string_view value);
  // Visits all values by their keys, and those of one key in the order of their adding. It also
  // fails as `visit` does, and as `goes_on` does, which it asks all the time.
  absl::Status Drain(Visit visit, GoesOn goes_on) &&;

  std::uint64_t file_bytes() const { return file_ ? file_->size() : 0; }

 private:
  // It stands for an entry in `entries_`.
  struct Handle {
    std::uint64_t head;  // It is HeadOfKey, after the bytes that all keys share.
    std::size_t offset;
  };

  std::string_view EntryOf(const Handle& handle) const;
  void SortHandles();
  absl::Status WriteRun();
  // Merges each `width` runs into one, in a new file.
  absl::Status MergeIntoFewerRuns(std::size_t width, GoesOn goes_on);

  Disk& disk_;
  const std::string folder_;
  const std::size_t memory_;
  const std::size_t block_bytes_;
  std::string entries_;
  std::vector<Handle> handles_;
  std::optional<SpillFile> file_;
  std::vector<SpillFile::Run> runs_;  // The oldest comes first.
};

}  // namespace engine::inline libhalo
