// The rows of tables and derived tables, and how a record makes the next one.

#pragma once

#include <algorithm>
#include <span>

#include "engine/base/persistent_tree.h"
#include "engine/tables/declarations.h"

namespace engine::inline libhalo {

struct RowIndexKey {
  std::size_t index;  // In TableSpec::indexes.
  std::string key;
  friend bool operator==(const RowIndexKey&, const RowIndexKey&) = default;
  friend auto operator<=>(const RowIndexKey&, const RowIndexKey&) = default;
};

// A key, its newest record's place, and its state.
struct TableRow {
  std::string key;
  Position position;
  Digest digest;
  std::uint64_t records;  // How many were folded into the state.
  Stream::Definition::State state;
  // If this is an error, the key is stopped. It has no state and no `index_keys`.
  absl::Status fault = absl::OkStatus();
  // They are sorted. An empty key says that the index has refused the state, for `index_fault`.
  // That is no reason to stop, because a later state may be fine, and only the present one counts.
  mutable std::vector<RowIndexKey> index_keys = {};
  mutable absl::Status index_fault = absl::OkStatus();

  bool Has(const RowIndexKey& index_key) const {
    return std::ranges::binary_search(index_keys, index_key);
  }
};
using TableRowPtr = std::shared_ptr<const TableRow>;

// Returns a pointer that does not keep the object alive, and so costs no counter.
template <class Object>
std::shared_ptr<const Object> Borrow(const Object* object) {
  return {std::shared_ptr<const Object>(), object};
}

// Returns the row's keys in one index. A missing row has none.
inline std::span<const RowIndexKey> IndexKeysOf(const TableRow* row, std::size_t index) {
  if (row == nullptr) {
    return {};
  }
  return std::ranges::equal_range(row->index_keys, index, {}, &RowIndexKey::index);
}

// As a probe of a tree, it equals one key, or every key that begins with it.
struct KeyBound {
  std::string_view text;
  bool is_prefix = false;

  // Returns how `key` compares with it.
  int Compare(std::string_view key) const {
    return (is_prefix ? key.substr(0, text.size()) : key).compare(text);
  }
};

struct TableOrder {
  static std::string_view KeyOf(const TableRowPtr& row) { return row->key; }
  static std::string_view KeyOf(std::string_view key) { return key; }
  bool operator()(const auto& a, const auto& b) const { return KeyOf(a) < KeyOf(b); }
  bool operator()(const TableRowPtr& a, const KeyBound& b) const { return b.Compare(a->key) < 0; }
  bool operator()(const KeyBound& a, const TableRowPtr& b) const { return a.Compare(b->key) > 0; }
};
// A commit copies the nodes on its path, which touches every entry of theirs. Small ones are cheap.
using TableTree = PersistentTree<TableRowPtr, TableOrder, 16>;

// Returns the row in a TableTree or in one of its snapshots, or null.
inline const TableRow* FindRowIn(const auto& rows, std::string_view key) {
  const TableRowPtr* found = rows.Find(key);
  return found == nullptr ? nullptr : found->get();
}

// Returns the kDataLoss for a stored record that a function has refused.
absl::Status RefusalOf(const Stream& stream, const Record& record, const absl::Status& why);

// The functions below run the embedder's, and fail as those do. With `may_consume`, these may take
// the state out of `before`, even if they then fail.

// Returns the key's row after `record`, or null after a tombstone. It has no index keys yet.
absl::StatusOr<TableRowPtr> EvolveRow(const TableSpec& table, const TableRow* before,
                                      const Record& record, bool may_consume = false);
// Call it once, for the last of a key's states in a fold or a write, and before anybody else has
// the row. Fails only for lack of memory.
absl::Status SetIndexKeys(const TableSpec& table, const TableRow& row);

// Returns the bytes of the row's state, or fails unless those load as an equal one.
absl::StatusOr<std::string> SaveState(const Stream& table, const TableRow& row);
// Returns kInvalidArgument for an error of SaveState. It names the record, because a key may be
// personal data.
absl::Status UnsavedStateError(const Stream& table, const TableRow& row, const absl::Status& why);
absl::StatusOr<Stream::Definition::State> LoadState(const Stream& table, std::string_view bytes);

// Returns a hash of the row's saved state that is the same in every process with an equal state.
// Fails if the codec turns out to save equal states in other bytes, beyond their order.
absl::StatusOr<std::uint64_t> HashState(const Stream& table, const TableRow& row);

absl::StatusOr<std::vector<std::string>> DerivedKeysOf(const Stream& derived, const Record& event);
// Returns null if the function has removed the row.
absl::StatusOr<TableRowPtr> EvolveDerivedRow(const Stream& derived, const std::string& key,
                                             const TableRow* before, const Record& event,
                                             bool may_consume = false);

}  // namespace engine::inline libhalo
