// Fences cut the keys of one table or index into intervals, and know how many keys each has. So a
// count reads only the two intervals at its ends. They are all in memory, and also in the store.

#pragma once

#include <string>
#include <vector>

#include "engine/tables/disk/disk_store.h"
#include "engine/tables/layer.h"

namespace engine::inline libhalo {

// A key that a flush adds or removes.
struct KeyChange {
  std::string_view key;
  bool is_added;
};

// Immutable and thread-safe. The calls that take a snapshot block, and fail as it does.
class Fences {
 public:
  using CountKeys = absl::FunctionRef<absl::StatusOr<std::size_t>(KeyInterval keys)>;

  // Reads the fences of these keys from the store.
  static absl::StatusOr<Fences> Load(const DiskSnapshot& disk, const KeyInterval& all);

  // It asks `count_keys` for the parts at both ends, and fails as that does.
  absl::StatusOr<std::size_t> Count(const KeyInterval& keys, CountKeys count_keys) const;
  // Leaves out the empty intervals at both ends. A scan would walk over all their removed keys.
  KeyInterval Trim(KeyInterval keys) const;
  // Returns the last fence that is not after `rank`, with its key in the store.
  Landmark Before(std::size_t rank) const;

  // Returns the fences after the sorted `changes`, and adds to `batch` what saves them. An interval
  // of more than twice `gap` keys is split. `disk` does not have the changes yet.
  absl::StatusOr<Fences> After(const DiskSnapshot& disk, std::span<const KeyChange> changes,
                               std::size_t gap, DiskBatch& batch) const;

 private:
  // It begins an interval, which ends at the next one.
  struct Fence {
    std::string key;
    std::size_t keys;
    std::size_t keys_before;
  };

  explicit Fences(std::string end) : end_(std::move(end)) {}

  void Append(std::string key, std::size_t keys);
  void AppendAndSave(std::string key, std::size_t keys, DiskBatch& batch);
  const std::string& EndOf(std::size_t fence) const {
    return fence + 1 < fences_.size() ? fences_[fence + 1].key : end_;
  }
  // Returns the first and the last interval that `keys` touches. REQUIRES: it is not empty.
  std::pair<std::size_t, std::size_t> Around(const KeyInterval& keys) const;
  absl::StatusOr<std::size_t> CountIn(std::size_t fence, const KeyInterval& keys,
                                      CountKeys count_keys) const;
  // Appends an interval with `total` keys after the changes, in pieces.
  absl::Status AppendSplit(const DiskSnapshot& disk, const KeyInterval& interval, std::size_t total,
                           std::span<const KeyChange> changes, std::size_t gap, DiskBatch& batch);

  std::vector<Fence> fences_;  // The first one comes before all keys.
  std::string end_;
};

}  // namespace engine::inline libhalo
