// The key-value rows by which an admin's decisions reach a server that is not running yet
// (docs/internals/lost-writes.md).
//
// Thread-safe. All calls block, and fail as the store does.

#pragma once

#include <optional>
#include <string>

#include "engine/backend/engine.h"

namespace api::recovery {

// An admin leaves an order in the store with `halo recover confirm` or `waive`. The first has taken
// effect already, and only asks for its audit entry.
struct Order {
  std::string user;
  std::string reason;
};
enum class OrderKind : std::uint8_t { kConfirm, kWaive };

// An order holds only at its location, and lapses after a day, so that no backup brings it back.
absl::Status LeaveOrder(engine::Engine& engine, OrderKind kind, const Order& order);
absl::StatusOr<std::optional<Order>> FindOrder(engine::Engine& engine, OrderKind kind);
absl::Status RemoveOrder(engine::Engine& engine, OrderKind kind);

// Works as engine::ConfirmHistoryByHand, at the store's present time.
absl::StatusOr<bool> ConfirmStore(engine::Engine& engine);

}  // namespace api::recovery
