#include "engine/postgres/client/result.h"

#include <cstring>
#include <utility>

#include "engine/postgres/client/params.h"

namespace engine::postgres::inline libhalo {

std::int16_t WireInt16(const char* bytes) {
  std::uint16_t value = 0;
  std::memcpy(&value, bytes, sizeof(value));
  return static_cast<std::int16_t>(__builtin_bswap16(value));
}

std::int32_t WireInt32(const char* bytes) {
  std::uint32_t value = 0;
  std::memcpy(&value, bytes, sizeof(value));
  return static_cast<std::int32_t>(__builtin_bswap32(value));
}

std::int64_t WireInt64(const char* bytes) {
  std::uint64_t value = 0;
  std::memcpy(&value, bytes, sizeof(value));
  return static_cast<std::int64_t>(__builtin_bswap64(value));
}

Timestamp WireTimestamp(const char* bytes) {
  return {WireInt64(bytes) + kPostgresEpochMicros};
}

// A record is the number of its fields, and for each its type, its length or -1, and its bytes.
absl::StatusOr<Result> Result::OfRecords(std::string_view bytes) {
  Result result(PQmakeEmptyPGresult(nullptr, PGRES_TUPLES_OK));
  PGresult* const raw = result.result_.get();
  bool is_sound = raw != nullptr;
  const auto take = [&](int size) {
    is_sound = is_sound && std::cmp_less_equal(size, bytes.size());
    const char* const start = bytes.data();
    bytes.remove_prefix(is_sound ? size : 0);
    return start;
  };
  const auto take_number = [&] {
    const char* const number = take(4);
    return is_sound ? WireInt32(number) : 0;
  };
  for (int row = 0; is_sound && !bytes.empty(); ++row) {
    const int columns = take_number();
    is_sound = is_sound && columns > 0 && std::cmp_less(columns, bytes.size());
    if (is_sound && row == 0) {
      std::vector<PGresAttDesc> descriptions(columns);
      is_sound = PQsetResultAttrs(raw, columns, descriptions.data()) != 0;
    }
    is_sound = is_sound && columns == result.columns();
    for (int column = 0; is_sound && column < columns; ++column) {
      take_number();
      const int size = take_number();
      char* const value = size < 0 ? nullptr : const_cast<char*>(take(size));
      is_sound = is_sound && PQsetvalue(raw, row, column, value, size) != 0;
    }
  }
  if (!is_sound) {
    return absl::InternalError("the database returned malformed records");
  }
  return result;
}

// An array has 12 bytes that begin with its number of dimensions, 8 bytes for each of those, and
// then each element's length or -1, and its bytes.
std::vector<std::string_view> Result::Elements(int row, int column) const {
  const std::string_view bytes = Bytes(row, column);
  std::vector<std::string_view> elements;
  std::size_t at = 12 + 8 * static_cast<std::size_t>(WireInt32(bytes.data()));
  while (at + 4 <= bytes.size()) {
    const std::int32_t size = WireInt32(&bytes[at]);
    at += 4;
    if (size >= 0) {
      at += elements.emplace_back(bytes.substr(at, size)).size();
    }
  }
  return elements;
}

std::string_view Result::message() const {
  const std::string_view primary = Field(PG_DIAG_MESSAGE_PRIMARY);
  return primary.empty() ? std::string_view(PQresultErrorMessage(result_.get())) : primary;
}

}  // namespace engine::postgres::inline libhalo
