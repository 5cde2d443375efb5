#include "engine/memory/rows.h"

namespace engine::memory::inline libhalo {

absl::Status MemoryRows::Change(const RowKey& key, const Decide& decide, Deadline) {
  MutexLock lock(mutex_);
  const auto found = rows_.find(key);
  Verdict verdict = decide(found == rows_.end() ? nullptr : &found->second, clock_.Now());
  if (verdict.changes && found != rows_.end()) {
    expiries_.erase({found->second.expires_at.value_or(Timestamp{}), key});
    rows_.erase(found);
  }
  if (verdict.changes && verdict.row.has_value()) {
    if (key.table == Table::kKeyValue && verdict.row->expires_at.has_value()) {
      expiries_.emplace(*verdict.row->expires_at, key);
    }
    rows_.emplace(key, *std::move(verdict.row));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<Row>> MemoryRows::Read(const RowKey& key) const {
  MutexLock lock(mutex_);
  const auto found = rows_.find(key);
  return found == rows_.end() ? std::nullopt : std::optional(found->second);
}

absl::StatusOr<int> MemoryRows::Sweep(int limit, Deadline) {
  MutexLock lock(mutex_);
  const Timestamp now = clock_.Now();
  int removed = 0;
  for (; removed != limit && !expiries_.empty() && expiries_.begin()->first <= now; ++removed) {
    rows_.erase(expiries_.begin()->second);
    expiries_.erase(expiries_.begin());
  }
  return removed;
}

}  // namespace engine::memory::inline libhalo
