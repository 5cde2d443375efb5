#include "engine/tables/sealing_keys.h"

#include <algorithm>
#include <iterator>

#include "engine/base/guard.h"

namespace engine::inline libhalo {

const std::string* SealingKeys::Find(const Stream& table, const std::string& person) const {
  const auto found = keys_.find({table.id(), person});
  return found == keys_.end() ? nullptr : &found->second.put.payload;
}

void SealingKeys::Note(Change put, bool is_new) {
  std::pair whose(put.stream.id(), put.key);
  keys_.try_emplace(std::move(whose), Key{std::move(put), is_new});
}

absl::StatusOr<Changes> SealingKeys::Complete(Changes changes) && {
  if (keys_.empty()) {
    return changes;
  }
  for (const Change& change : changes) {
    const auto key = keys_.find({change.stream.id(), change.key});
    if (key == keys_.end()) {
      continue;
    }
    if (!change.removes && change.payload != key->second.put.payload) {
      return absl::InvalidArgumentError(
          "the write seals a text for a person, and puts another key for them into " +
          change.stream.name());
    }
    key->second.needs_record = false;
  }
  Changes all;
  for (auto& [whose, key] : keys_) {
    if (GUARD_AGAINST("library.commits-keys", key.needs_record)) {
      all.push_back(std::move(key.put));
    }
  }
  std::ranges::move(changes, std::back_inserter(all));
  return all;
}

}  // namespace engine::inline libhalo
