// The key-value rows by which a restore is noticed, and by which an admin's decisions reach a
// server that is not running yet (docs/internals/lost-writes.md). Backups copy these rows.
//
// Thread-safe. All calls block, and fail as the store does.

#pragma once

#include <map>
#include <optional>
#include <string>

#include "engine/backend/engine.h"

namespace api::recovery {

// Where the store is, and where a server has last vouched for it.
struct Whereabouts {
  bool is_restored() const { return recorded.has_value() && *recorded != location; }
  bool needs_admin() const;

  std::string location;
  std::optional<std::string> recorded;
};
absl::StatusOr<Whereabouts> ReadWhereabouts(engine::Engine& engine);
// From now on the store counts as not restored, for as long as it stays at `location`.
absl::Status RecordLocation(engine::Engine& engine, const std::string& location);
// A data directory has no location, so whoever knows of its restore marks it.
absl::Status MarkAsRestored(engine::Engine& engine);
// Returns that mark as key-value rows. If the backup replaces a held store, no state of that store
// may answer for it, so it `needs_admin`.
std::map<std::string, std::string> RowsOfRestore(bool needs_admin);

// An admin leaves an order in the store with `halo recover confirm` or `waive`.
struct Order {
  std::string user;
  std::string reason;
};
enum class OrderKind : std::uint8_t { kConfirm, kWaive };

// An order holds only at its location, and lapses after a day, so that no backup brings it back.
absl::Status LeaveOrder(engine::Engine& engine, OrderKind kind, const Order& order);
absl::StatusOr<std::optional<Order>> FindOrder(engine::Engine& engine, OrderKind kind);
absl::Status RemoveOrder(engine::Engine& engine, OrderKind kind);

}  // namespace api::recovery
