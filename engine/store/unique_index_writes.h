// Keeps the record of unique indexes (engine/tables/unique_indexes.h) equal to what the running
// processes declare.

#pragma once

#include <map>

#include "engine/base/mutex.h"
#include "engine/tables/declarations.h"

namespace engine::inline libhalo {

class StoreCore;

// Thread-safe. Its calls block, and fail as a write does.
class UniqueIndexKeeper {
 public:
  // `core` must outlive the object.
  explicit UniqueIndexKeeper(StoreCore& core) : core_(core) {}

  // Open calls this once. It puts the declared indexes in force, also those that were dropped.
  absl::Status Join() { return Record(/*includes_dropped=*/true, {}); }
  // Says that a put into the table was refused, because this process lacks an index. Never blocks.
  void NoteRefusal(const TableSpec& table);
  // Call it about once a second. It records the declared indexes again, and ends those of a refused
  // table that nobody declares any more.
  absl::Status Look();

 private:
  // This process first saw that version of a table's record at that time on the boot clock.
  struct Sighting {
    std::uint64_t version = 0;
    Duration at = {};
  };

  absl::Status Record(bool includes_dropped, std::optional<Duration> timeout);
  absl::Status EndUndeclared(const TableSpec& table, Sighting sighting);

  StoreCore& core_;
  Mutex mutex_;
  std::map<const TableSpec*, Sighting> refused_ ABSL_GUARDED_BY(mutex_);
};

// Works as Store::DropUniqueIndex, and returns whether the index was in force.
absl::StatusOr<bool> DropUniqueIndex(StoreCore& core, const std::string& table,
                                     const std::string& name);

}  // namespace engine::inline libhalo
