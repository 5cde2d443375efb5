// Params: the parameters of one statement, in Postgres' binary format.
//
// One thread; never blocks. bigint columns hold our unsigned 64-bit numbers bit by bit.

#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/backend/journal.h"
#include "engine/base/clock.h"

namespace engine::postgres::inline libhalo {

// Microseconds between 1970-01-01 and 2000-01-01, where Postgres' timestamps start.
inline constexpr std::int64_t kPostgresEpochMicros = 946'684'800'000'000;

// A binary COPY begins with these bytes, and ends with kCopyTrailer in place of a row's width.
inline constexpr std::string_view kCopySignature("PGCOPY\n\377\r\n\0", 11);
inline constexpr std::int16_t kCopyTrailer = -1;

// Values in the binary format, each after its length, as arrays and COPY have them.
class BinaryValues {
 public:
  void AddInt16(std::int16_t value);
  void AddInt32(std::int32_t value);
  void AddInt64(std::int64_t value);
  void AddTimestamp(Timestamp value) { AddInt64(value.micros - kPostgresEpochMicros); }
  void AddBytes(std::string_view value);
  void AddNull();

 protected:
  std::string bytes_;
};

// Builds a one-dimensional array in the binary format.
class ArrayParam : public BinaryValues {
 public:
  // `size` elements will follow.
  ArrayParam(std::uint32_t element_oid, std::size_t size);

  // Makes room for elements of this many bytes in all, beyond 8 bytes each.
  void Reserve(std::size_t bytes) { bytes_.reserve(bytes_.capacity() + bytes); }

  std::string Take() && { return std::move(bytes_); }
};

// Builds the input of `COPY ... FROM STDIN (FORMAT binary)`.
class CopyInput : public BinaryValues {
 public:
  CopyInput();

  // So many values will follow.
  void BeginRow(std::int16_t columns);
  void End() { BeginRow(kCopyTrailer); }

  // Returns what was added since the last call.
  std::string Take() { return std::exchange(bytes_, {}); }
};

ArrayParam TextArray(const std::vector<std::string>& texts);

inline constexpr std::uint32_t kInt2Oid = 21;
inline constexpr std::uint32_t kInt4Oid = 23;
inline constexpr std::uint32_t kInt8Oid = 20;
inline constexpr std::uint32_t kByteaOid = 17;
inline constexpr std::uint32_t kTextOid = 25;
inline constexpr std::uint32_t kTimestamptzOid = 1184;

class Params {
 public:
  Params& Bool(bool value) { return Text(std::string(1, value ? 1 : 0)); }
  Params& Int32(std::int32_t value);
  Params& Int64(std::int64_t value);
  Params& Micros(Duration value) { return Int64(value / std::chrono::microseconds(1)); }
  Params& Time(Timestamp value) { return Int64(value.micros - kPostgresEpochMicros); }
  Params& Text(std::string value);
  Params& Array(ArrayParam array) { return Text(std::move(array).Take()); }
  Params& Append(Params more);

  // Makes all of them null. A routine spends far less on a null than on an empty array.
  Params NullIf(bool is_null) &&;

  const std::vector<std::optional<std::string>>& values() const { return values_; }

 private:
  std::vector<std::optional<std::string>> values_;
};

// Postgres has no unsigned integers.
inline std::int64_t Signed(std::uint64_t value) {
  return static_cast<std::int64_t>(value);
}

inline std::int32_t Signed(StreamId stream) {
  return static_cast<std::int32_t>(stream);
}

}  // namespace engine::postgres::inline libhalo
