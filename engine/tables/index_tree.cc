#include "engine/tables/index_tree.h"

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/status_message.h"

namespace engine::inline libhalo {

// A key that has a zero byte comes after all rows of the key that ends there.
EntryHead::EntryHead(std::string_view key, std::string_view row) {
  const std::size_t zero = key.find('\0');
  const std::size_t rest = key.copy(bytes_.data(), std::min(zero, kBytes)) + 1;
  if (rest < kBytes && zero == std::string_view::npos) {
    row.copy(&bytes_[rest], kBytes - rest);
  } else if (rest < kBytes) {
    std::fill(bytes_.begin() + rest, bytes_.end(), '\xFF');
  }
}

IndexProbe::IndexProbe(KeyBound key, KeyBound row)
    : key_(key),
      row_(row),
      head_(key.text, row.text),
      head_bytes_(std::min(key.text.find('\0'),
                           key.text.size() + (key.is_prefix ? 0 : 1 + row.text.size()))) {}

absl::Status FaultOf(const IndexEntry& entry) {
  if (GUARD("library.index-complete", !entry.key->empty())) {
    return absl::OkStatus();
  }
  return absl::DataLossError(absl::StrFormat("an index refuses the state after record %d: %s",
                                             Raw(entry.row->position),
                                             MessageOf(entry.row->index_fault)));
}

absl::Status CheckComplete(const IndexTree::Snapshots& entries) {
  return entries.empty() ? absl::OkStatus() : FaultOf(*entries.begin());
}

IndexBuilder::IndexBuilder(const TableSpec& table, std::size_t slot, const IndexImage& image)
    : slot_(slot), is_unique_(table.indexes[slot].definition().is_unique) {
  entries_.ContinueFrom(image.entries);
  clashes_.ContinueFrom(image.clashes);
}

void IndexBuilder::Replace(const TableRow* before, const TableRow* after) {
  if (before != nullptr) {
    for (const RowIndexKey& old : before->index_keys) {
      if (old.index == slot_ && (after == nullptr || !after->Has(old))) {
        entries_.Erase(IndexEntry(old.key, *before));
        CountClash(old.key, -1);
      }
    }
  }
  if (after != nullptr) {
    for (const RowIndexKey& own : after->index_keys) {
      if (own.index != slot_) {
        continue;
      }
      if (before == nullptr || !before->Has(own)) {
        CountClash(own.key, 1);
      }
      entries_.Insert({own.key, *after});
    }
  }
}

void IndexBuilder::CountClash(const std::string& key, int change) {
  if (!is_unique_ || key.empty() || entries_.Find(IndexProbe{{key}}) == nullptr) {
    return;
  }
  SharedKey shared{key, 1};
  if (const SharedKey* known = clashes_.Find(shared)) {
    shared.rows = known->rows;
  }
  shared.rows += change;
  if (shared.rows > 1) {
    clashes_.Insert(std::move(shared));
  } else {
    clashes_.Erase(shared);
  }
}

}  // namespace engine::inline libhalo
