#include "engine/sqlite/state_rows.h"

#include "engine/backend/verdict.h"
#include "engine/base/status_macros.h"

namespace engine::sqlite::inline libhalo {
namespace {

absl::Status FindStateRow(Connection& connection, const memory::RowKey& key,
                          std::optional<memory::Row>& found) {
  const char* const sql =
      key.table == memory::Table::kLeases
          ? "select holder, token, expires_at from halo_leases where name = cast(? as text)"
          : "select value, number, expires_at from halo_kv where key = ?";
  return connection.Run(sql, {key.key}, [&found](ResultRow& row) {
    found = {std::string(row.Bytes(0)), row.Number<std::uint64_t>(1),
             row.IsNull(2) ? std::nullopt : std::optional(Timestamp{row.Number(2)})};
  });
}

}  // namespace

absl::Status WriteStateRow(Connection& connection, const memory::RowKey& key,
                           const std::optional<memory::Row>& row) {
  if (!row.has_value()) {
    // Leases are never removed.
    return connection.Run("delete from halo_kv where key = ?", {key.key});
  }
  const char* const sql = key.table == memory::Table::kLeases
                              ? "replace into halo_leases values (cast(? as text), ?, ?, ?)"
                              : "replace into halo_kv values (?, ?, ?, ?)";
  const Value expiry = row->expires_at.has_value() ? Value(row->expires_at->micros) : Value();
  return connection.Run(sql, {key.key, row->value, Signed(row->number), expiry});
}

absl::Status MarkAsBackup(Connection& connection) {
  return WriteStateRow(connection, {.key = kLocationRow},
                       memory::Row{.value = kBackupLocation, .expires_at = {}});
}

absl::Status StateRows::Change(const memory::RowKey& key, const Decide& decide, Deadline deadline) {
  const auto change = [&](Connection& connection) {
    std::optional<memory::Row> row;
    RETURN_IF_ERROR(FindStateRow(connection, key, row));
    const memory::Verdict verdict = decide(row.has_value() ? &*row : nullptr, Now());
    return verdict.changes ? WriteStateRow(connection, key, verdict.row) : absl::OkStatus();
  };
  const absl::Status status = database_.Write(change, deadline);
  return absl::IsUnknown(status) ? database_.CheckWritable() : status;
}

absl::StatusOr<std::optional<memory::Row>> StateRows::Read(const memory::RowKey& key) const {
  std::optional<memory::Row> row;
  RETURN_IF_ERROR(
      database_.Read([&](Connection& reader) { return FindStateRow(reader, key, row); }));
  return row;
}

absl::StatusOr<int> StateRows::Sweep(int limit, Deadline deadline) {
  return database_.Change(
      "delete from halo_kv where rowid in "
      "(select rowid from halo_kv where expires_at <= ? order by expires_at limit ?)",
      {Now().micros, limit}, deadline);
}

}  // namespace engine::sqlite::inline libhalo
