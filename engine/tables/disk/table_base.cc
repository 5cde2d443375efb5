#include "engine/tables/disk/table_base.h"

#include <algorithm>

#include "engine/tables/disk/disk_values.h"

namespace engine::inline libhalo {
namespace {

// A walk reads pages, so that no visit holds the store open. Each page is longer than the last.
constexpr std::size_t kFirstPageKeys = 64;
constexpr std::size_t kLargestPageKeys = 4096;
constexpr std::size_t kLargestPageBytes = std::size_t{1} << 20;

// Leaves those of `keys` that a scan in that direction meets after `key`.
void KeepAfter(std::string_view key, bool descending, KeyInterval& keys) {
  if (descending) {
    keys.end = key;
  } else {
    keys.begin.assign(key).push_back('\0');
  }
}

// The keys and values of one scan, in one buffer.
class DiskPage {
 public:
  // It adds the long gaps that it passes to `gaps`.
  absl::Status Read(const DiskSnapshot& disk, const KeyInterval& keys, DiskScan how,
                    std::size_t limit, KnownGaps& gaps) {
    bytes_.clear();
    ends_.assign(1, 0);
    is_full_ = false;
    std::vector<std::size_t> long_gaps;
    how.long_gaps = &long_gaps;
    RETURN_IF_ERROR(disk.Scan(keys, how, [&](std::string_view key, std::string_view value) {
      ends_.push_back(bytes_.append(key).size());
      ends_.push_back(bytes_.append(value).size());
      is_full_ = size() == limit || bytes_.size() >= kLargestPageBytes;
      return !is_full_;
    }));
    for (const std::size_t visited : long_gaps) {
      KeyInterval gap = keys;
      if (visited > 0) {
        KeepAfter(key(visited - 1), how.descending, gap);
      }
      if (visited < size()) {
        KeepAfter(key(visited), !how.descending, gap);
      }
      gaps.Add(std::move(gap));
    }
    return absl::OkStatus();
  }

  bool is_full() const { return is_full_; }
  std::size_t size() const { return ends_.size() / 2; }
  std::string_view key(std::size_t i) const { return Text(2 * i); }
  std::string_view value(std::size_t i) const { return Text(2 * i + 1); }

 private:
  std::string_view Text(std::size_t i) const {
    return std::string_view(bytes_).substr(ends_[i], ends_[i + 1] - ends_[i]);
  }

  std::string bytes_;
  std::vector<std::size_t> ends_;
  bool is_full_ = false;
};

}  // namespace

absl::StatusOr<std::shared_ptr<const TableBase>> TableBase::Load(
    TableSpecPtr table, std::shared_ptr<const DiskSnapshot> disk,
    std::shared_ptr<FolderStatus> status, const std::vector<std::size_t>& saved_slots) {
  auto base = std::make_shared<TableBase>();
  for (const bool is_index : {false, true}) {
    const std::size_t slots = is_index ? table->indexes.size() : 1 + table->derived.size();
    for (std::size_t slot = 0; slot < slots; ++slot) {
      PartKeys keys(*table, {is_index, is_index || saved_slots.empty() ? slot : saved_slots[slot]});
      ASSIGN_OR_RETURN(Fences fences, Fences::Load(*disk, keys.All()));
      (is_index ? base->indexes : base->tables).push_back({std::move(keys), std::move(fences)});
    }
  }
  base->table = std::move(table);
  base->disk = std::move(disk);
  base->status = std::move(status);
  return base;
}

absl::StatusOr<TableRowPtr> TableBase::Decode(std::size_t slot, std::string_view key,
                                              std::string_view value) const {
  absl::StatusOr<TableRowPtr> row = DecodeDiskRow(table->TableIn(slot), key, value);
  RETURN_IF_ERROR(status->Note(row.status()));
  return row;
}

absl::StatusOr<TableRowPtr> TableBase::Find(std::size_t slot, std::string_view key) const {
  status->reads.fetch_add(1, std::memory_order_relaxed);
  const absl::StatusOr<std::optional<std::string>> value =
      disk->Get(tables[slot].keys.KeyOf("", key));
  RETURN_IF_ERROR(status->Note(value.status()));
  return value->has_value() ? Decode(slot, key, **value) : TableRowPtr();
}

absl::StatusOr<TableRowPtr> TableBase::FindIndexed(std::string_view key) const {
  ASSIGN_OR_RETURN(TableRowPtr row, Find(0, key));
  if (row == nullptr) {
    return status->Note(DiskFaultError(DiskFault::kDamage, "the row of an index entry is missing"));
  }
  return row;
}

absl::Status TableBase::ScanInPages(const Fences& fences, KeyInterval keys, DiskScan how,
                                    std::size_t first_page_keys, DiskSnapshot::Visit visit) const {
  keys = fences.Trim(std::move(keys));
  DiskPage page;
  for (std::size_t limit = first_page_keys; !keys.empty();
       limit = std::min(4 * limit, kLargestPageKeys)) {
    const KeyInterval next = gaps_.TakePart(keys, how.descending);
    if (next.empty()) {
      break;
    }
    status->reads.fetch_add(1, std::memory_order_relaxed);
    RETURN_IF_ERROR(status->Note(page.Read(*disk, next, how, limit, gaps_)));
    for (std::size_t i = 0; i < page.size(); ++i) {
      if (!visit(page.key(i), page.value(i))) {
        return absl::OkStatus();
      }
    }
    if (page.is_full()) {
      KeepAfter(page.key(page.size() - 1), how.descending, keys);
    }
    keys = fences.Trim(std::move(keys));
  }
  return absl::OkStatus();
}

absl::Status TableBase::Walk(TablePart part, OptionalIndexKey index_key, const Range& range,
                             Visit visit) const {
  const Part& walked = PartOf(part);
  std::string own_index_key;
  const auto visit_saved = [&](std::string_view saved_key, std::string_view value) {
    const std::string_view key = walked.keys.Split(saved_key, own_index_key);
    const auto load = [&] {
      return part.is_index ? FindIndexed(key) : Decode(part.slot, key, value);
    };
    const VisitedRow::Loader loader = load;
    return visit({own_index_key, key, nullptr, &loader});
  };
  return ScanInPages(walked.fences, walked.keys.Select(index_key, range),
                     walked.keys.ScanOf(index_key, range),
                     std::clamp<std::size_t>(range.limit, 1, kFirstPageKeys), visit_saved);
}

absl::StatusOr<std::size_t> TableBase::Count(TablePart part, OptionalIndexKey index_key,
                                             std::string_view prefix) const {
  const Part& counted = PartOf(part);
  const Range range{.prefix = std::string(prefix)};
  const auto count_keys = [&](KeyInterval keys) -> absl::StatusOr<std::size_t> {
    std::size_t count = 0;
    const auto add = [&count](std::string_view /*key*/, std::string_view /*value*/) {
      ++count;
      return true;
    };
    RETURN_IF_ERROR(ScanInPages(counted.fences, std::move(keys),
                                counted.keys.ScanOf(index_key, range), kLargestPageKeys, add));
    return count;
  };
  return counted.fences.Count(counted.keys.Select(index_key, range), count_keys);
}

Landmark TableBase::LandmarkBefore(std::size_t slot, std::size_t rank) const {
  const Landmark fence = tables[slot].fences.Before(rank);
  std::string no_index_key;
  return {std::string(tables[slot].keys.Split(fence.key, no_index_key)), fence.rank};
}

}  // namespace engine::inline libhalo
