// ByteReader: reads binary fields in order. One thread; never blocks.

#pragma once

#include "engine/base/bytes.h"

namespace api {

// Once a field is cut off, it and all later ones read as zero or empty.
class ByteReader {
 public:
  explicit ByteReader(std::string_view bytes) : rest_(bytes) {}

  std::uint8_t U8() { return Take(1) ? static_cast<std::uint8_t>(field_.front()) : 0; }
  std::uint16_t U16() { return Take(2) ? engine::ReadU16(field_) : 0; }
  std::uint64_t U64() { return Take(8) ? engine::ReadU64(field_) : 0; }
  std::string Text() { return Take(4) && Take(engine::ReadU32(field_)) ? std::string(field_) : ""; }
  bool good() const { return good_; }
  bool IsAtEnd() const { return good_ && rest_.empty(); }

 private:
  bool Take(std::size_t size) {
    field_ = rest_.substr(0, size);
    rest_.remove_prefix(field_.size());
    good_ = good_ && field_.size() == size;
    return good_;
  }

  std::string_view rest_;
  std::string_view field_;
  bool good_ = true;
};

}  // namespace api
