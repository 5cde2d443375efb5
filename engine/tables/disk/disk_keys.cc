#include "engine/tables/disk/disk_keys.h"

#include <algorithm>

#include "engine/base/bytes.h"

namespace engine::inline libhalo {
namespace {

constexpr char kRowKind = 'r';
constexpr char kUniqueKind = 'u';
constexpr char kPlainKind = 'p';
constexpr std::size_t kPartPrefixBytes = 1 + sizeof(std::uint32_t);
constexpr std::string_view kTerminator("\0\1", 2);

KeyInterval OnlyKey(const std::string& key) {
  return {key, key + '\0'};
}

}  // namespace

std::string_view FilterKeyOf(std::string_view key) {
  if (key.starts_with(kRowKind)) {
    return key;
  }
  const std::size_t end =
      key.starts_with(kUniqueKind) ? key.find(kTerminator, kPartPrefixBytes) : key.npos;
  return end == key.npos ? "" : key.substr(0, end + kTerminator.size());
}

KeyInterval KeysWithPrefix(std::string prefix) {
  std::string end = prefix.substr(0, prefix.find_last_not_of('\xFF') + 1);
  end.back() = static_cast<char>(static_cast<unsigned char>(end.back()) + 1);
  return {std::move(prefix), std::move(end)};
}

PartKeys::PartKeys(const TableSpec& table, TablePart part)
    : prefix_(1, kRowKind), is_index_(part.is_index) {
  if (is_index_) {
    prefix_[0] = table.indexes[part.slot].definition().is_unique ? kUniqueKind : kPlainKind;
  }
  AppendU32(static_cast<std::uint32_t>(part.slot), prefix_);
}

std::string PartKeys::Escaped(std::string_view index_key) const {
  std::string escaped = prefix_;
  for (std::size_t zero = 0; (zero = index_key.find('\0')) != std::string_view::npos;
       index_key.remove_prefix(zero + 1)) {
    escaped.append(index_key.substr(0, zero + 1)).push_back('\xFF');
  }
  escaped.append(index_key);
  return escaped;
}

std::string PartKeys::KeyOf(std::string_view index_key, std::string_view key) const {
  std::string whole = Escaped(index_key);
  whole.append(is_index_ ? kTerminator : "").append(key);
  return whole;
}

KeyInterval PartKeys::Select(OptionalIndexKey index_key, const Range& range) const {
  const bool has_row_keys = !is_index_ || index_key.has_value();
  const auto keys_at = [&](std::string_view bound, std::string_view row) {
    if (has_row_keys) {
      return OnlyKey(KeyOf(index_key.value_or(""), bound));
    }
    return row.empty() ? KeysWithPrefix(KeyOf(bound, "")) : OnlyKey(KeyOf(bound, row));
  };
  KeyInterval keys = KeysWithPrefix(has_row_keys ? KeyOf(index_key.value_or(""), range.prefix)
                                                 : Escaped(range.prefix));
  const auto skip = [&](const std::string& up_to, const std::string& down_to) {
    if (range.descending) {
      keys.end = std::min(keys.end, down_to);
    } else {
      keys.begin = std::max(keys.begin, up_to);
    }
  };
  if (!range.from.empty()) {
    const KeyInterval first = keys_at(range.from, "");
    skip(first.begin, first.end);
  }
  if (!range.after.empty()) {
    const KeyInterval passed = keys_at(range.after, range.after_row);
    skip(passed.end, passed.begin);
  }
  return keys;
}

DiskScan PartKeys::ScanOf(OptionalIndexKey index_key, const Range& range) const {
  return {.descending = range.descending,
          .has_one_filter_key = prefix_[0] == kUniqueKind && index_key.has_value(),
          .fills_cache = !range.forgets_rows};
}

std::string_view PartKeys::Split(std::string_view disk_key, std::string& index_key) const {
  disk_key.remove_prefix(std::min(disk_key.size(), prefix_.size()));
  index_key.clear();
  for (bool has_ended = !is_index_; !has_ended;) {
    const std::size_t zero = std::min(disk_key.find('\0'), disk_key.size());
    has_ended = zero == disk_key.size() || disk_key.substr(zero).starts_with(kTerminator);
    index_key.append(disk_key.substr(0, has_ended ? zero : zero + 1));
    disk_key.remove_prefix(std::min(disk_key.size(), zero + 2));
  }
  return disk_key;
}

}  // namespace engine::inline libhalo
