// StateRows keeps key-value rows and leases in `halo_kv` and `halo_leases`.

#pragma once

#include "engine/memory/rows.h"
#include "engine/sqlite/database.h"

namespace engine::sqlite::inline libhalo {

// Replaces the row, or removes it if `row` is empty.
absl::Status WriteStateRow(Connection& connection, const memory::RowKey& key,
                           const std::optional<memory::Row>& row);

// From now on nobody vouches for the store (engine/backend/verdict.h).
absl::Status MarkAsBackup(Connection& connection);

class StateRows final : public memory::Rows {
 public:
  StateRows(Database& database, const Clock& clock) : database_(database), clock_(clock) {}

  absl::Status Change(const memory::RowKey& key, const Decide& decide, Deadline deadline) override;
  absl::StatusOr<std::optional<memory::Row>> Read(const memory::RowKey& key) const override;
  absl::StatusOr<int> Sweep(int limit, Deadline deadline) override;
  Timestamp Now() const override { return clock_.Now(); }

 private:
  Database& database_;
  const Clock& clock_;
};

}  // namespace engine::sqlite::inline libhalo
