// SealingKeys has the keys under which one decision has sealed texts (engine/person_keys.h). The
// new ones commit with that decision's changes, or not at all.

#pragma once

#include <map>
#include <string>
#include <utility>

#include "engine/table.h"

namespace engine::inline libhalo {

// One thread.
class SealingKeys {
 public:
  // Returns null unless the decision has sealed for that person.
  const std::string* Find(const Stream& table, const std::string& person) const;
  // `put` has the person's key, which the table has already unless it is new.
  void Note(Change put, bool is_new);

  // Returns the new keys, and then `changes`. A change that removes a key erases its person, and
  // one that puts the same key stands for it. Any other would leave the texts unreadable, so it
  // fails with kInvalidArgument.
  absl::StatusOr<Changes> Complete(Changes changes) &&;

 private:
  struct Key {
    Change put;
    bool needs_record;
  };

  std::map<std::pair<StreamId, std::string>, Key> keys_;
};

}  // namespace engine::inline libhalo
