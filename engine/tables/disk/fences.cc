#include "engine/tables/disk/fences.h"

#include <algorithm>

#include "engine/base/bytes.h"
#include "engine/tables/disk/disk_keys.h"

namespace engine::inline libhalo {
namespace {

std::string SavedKeyOfFence(std::string_view key) {
  return std::string(kFenceKeyPrefix).append(key);
}

}  // namespace

absl::StatusOr<Fences> Fences::Load(const DiskSnapshot& disk, const KeyInterval& all) {
  Fences loaded(all.end);
  bool is_whole = true;
  RETURN_IF_ERROR(disk.Scan({SavedKeyOfFence(all.begin), SavedKeyOfFence(all.end)},
                            {.fills_cache = false},
                            [&](std::string_view key, std::string_view value) {
                              is_whole = value.size() == sizeof(std::uint64_t);
                              key.remove_prefix(kFenceKeyPrefix.size());
                              loaded.Append(std::string(key), is_whole ? ReadU64(value) : 0);
                              return is_whole;
                            }));
  if (loaded.fences_.empty()) {
    loaded.Append(all.begin, 0);
  }
  if (!is_whole || loaded.fences_.front().key != all.begin) {
    return DiskFaultError(DiskFault::kDamage, "its counts are damaged");
  }
  return loaded;
}

void Fences::Append(std::string key, std::size_t keys) {
  const std::size_t before = fences_.empty() ? 0 : fences_.back().keys_before + fences_.back().keys;
  fences_.push_back({std::move(key), keys, before});
}

void Fences::AppendAndSave(std::string key, std::size_t keys, DiskBatch& batch) {
  batch.push_back({DiskChange::Kind::kPut, SavedKeyOfFence(key)});
  AppendU64(keys, batch.back().value);
  Append(std::move(key), keys);
}

std::pair<std::size_t, std::size_t> Fences::Around(const KeyInterval& keys) const {
  const auto after_first = std::ranges::upper_bound(fences_, keys.begin, {}, &Fence::key);
  const auto after_last =
      after_first == fences_.end() || keys.end <= after_first->key
          ? after_first
          : std::ranges::lower_bound(after_first, fences_.end(), keys.end, {}, &Fence::key);
  return {after_first - fences_.begin() - 1, after_last - fences_.begin() - 1};
}

absl::StatusOr<std::size_t> Fences::CountIn(std::size_t fence, const KeyInterval& keys,
                                            CountKeys count_keys) const {
  const Fence& start = fences_[fence];
  if (start.keys == 0 || (keys.begin <= start.key && keys.end >= EndOf(fence))) {
    return start.keys;
  }
  return count_keys({std::max(keys.begin, start.key), std::min(keys.end, EndOf(fence))});
}

absl::StatusOr<std::size_t> Fences::Count(const KeyInterval& keys, CountKeys count_keys) const {
  const auto [first, last] = Around(keys);
  ASSIGN_OR_RETURN(const std::size_t in_first, CountIn(first, keys, count_keys));
  if (first == last) {
    return in_first;
  }
  ASSIGN_OR_RETURN(const std::size_t in_last, CountIn(last, keys, count_keys));
  return in_first + (fences_[last].keys_before - fences_[first + 1].keys_before) + in_last;
}

KeyInterval Fences::Trim(KeyInterval keys) const {
  if (keys.empty()) {
    return keys;
  }
  const auto [first, last] = Around(keys);
  if (fences_[first].keys == 0) {
    keys.begin = EndOf(first);
  }
  if (fences_[last].keys == 0) {
    keys.end = fences_[last].key;
  }
  return keys;
}

Landmark Fences::Before(std::size_t rank) const {
  const Fence& fence = *std::prev(std::ranges::upper_bound(fences_, rank, {}, &Fence::keys_before));
  return {fence.key, fence.keys_before};
}

absl::StatusOr<Fences> Fences::After(const DiskSnapshot& disk, std::span<const KeyChange> changes,
                                     std::size_t gap, DiskBatch& batch) const {
  Fences next(end_);
  next.fences_.reserve(fences_.size());
  for (std::size_t i = 0; i < fences_.size(); ++i) {
    const Fence& fence = fences_[i];
    const auto later = std::ranges::find_if(
        changes, [this, i](const KeyChange& change) { return change.key >= EndOf(i); });
    const std::span<const KeyChange> own(changes.begin(), later);
    changes = changes.subspan(own.size());
    const auto added = static_cast<std::size_t>(std::ranges::count_if(own, &KeyChange::is_added));
    const std::size_t keys = fence.keys + added - (own.size() - added);
    if (keys > 2 * gap) {
      RETURN_IF_ERROR(next.AppendSplit(disk, {fence.key, EndOf(i)}, keys, own, gap, batch));
    } else if (keys == 0 && i > 0 && next.fences_.back().keys == 0) {
      batch.push_back({DiskChange::Kind::kRemove, SavedKeyOfFence(fence.key)});
    } else if (keys != fence.keys || i == 0) {
      next.AppendAndSave(fence.key, keys, batch);
    } else {
      next.Append(fence.key, keys);
    }
  }
  return next;
}

absl::Status Fences::AppendSplit(const DiskSnapshot& disk, const KeyInterval& interval,
                                 std::size_t total, std::span<const KeyChange> changes,
                                 std::size_t gap, DiskBatch& batch) {
  // The last piece takes the rest, so the scan can end where it begins.
  const std::size_t last_start = (total / gap - 1) * gap;
  std::string start = interval.begin;
  std::size_t rank = 0;
  const auto pass = [&](std::string_view key) {
    if (rank > 0 && rank % gap == 0 && rank <= last_start) {
      AppendAndSave(std::exchange(start, key), gap, batch);
    }
    ++rank;
  };
  RETURN_IF_ERROR(disk.Scan(
      interval, {.fills_cache = false}, [&](std::string_view key, std::string_view /*value*/) {
        for (; !changes.empty() && changes.front().key < key; changes = changes.subspan(1)) {
          pass(changes.front().key);
        }
        if (!changes.empty() && changes.front().key == key) {
          changes = changes.subspan(1);  // The flush removes it.
        } else {
          pass(key);
        }
        return rank <= last_start;
      }));
  std::ranges::for_each(changes, pass, &KeyChange::key);
  if (rank <= last_start) {
    return DiskFaultError(DiskFault::kDamage, "it has fewer keys than it has counted");
  }
  AppendAndSave(std::move(start), total - last_start, batch);
  return absl::OkStatus();
}

}  // namespace engine::inline libhalo
