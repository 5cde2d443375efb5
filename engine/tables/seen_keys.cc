#include "engine/tables/seen_keys.h"

#include <utility>

#include "engine/base/checksum.h"

namespace engine::inline libhalo {

// All bits of a key lie in one word, so that it costs one miss of the processor's cache.
bool SeenKeys::NoteIsNew(TablePart part, std::string_view key) {
  constexpr int kBitsOfKey = 4;
  constexpr std::uint64_t kBitsOfWord = 64;
  if (words_.empty()) {
    return false;
  }
  std::uint64_t hash = Checksum64(key);
  std::uint64_t bits = 0;
  for (int i = 0; i < kBitsOfKey; ++i, hash /= kBitsOfWord) {
    bits |= std::uint64_t{1} << (hash % kBitsOfWord);
  }
  std::uint64_t& word = words_[(hash + 2 * part.slot + (part.is_index ? 1 : 0)) % words_.size()];
  return (bits & ~std::exchange(word, word | bits)) != 0;
}

}  // namespace engine::inline libhalo
