#include "engine/tables/index_tree.h"

#include <algorithm>

namespace engine::inline libhalo {

// A key that has a zero byte comes after all rows of the key that ends there.
EntryHead::EntryHead(std::string_view key, std::string_view row) {
  const std::size_t zero = key.find('\0');
  const std::size_t rest = key.copy(bytes_.data(), std::min(zero, kBytes)) + 1;
  if (rest < kBytes && zero == std::string_view::npos) {
    row.copy(&bytes_[rest], kBytes - rest);
  } else if (rest < kBytes) {
    std::fill(bytes_.begin() + rest, bytes_.end(), '\xFF');
  }
}

IndexProbe::IndexProbe(KeyBound key, KeyBound row)
    : key_(key),
      row_(row),
      head_(key.text, row.text),
      head_bytes_(std::min(key.text.find('\0'),
                           key.text.size() + (key.is_prefix ? 0 : 1 + row.text.size()))) {}

}  // namespace engine::inline libhalo
