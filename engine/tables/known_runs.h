// A queue on disk hides one entry after another at its head, and each scan would read them all
// again. So a layer remembers the long runs of hidden entries that scans have passed.
//
// A run says only how many entries the layers below have between two of them. That holds for all
// images of a layer, and an image that hides just as many there can skip the run.

#pragma once

#include <map>
#include <optional>
#include <string>

#include "engine/base/mutex.h"

namespace engine::inline libhalo {

// An entry of an index, or a row of a table. These compare as they do in their trees.
struct EntryName {
  friend auto operator<=>(const EntryName&, const EntryName&) = default;

  std::string index_key;  // It is empty in a table.
  std::string key;
};

struct EntryRun {
  EntryName first;
  EntryName last;
  std::size_t count = 0;  // It includes both ends.
};

// The runs of one table or index. Thread-safe; never blocks.
class KnownRuns {
 public:
  std::optional<EntryRun> Around(const EntryName& entry) const;
  // It ignores a run that is short or known, and forgets those that lie within the new one.
  void Add(const EntryRun& run);

 private:
  mutable Mutex mutex_;
  std::map<EntryName, EntryRun> by_last_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::inline libhalo
