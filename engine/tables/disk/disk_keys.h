// The keys of a DiskStore. Their byte order is the order of the rows and of the index entries.
//
//   r SLOT key                            a row of a table
//   u SLOT index key, terminator, key     an entry of a unique index
//   p SLOT index key, terminator, key     an entry of another index
//   f and one of those keys               a fence
//   m                                     the place in the journal
//
// A slot has four bytes. An index key has 0xFF after each of its zero bytes, and its terminator is
// 0x00 0x01.

#pragma once

#include <string>
#include <string_view>

#include "engine/tables/disk/disk_store.h"
#include "engine/tables/layer.h"

namespace engine::inline libhalo {

inline constexpr std::string_view kSavedPlaceKey = "m";
inline constexpr std::string_view kFenceKeyPrefix = "f";

// Returns the beginning of the key that Bloom filters cover: all of a row's key, and a unique
// index's up to its terminator. For other keys it is empty.
std::string_view FilterKeyOf(std::string_view key);

// Returns all keys that begin with `prefix`. REQUIRES: it has a byte that is not 0xFF.
KeyInterval KeysWithPrefix(std::string prefix);

// The keys of one table or index.
class PartKeys {
 public:
  PartKeys(const TableSpec& table, TablePart part);

  KeyInterval All() const { return KeysWithPrefix(prefix_); }
  // A table's rows have no `index_key`.
  std::string KeyOf(std::string_view index_key, std::string_view key) const;
  KeyInterval Select(OptionalIndexKey index_key, const Range& range) const;
  DiskScan ScanOf(OptionalIndexKey index_key, const Range& range) const;

  // Returns the row's key in a key that KeyOf has made, and sets `index_key`.
  std::string_view Split(std::string_view disk_key, std::string& index_key) const;

 private:
  std::string Escaped(std::string_view index_key) const;

  std::string prefix_;
  bool is_index_;
};

}  // namespace engine::inline libhalo
