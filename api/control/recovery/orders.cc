#include "api/control/recovery/orders.h"

#include "api/control/recovery/comparison.h"
#include "engine/backend/verdict.h"
#include "engine/base/status_macros.h"
#include "engine/compaction/trusted_clock.h"

namespace api::recovery {
namespace {

absl::StatusOr<std::string> RowOfOrder(engine::Engine& engine, OrderKind kind) {
  ASSIGN_OR_RETURN(const engine::Whereabouts store,
                   engine.presence().ReadWhereabouts(StepDeadline()));
  return (kind == OrderKind::kConfirm ? "recovery/confirm/" : "recovery/waive/") + store.location;
}

}  // namespace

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

absl::StatusOr<bool> ConfirmStore(engine::Engine& engine) {
  ASSIGN_OR_RETURN(const engine::Timestamp now, engine::ClockStore::Of(engine).now(StepDeadline()));
  return engine::ConfirmHistoryByHand(engine, now, StepDeadline());
}

}  // namespace api::recovery
