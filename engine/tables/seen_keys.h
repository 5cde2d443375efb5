// SeenKeys is a Bloom filter of the keys that a replay has met. Most keys of a long history are
// met for the first time, and a table on disk would otherwise search all its files for each.

#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "engine/tables/layer.h"

namespace engine::inline libhalo {

// One thread; never blocks. Its size is fixed, so it recognizes fewer new keys as it fills.
class SeenKeys {
 public:
  // With no bytes it takes no key for new.
  explicit SeenKeys(std::size_t bytes = 0) : words_(bytes / sizeof(std::uint64_t)) {}

  // Notes the key of a table or an index. Returns true only if it has not been noted before.
  bool NoteIsNew(TablePart part, std::string_view key);

 private:
  std::vector<std::uint64_t> words_;
};

}  // namespace engine::inline libhalo
