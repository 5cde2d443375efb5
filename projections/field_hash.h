// FieldHash gives the XXH3 of a few fields. It allocates nothing unless they are long.

#pragma once

#include <array>
#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>

#include "engine/base/checksum.h"

namespace projections {

// One thread; never blocks.
class FieldHash {
 public:
  // The build requires little-endian.
  FieldHash& Number(std::unsigned_integral auto number) {
    return Append({reinterpret_cast<const char*>(&number), sizeof(number)});
  }
  // The length comes first, so that no two sequences of texts give the same bytes.
  FieldHash& Text(std::string_view text) {
    return Number(static_cast<std::uint32_t>(text.size())).Append(text);
  }
  std::uint64_t Result() const {
    return engine::Checksum64(long_.empty() ? std::string_view(short_.data(), size_) : long_);
  }

 private:
  FieldHash& Append(std::string_view bytes) {
    if (long_.empty() && bytes.size() <= short_.size() - size_) {
      size_ += bytes.copy(short_.data() + size_, bytes.size());
    } else {
      long_.append(short_.data(), long_.empty() ? size_ : 0).append(bytes);
    }
    return *this;
  }

  std::array<char, 128> short_ = {};
  std::size_t size_ = 0;
  std::string long_;
};

}  // namespace projections
