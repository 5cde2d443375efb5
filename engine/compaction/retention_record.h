// The store records the retention of each stream for which a process has named one. A process that
// names none then compacts by that, and not by its default. The marks of the tables of person keys
// (engine/backend/person_keys_mark.h) are recorded along with them.

#pragma once

#include "engine/backend/key_value.h"
#include "engine/backend/presence.h"
#include "engine/base/mutex.h"
#include "engine/compaction/compactor.h"

namespace engine::inline libhalo {

// Thread-safe. Its calls block on the store, and fail as those of KeyValue do.
class RetentionRecord {
 public:
  // In `named`, zero keeps the records for ever. `rows` must outlive the object.
  RetentionRecord(KeyValue& rows, Retentions defaults, Retentions named,
                  std::vector<StreamId> person_keys = {})
      : rows_(rows),
        defaults_(std::move(defaults)),
        named_(std::move(named)),
        person_keys_(std::move(person_keys)) {}

  // Records the marks and the named retentions, once in each life of the store, because a new life
  // may come from a backup. Only the first call shortens a retention, because a restart of the
  // database is a new life too.
  absl::Status Save(const Life& life);

  // Returns the retentions to compact by. None is shorter than the one that this process has named.
  absl::StatusOr<Retentions> InForce() const;

 private:
  absl::StatusOr<std::optional<Duration>> Recorded(StreamId stream) const;

  KeyValue& rows_;
  const Retentions defaults_;
  const Retentions named_;
  const std::vector<StreamId> person_keys_;
  Mutex mutex_;
  std::optional<Life> saved_in_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::inline libhalo
