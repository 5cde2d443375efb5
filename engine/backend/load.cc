#include "engine/backend/load.h"

namespace engine::inline libhalo {

std::string SideTable::ColumnList() const {
  std::string list;
  for (const Column& column : columns) {
    list.append(list.empty() ? "" : ", ").append(column.name);
  }
  return list;
}

std::span<const SideTable> SideTables() {
  using enum SideTable::Type;
  static const SideTable tables[] = {
      {"halo_budget_buckets",
       "budget-buckets",
       {{"budget", kBytes},
        {"key", kBytes},
        {"start", kTime},
        {"expires_at", kTime},
        {"nano_usd", kInteger},
        {"tokens", kInteger}}},
      {"halo_budget_batches", "budget-batches", {{"id", kBytes}, {"expires_at", kTime}}, true},
      {"halo_budget_reservations",
       "budget-reservations",
       {{"id", kBytes},
        {"budget", kBytes},
        {"key", kBytes},
        {"expires_at", kTime},
        {"nano_usd", kInteger},
        {"tokens", kInteger}},
       true},
      {"halo_kv",
       "key-value-rows",
       {{"key", kBytes}, {"value", kBytes}, {"number", kInteger}, {"expires_at", kTime}},
       true},
      {"halo_idempotency",
       "idempotency-keys",
       {{"key", kBytes}, {"request", kBytes}, {"answer", kBytes}, {"tx", kInteger}, {"at", kTime}}},
  };
  return tables;
}

absl::Status TargetNotEmptyError(const std::string& detail) {
  return absl::AlreadyExistsError("target database is not empty: " + detail);
}

}  // namespace engine::inline libhalo
