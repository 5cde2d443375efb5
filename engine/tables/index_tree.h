// The entries of one index, ordered by their key and then by their row's.

#pragma once

#include <array>
#include <cstring>

#include "engine/tables/table_row.h"

namespace engine::inline libhalo {

// The first bytes of an entry's key, a zero byte and its row's key. Two entries with different
// heads are in the order of those, so a search seldom has to leave the tree's nodes.
class EntryHead {
 public:
  EntryHead() = default;
  EntryHead(std::string_view key, std::string_view row);

  // Compares the first `size` bytes.
  int Compare(const EntryHead& other, std::size_t size = kBytes) const {
    return std::memcmp(bytes_.data(), other.bytes_.data(), std::min(size, kBytes));
  }

 private:
  static constexpr std::size_t kBytes = 24;

  std::array<char, kBytes> bytes_ = {};
};

// It points into a row that the same layer has, so copying a node touches no row.
struct IndexEntry {
  IndexEntry() = default;
  IndexEntry(const std::string& own_key, const TableRow& of)
      : head(own_key, of.key), key(&own_key), row(&of) {}

  EntryHead head;
  const std::string* key = nullptr;
  const TableRow* row = nullptr;
};

// It equals the entries whose key matches `key`, and whose row's key matches `row`.
class IndexProbe {
 public:
  // REQUIRES: `row` matches all if `key` is a prefix.
  explicit IndexProbe(KeyBound key, KeyBound row = {"", true});

  // Returns how `entry` compares with it.
  int Compare(const IndexEntry& entry) const {
    int order = entry.head.Compare(head_, head_bytes_);
    order = order != 0 ? order : key_.Compare(*entry.key);
    return order != 0 || (row_.is_prefix && row_.text.empty()) ? order
                                                               : row_.Compare(entry.row->key);
  }

 private:
  KeyBound key_;
  KeyBound row_;
  EntryHead head_;
  std::size_t head_bytes_;  // All matching entries share these.
};

struct IndexOrder {
  bool operator()(const IndexEntry& a, const IndexEntry& b) const {
    int order = a.head.Compare(b.head);
    order = order != 0 ? order : a.key->compare(*b.key);
    return order < 0 || (order == 0 && a.row->key < b.row->key);
  }
  bool operator()(const IndexEntry& a, const IndexProbe& b) const { return b.Compare(a) < 0; }
  bool operator()(const IndexProbe& a, const IndexEntry& b) const { return a.Compare(b) > 0; }
};
using IndexTree = PersistentTree<IndexEntry, IndexOrder, 16>;

}  // namespace engine::inline libhalo
