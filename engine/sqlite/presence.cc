#include "engine/sqlite/presence.h"

#include "engine/base/status_macros.h"

namespace engine::sqlite::inline libhalo {
namespace {

// Formats one member of each stream as a JSON array.
std::string ArrayOf(const Replica& replica, auto member) {
  std::string items;
  for (const FoldedStream& stream : replica.streams) {
    items += (items.empty() ? "" : ",") + std::to_string(Signed(stream.*member));
  }
  return "[" + items + "]";
}

}  // namespace

absl::StatusOr<Pulse> StoredPresence::Beat(const Replica& self, Deadline deadline) {
  ASSIGN_OR_RETURN(Pulse pulse, local_.Beat(self, deadline));
  const auto store = [&pulse](Connection& connection) {
    RETURN_IF_ERROR(connection.Run("delete from halo_heartbeat"));
    for (const Replica& replica : pulse.replicas) {
      // Nothing reads the column feature_level, but the stored format has it.
      RETURN_IF_ERROR(connection.Run(
          "insert into halo_heartbeat values (? || '', ?, 3, ? || '', ? || '', ? || '', ? || '')",
          {replica.name, replica.at.micros, ArrayOf(replica, &FoldedStream::stream),
           ArrayOf(replica, &FoldedStream::position), ArrayOf(replica, &FoldedStream::fold_version),
           ArrayOf(replica, &FoldedStream::state_digest)}));
    }
    return absl::OkStatus();
  };
  if (const std::int64_t period = pulse.now.micros / 10'000'000;
      stored_period_.exchange(period) != period) {
    database_.Write(store, Deadline::After(std::chrono::milliseconds(50))).IgnoreError();
  }
  return pulse;
}

}  // namespace engine::sqlite::inline libhalo
