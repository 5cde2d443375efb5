// IndexBuilder keeps the entries of one index in the uppermost layer, while its rows change.

#pragma once

#include "engine/tables/seen_keys.h"

namespace engine::inline libhalo {

// A key of a unique index that several rows have.
struct SharedKey {
  std::string key;
  std::size_t rows;
};
struct SharedKeyOrder {
  bool operator()(const SharedKey& a, const SharedKey& b) const { return a.key < b.key; }
};
using SharedKeyTree = PersistentTree<SharedKey, SharedKeyOrder, 16>;

// What is wrong with an index in all layers together.
struct IndexFaults {
  SharedKeyTree::Snapshots clashes;
  std::size_t refused = 0;  // The index has refused this many states. Their entries have no key.
};

// One thread. It blocks and fails only if it reads the disk.
class IndexBuilder {
 public:
  // It goes on from these entries and faults of the index `slot`.
  IndexBuilder(std::size_t slot, const LayerPart<IndexTree>& entries, const IndexFaults& faults,
               bool counts_clashes);

  // The caller keeps `before` alive during the call, and `after` and `lower` for as long as their
  // entries are used.
  struct Replacement {
    const TableRow* before = nullptr;  // It is the key's row in this layer.
    const TableRow* lower = nullptr;   // Or else this one lies below, and is hidden now.
    const TableRow* after = nullptr;
  };
  // `seen` may be null.
  absl::Status Replace(const Replacement& rows, const RowSource* below, SeenKeys* seen = nullptr);

  bool has_faults() const { return refused_ > 0 || clashes_.size() > 0; }

  LayerPart<IndexTree> Snapshot() { return {entries_.Snapshot(), hidden_.Snapshot()}; }
  IndexFaults SnapshotFaults() { return {clashes_.Snapshot(), refused_}; }

 private:
  // Call this one before a row gets the key.
  absl::Status NoteGain(const std::string& key, const RowSource* below, SeenKeys* seen);
  void NoteLoss(const std::string& key);

  const std::size_t slot_;
  const bool counts_clashes_;
  IndexTree entries_;
  IndexTree hidden_;
  SharedKeyTree clashes_;
  std::size_t refused_;
};

}  // namespace engine::inline libhalo
