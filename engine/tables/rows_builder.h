// RowsBuilder keeps the rows of a table in the uppermost layer, while records are folded into them.
//
// Nobody sees the rows between two snapshots. So changed rows wait in a hash table, and each enters
// the tree and the indexes once, however many records a replay folds into it.

#pragma once

#include <absl/container/flat_hash_set.h>

#include "engine/tables/layer.h"

namespace engine::inline libhalo {

// One thread; never blocks.
class RowsBuilder {
 public:
  // It gets a key's row in the tree, and the one that takes its place. Either may be null.
  using Observer = std::function<void(const TableRow* before, const TableRow* after)>;

  // `observer` is told of each change of the tree.
  void SetObserver(Observer observer) { observer_ = std::move(observer); }
  void ContinueFrom(const LayerPart<TableTree>& rows);

  // Returns the key's row, or null. It stays until the key is put or erased.
  const TableRow* Find(std::string_view key) const;
  void Put(TableRowPtr row);
  void Erase(std::string_view key);

  // Keeps a copy of a row that lies below, without its state.
  void Hide(const TableRow& lower);
  const TableRow* FindHidden(std::string_view key) const { return FindRowIn(hidden_, key); }

  // Moves the changed rows into the tree. Snapshot does so too.
  void Settle();
  LayerPart<TableTree> Snapshot();

 private:
  struct KeyHash {
    using is_transparent = void;
    std::size_t operator()(const auto& row) const {
      return std::hash<std::string_view>()(TableOrder::KeyOf(row));
    }
  };
  struct SameKey {
    using is_transparent = void;
    bool operator()(const auto& a, const auto& b) const {
      return TableOrder::KeyOf(a) == TableOrder::KeyOf(b);
    }
  };
  // Put replaces the row by one with the same key, which leaves the hash as it is.
  struct Changed {
    // NOLINTNEXTLINE(google-explicit-constructor): KeyHash and SameKey take it for its key.
    operator std::string_view() const { return row->key; }

    mutable TableRowPtr row;
  };

  Observer observer_;
  TableTree tree_;
  TableTree hidden_;
  absl::flat_hash_set<Changed, KeyHash, SameKey> changed_;
};

}  // namespace engine::inline libhalo
