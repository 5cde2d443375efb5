#include "engine/postgres/client/params.h"

#include <algorithm>
#include <array>
#include <bit>
#include <iterator>
#include <utility>

#include <endian.h>

namespace engine::postgres::inline libhalo {
namespace {

template <class T>
void AppendBigEndian(T value, std::string& out) {
  const auto bytes = std::bit_cast<std::array<char, 8>>(htobe64(value));
  out.append(bytes.end() - sizeof(T), sizeof(T));
}

}  // namespace

ArrayParam::ArrayParam(std::uint32_t element_oid, std::size_t size) {
  bytes_.reserve(20 + 12 * size);
  AppendBigEndian(std::uint32_t{size == 0 ? 0U : 1U}, bytes_);  // Dimensions.
  AppendBigEndian(std::uint32_t{1}, bytes_);                    // There may be nulls.
  AppendBigEndian(element_oid, bytes_);
  if (size != 0) {
    AppendBigEndian(static_cast<std::uint32_t>(size), bytes_);
    AppendBigEndian(std::uint32_t{1}, bytes_);  // The first index.
  }
}

void BinaryValues::AddInt16(std::int16_t value) {
  AppendBigEndian(std::uint32_t{sizeof(value)}, bytes_);
  AppendBigEndian(static_cast<std::uint16_t>(value), bytes_);
}

void BinaryValues::AddInt32(std::int32_t value) {
  AppendBigEndian(std::uint32_t{sizeof(value)}, bytes_);
  AppendBigEndian(static_cast<std::uint32_t>(value), bytes_);
}

void BinaryValues::AddInt64(std::int64_t value) {
  AppendBigEndian(std::uint32_t{sizeof(value)}, bytes_);
  AppendBigEndian(static_cast<std::uint64_t>(value), bytes_);
}

void BinaryValues::AddBytes(std::string_view value) {
  AppendBigEndian(static_cast<std::uint32_t>(value.size()), bytes_);
  bytes_ += value;
}

void BinaryValues::AddNull() {
  AppendBigEndian(std::uint32_t{0xffffffff}, bytes_);
}

CopyInput::CopyInput() {
  bytes_ = kCopySignature;
  AppendBigEndian(std::uint64_t{0}, bytes_);  // No flags, and no extension of the header.
}

void CopyInput::BeginRow(std::int16_t columns) {
  AppendBigEndian(static_cast<std::uint16_t>(columns), bytes_);
}

ArrayParam TextArray(const std::vector<std::string>& texts) {
  ArrayParam array(kTextOid, texts.size());
  for (const std::string& text : texts) {
    array.AddBytes(text);
  }
  return array;
}

Params& Params::Int32(std::int32_t value) {
  std::string bytes;
  AppendBigEndian(static_cast<std::uint32_t>(value), bytes);
  return Text(std::move(bytes));
}

Params& Params::Int64(std::int64_t value) {
  std::string bytes;
  AppendBigEndian(static_cast<std::uint64_t>(value), bytes);
  return Text(std::move(bytes));
}

Params Params::NullIf(bool is_null) && {
  if (is_null) {
    values_.assign(values_.size(), std::nullopt);
  }
  return std::move(*this);
}

Params& Params::Append(Params more) {
  std::ranges::move(more.values_, std::back_inserter(values_));
  return *this;
}

Params& Params::Text(std::string value) {
  values_.push_back(std::move(value));
  return *this;
}

}  // namespace engine::postgres::inline libhalo
