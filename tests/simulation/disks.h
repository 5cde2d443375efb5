// The kind Disk and its resources in one history. The kind is in the journal, and its schema gives
// `spec.size` a maximum.

#pragma once

#include <map>
#include <optional>
#include <string>

#include "engine/backend/journal.h"
#include "tests/simulation/story.h"

namespace simulation {

struct Disks {
  // Tells the story what the row changes, and fails it if the kind does not allow that.
  void Take(const engine::Record& row, std::size_t node, Story& story);
  // An empty id stands for a new disk.
  bool Allows(const std::string& id, int size) const;

  std::optional<int> maximum;        // It is empty while the kind does not exist.
  std::map<std::string, int> sizes;  // The keys are the disks' ids.
};

}  // namespace simulation
