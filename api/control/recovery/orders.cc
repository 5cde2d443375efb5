#include "api/control/recovery/orders.h"

#include "api/control/recovery/comparison.h"
#include "engine/base/status_macros.h"

namespace api::recovery {
namespace {

constexpr char kLocationRow[] = "recovery/location";
constexpr char kBackupLocation[] = "a backup";
constexpr char kAfterHold[] = "a backup in the place of a held store";

absl::StatusOr<std::string> RowOfOrder(engine::Engine& engine, OrderKind kind) {
  ASSIGN_OR_RETURN(const std::string location, engine.presence().ReadLocation(StepDeadline()));
  return (kind == OrderKind::kConfirm ? "recovery/confirm/" : "recovery/waive/") + location;
}

}  // namespace

bool Whereabouts::needs_admin() const {
  return recorded == kAfterHold;
}

absl::StatusOr<Whereabouts> ReadWhereabouts(engine::Engine& engine) {
  // If the database is replaced between these two reads, the store counts as restored.
  ASSIGN_OR_RETURN(const auto row, engine.key_value().Get(kLocationRow, StepDeadline()));
  ASSIGN_OR_RETURN(std::string location, engine.presence().ReadLocation(StepDeadline()));
  return Whereabouts{std::move(location), row ? std::optional(row->value) : std::nullopt};
}

absl::Status RecordLocation(engine::Engine& engine, const std::string& location) {
  return location.empty()
             ? engine.key_value().Delete(kLocationRow, StepDeadline())
             : engine.key_value().Put(kLocationRow, location, std::nullopt, StepDeadline());
}

absl::Status MarkAsRestored(engine::Engine& engine) {
  return RecordLocation(engine, kBackupLocation);
}

std::map<std::string, std::string> RowsOfRestore(bool needs_admin) {
  return {{kLocationRow, needs_admin ? kAfterHold : kBackupLocation}};
}

absl::Status LeaveOrder(engine::Engine& engine, OrderKind kind, const Order& order) {
  ASSIGN_OR_RETURN(const std::string key, RowOfOrder(engine, kind));
  return engine.key_value().Put(key, order.user + "\n" + order.reason, std::chrono::hours(24),
                                StepDeadline());
}

absl::StatusOr<std::optional<Order>> FindOrder(engine::Engine& engine, OrderKind kind) {
  ASSIGN_OR_RETURN(const std::string key, RowOfOrder(engine, kind));
  ASSIGN_OR_RETURN(const auto row, engine.key_value().Get(key, StepDeadline()));
  if (!row) {
    return std::nullopt;
  }
  const std::size_t end = row->value.find('\n');
  return Order{row->value.substr(0, end), row->value.substr(end + 1)};
}

absl::Status RemoveOrder(engine::Engine& engine, OrderKind kind) {
  ASSIGN_OR_RETURN(const std::string key, RowOfOrder(engine, kind));
  return engine.key_value().Delete(key, StepDeadline());
}

}  // namespace api::recovery
