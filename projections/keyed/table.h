// KeyedTable: the entries of one table of a keyed stream, with their indexes and digest.

#pragma once

#include <algorithm>
#include <iterator>
#include <vector>

#include "engine/base/persistent_tree.h"
#include "projections/keyed/spec.h"

namespace projections {

template <class Order>
using OrderedTree = engine::PersistentTree<typename Order::Key, Order>;

template <class Spec, class Orders = typename Spec::Orders>
class KeyedTable;

// One thread; never blocks.
template <class Spec, class Primary, class... Indexes>
class KeyedTable<Spec, std::tuple<Primary, Indexes...>> {
 public:
  using Entry = typename Spec::Entry;
  using Snapshots = std::tuple<typename OrderedTree<Primary>::Snapshots,
                               typename OrderedTree<Indexes>::Snapshots...>;

  std::uint64_t digest() const { return digest_; }
  std::size_t counted() const { return counted_; }
  bool Has(std::string_view key) const { return rows_.Find(Primary::ProbeOf(key)) != nullptr; }
  // The entries as they are now, without their indexes.
  typename OrderedTree<Primary>::Snapshots Rows() { return rows_.Snapshot(); }

  // Takes over the entries of `image`, of which about `changes` will change. digest() and counted()
  // then tell the difference from the image, modulo 2^64.
  void ContinueFrom(const auto& image, std::size_t changes) {
    rows_.ContinueFrom(image.template tree<Primary>());
    (index<Indexes>().ContinueFrom(image.template tree<Indexes>()), ...);
    unpublished_ = changes >= ChangesWorthRebuilding() ? changes : 0;
  }

  // Replaces the key's entry; a null `entry` removes it.
  void Set(std::string_view key, std::shared_ptr<const Entry> entry, auto& shared) {
    const auto* row = rows_.Find(Primary::ProbeOf(key));
    // The old entry must outlive its keys in the indexes.
    const std::shared_ptr<const Entry> old = row == nullptr ? nullptr : row->entry;
    if (KeepsIndexes()) {
      (Reindex<Indexes>(old.get(), entry.get(), shared), ...);
    }
    if (old != nullptr) {
      digest_ -= old->digest();
      counted_ -= Spec::IsCounted(*old) ? 1 : 0;
    }
    if (entry == nullptr) {
      rows_.Erase(Primary::ProbeOf(key));
      return;
    }
    digest_ += entry->digest();
    counted_ += Spec::IsCounted(*entry) ? 1 : 0;
    rows_.Insert(Primary::RowOf(key, std::move(entry)));
  }

  Snapshots Publish(auto& shared) {
    if (std::exchange(indexes_dropped_, false)) {
      (Rebuild<Indexes>(shared), ...);
    }
    unpublished_ = 0;
    return {rows_.Snapshot(), index<Indexes>().Snapshot()...};
  }

 private:
  template <class Index>
  OrderedTree<Index>& index() {
    return std::get<OrderedTree<Index>>(indexes_);
  }

  // Once a quarter of the table has changed, as in a replay, it is cheaper to drop the indexes and
  // rebuild them in Publish.
  std::size_t ChangesWorthRebuilding() const {
    constexpr std::size_t kAlwaysIndexed = 1000;
    return kAlwaysIndexed + (rows_.size() / 4);
  }

  // Counts a change.
  bool KeepsIndexes() {
    if (!indexes_dropped_ && ++unpublished_ >= ChangesWorthRebuilding()) {
      indexes_dropped_ = true;
      (index<Indexes>().Clear(), ...);
    }
    return !indexes_dropped_;
  }

  // A key that keeps its place is overwritten, which saves the erase.
  template <class Index>
  void Reindex(const Entry* old, const Entry* added, auto& shared) {
    auto keys = added == nullptr ? IndexKeys<typename Index::Key>() : Index::KeysOf(*added, shared);
    if (old != nullptr) {
      std::sort(keys.data(), keys.data() + keys.size(), Index{});
      for (const auto& key : Index::KeysOf(*old, shared)) {
        if (!std::binary_search(keys.begin(), keys.end(), key, Index{})) {
          index<Index>().Erase(key);
        }
      }
    }
    for (const auto& key : keys) {
      index<Index>().Insert(key);
    }
  }

  // Keys that are inserted in order fill the tree's nodes.
  template <class Index>
  void Rebuild(auto& shared) {
    std::vector<typename Index::Key> keys;
    for (const auto& row : rows_.Snapshot()) {
      std::ranges::copy(Index::KeysOf(*row.entry, shared), std::back_inserter(keys));
    }
    std::sort(keys.data(), keys.data() + keys.size(), Index{});
    for (const auto& key : keys) {
      index<Index>().Insert(key);
    }
  }

  OrderedTree<Primary> rows_;
  std::tuple<OrderedTree<Indexes>...> indexes_;
  std::uint64_t digest_ = 0;
  std::size_t counted_ = 0;
  std::size_t unpublished_ = 0;
  bool indexes_dropped_ = false;
};

}  // namespace projections
