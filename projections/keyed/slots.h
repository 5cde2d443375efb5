// Slots maps a small number to the newest entry of a key. An index that holds this number in the
// place of the entry's address needs no change when the entry is replaced.
//
// It is a copy-on-write radix tree, and it counts edits as engine/base/persistent_tree.h does.

#pragma once

#include <array>
#include <cstdint>
#include <memory>

#include "engine/base/guard.h"

namespace projections {

using Slot = std::uint32_t;

// One thread writes, and any thread may read or drop a snapshot. It does not own the entries.
template <class Entry>
class Slots {
 public:
  Slot size() const { return size_; }

  // REQUIRES: slot < size().
  const Entry* operator[](Slot slot) const {
    const void* node = root_.get();
    for (int shift = root_shift_; shift > 0; shift -= kBits) {
      node = static_cast<const Inner*>(node)->items[(slot >> shift) % kWidth].get();
    }
    return static_cast<const Leaf*>(node)->items[slot % kWidth];
  }

  // REQUIRES: slot <= size().
  void Set(Slot slot, const Entry* entry) {
    if (slot >> root_shift_ == kWidth) {
      NodePtr taller;
      Own<Inner>(taller).items[0] = std::move(root_);
      root_ = std::move(taller);
      root_shift_ += kBits;
    }
    NodePtr* node = &root_;
    for (int shift = root_shift_; shift > 0; shift -= kBits) {
      node = &Own<Inner>(*node).items[(slot >> shift) % kWidth];
    }
    Own<Leaf>(*node).items[slot % kWidth] = entry;
    size_ += slot == size_ ? 1 : 0;
  }

  // Later writes to this object, or to a copy of the snapshot, leave the snapshot as it is.
  Slots Snapshot() {
    ++edit_;
    return *this;
  }

 private:
  static constexpr int kBits = 5;
  static constexpr Slot kWidth = 1U << kBits;
  template <class Item>
  struct Node {
    std::uint64_t edit = 0;
    std::array<Item, kWidth> items = {};
  };
  using NodePtr = std::shared_ptr<void>;
  using Inner = Node<NodePtr>;
  using Leaf = Node<const Entry*>;

  template <class NodeType>
  NodeType& Own(NodePtr& node) {
    const auto* old = static_cast<const NodeType*>(node.get());
    if (old == nullptr || GUARD_AGAINST("slots.copy", old->edit != edit_)) {
      auto own = old == nullptr ? std::make_shared<NodeType>() : std::make_shared<NodeType>(*old);
      own->edit = edit_;
      node = std::move(own);
    }
    return *static_cast<NodeType*>(node.get());
  }

  NodePtr root_;
  int root_shift_ = 0;
  Slot size_ = 0;
  std::uint64_t edit_ = 0;
};

}  // namespace projections
