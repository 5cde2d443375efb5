// The varints of which renewals are made (docs/reference/formats/records.md). One thread; never
// blocks.

#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "engine/backend/journal.h"

namespace schemas {

// Positions and times are differences from the last one of their sort, modulo 2^64.
class RenewalWriter {
 public:
  void Number(std::uint64_t number) {
    for (; number >= 0x80; number >>= 7) {
      bytes_.push_back(static_cast<char>(number | 0x80));
    }
    bytes_.push_back(static_cast<char>(number));
  }
  void Position(engine::Position position) { Difference(engine::Raw(position), position_); }
  void Time(std::int64_t time) { Difference(static_cast<std::uint64_t>(time), time_); }
  void Text(std::string_view text) {
    Number(text.size());
    bytes_ += text;
  }
  const std::string& bytes() const { return bytes_; }

 private:
  void Difference(std::uint64_t value, std::uint64_t& last) {
    const std::uint64_t difference = value - std::exchange(last, value);
    Number((difference << 1) ^ (0 - (difference >> 63)));
  }

  std::string bytes_;
  std::uint64_t position_ = 0;
  std::uint64_t time_ = 0;
};

// A number that is cut off or too large reads as zero, and IsAtEnd is false from then on.
class RenewalReader {
 public:
  explicit RenewalReader(std::string_view bytes) : rest_(bytes) {}

  std::uint64_t Number(std::uint64_t max) {
    std::uint64_t number = 0;
    for (int shift = 0; shift < 64 && !rest_.empty(); shift += 7) {
      const std::uint64_t byte = static_cast<std::uint8_t>(rest_.front());
      rest_.remove_prefix(1);
      number |= (byte & 0x7f) << shift;
      if (byte < 0x80 && number <= max) {
        return number;
      }
    }
    is_good_ = false;
    return 0;
  }
  // Each item takes a byte at least.
  std::size_t Count() { return Number(rest_.size()); }
  engine::Position Position() { return engine::Position{Difference(position_)}; }
  std::int64_t Time() { return static_cast<std::int64_t>(Difference(time_)); }
  std::string_view Text() {
    const std::size_t size = Count();
    const std::string_view text = rest_.substr(0, size);
    rest_.remove_prefix(text.size());
    is_good_ = is_good_ && text.size() == size;
    return text;
  }
  bool IsAtEnd() const { return is_good_ && rest_.empty(); }

 private:
  std::uint64_t Difference(std::uint64_t& last) {
    const std::uint64_t number = Number(UINT64_MAX);
    last += (number >> 1) ^ (0 - (number & 1));
    return last;
  }

  std::string_view rest_;
  std::uint64_t position_ = 0;
  std::uint64_t time_ = 0;
  bool is_good_ = true;
};

}  // namespace schemas
