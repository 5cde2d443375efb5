// Erasures remembers which keys of persons this process has erased, because a restore can bring
// them back.

#pragma once

#include <map>
#include <set>

#include "engine/base/mutex.h"
#include "engine/person_keys.h"

namespace engine::inline libhalo {

class StoreCore;

// A person's key begins with this many bytes that name it, and that are no secret.
inline constexpr std::size_t kPersonKeyIdBytes = 8;

// Thread-safe. Its calls block, and fail as Store::Erase does.
class Erasures {
 public:
  absl::Status Erase(StoreCore& core, const PersonKeys& keys, const std::string& person,
                     Duration timeout);
  // Erases those keys again that the store has, and purges their tables.
  absl::Status Repeat(StoreCore& core);

 private:
  using ErasedKey = std::pair<std::string, std::string>;  // A person, and the id of their key.
  struct OfTable {
    PersonKeys keys;
    std::set<ErasedKey> erased = {};
  };

  Mutex mutex_;
  std::map<StreamId, OfTable> tables_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::inline libhalo
