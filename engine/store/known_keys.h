// KnownKeys remembers which keys of persons each lost history still had, and so which it had
// erased. It keeps only the keys' ids, which are no secret and name nobody
// (docs/internals/lost-writes.md#erasures).

#pragma once

#include <map>
#include <string>
#include <vector>

#include "engine/startup/snapshot.h"
#include "engine/table.h"

namespace engine::inline libhalo {

// A person's key begins with this many bytes that name it.
inline constexpr std::size_t kPersonKeyIdBytes = 8;

// Thread-safe.
class KnownKeys {
 public:
  explicit KnownKeys(std::vector<Stream> tables) : tables_(std::move(tables)) {}

  const std::vector<Stream>& tables() const { return tables_; }

  // Takes the last view before a rebuild. It keeps no key alive. Never blocks.
  void Remember(const View& dropped);
  // Remembers the histories in the directory, and returns their ends. A file that cannot be read is
  // logged. Blocks on the disk.
  std::vector<View> Load(const SnapshotDirectory& directory);
  // Saves the present history, and each remembered one that it does not continue. Blocks on the
  // disk, and fails as SnapshotDirectory::Save does.
  absl::Status Save(const SnapshotDirectory& directory, const View& present);

  bool remembers_any() const;
  // Returns the ids of the keys in `present` that a remembered history has erased, by their
  // persons. Blocks, and fails as the journal's reader does.
  absl::StatusOr<std::map<std::string, std::string>> FindErased(Journal& journal,
                                                                const View& present,
                                                                const Stream& table,
                                                                Deadline deadline) const;

 private:
  struct History {
    View end;  // It has the lineage, and the ids of each table.
    bool is_saved = false;
  };
  using Histories = std::vector<std::shared_ptr<History>>;

  View WithOnlyIds(const View& view) const;
  Histories histories() const;

  const std::vector<Stream> tables_;
  Mutex saving_;  // It guards History::is_saved.
  mutable Mutex mutex_;
  Histories histories_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::inline libhalo
