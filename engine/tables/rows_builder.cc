#include "engine/tables/rows_builder.h"

#include <algorithm>

namespace engine::inline libhalo {

void RowsBuilder::ContinueFrom(const LayerPart<TableTree>& rows) {
  changed_.clear();
  tree_.ContinueFrom(rows.own);
  hidden_.ContinueFrom(rows.hidden);
}

const TableRow* RowsBuilder::Find(std::string_view key) const {
  const auto found = changed_.find(key);
  return found == changed_.end() ? FindRowIn(tree_, key) : found->row.get();
}

void RowsBuilder::Put(TableRowPtr row) {
  if (const auto found = changed_.find(std::string_view(row->key)); found != changed_.end()) {
    found->row = std::move(row);
  } else {
    changed_.insert(Changed{std::move(row)});
  }
}

void RowsBuilder::Erase(std::string_view key) {
  const std::optional<TableRowPtr> erased = tree_.Erase(key);  // `key` may point into it.
  if (erased && observer_) {
    observer_(erased->get(), nullptr);
  }
  changed_.erase(key);
}

void RowsBuilder::Hide(const TableRow& lower) {
  auto copy = std::make_shared<TableRow>(lower);
  copy->state = nullptr;
  hidden_.Insert(std::move(copy));
}

// Keys that enter the tree in order fill its nodes.
void RowsBuilder::Settle() {
  std::vector<TableRowPtr> rows;
  rows.reserve(changed_.size());
  for (const Changed& changed : changed_) {
    rows.push_back(std::move(changed.row));
  }
  changed_.clear();
  std::ranges::sort(rows, TableOrder());
  for (TableRowPtr& row : rows) {
    if (observer_) {
      observer_(FindRowIn(tree_, row->key), row.get());
    }
    tree_.Insert(std::move(row));
  }
}

LayerPart<TableTree> RowsBuilder::Snapshot() {
  Settle();
  return {tree_.Snapshot(), hidden_.Snapshot()};
}

}  // namespace engine::inline libhalo
