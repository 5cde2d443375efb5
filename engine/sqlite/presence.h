// StoredPresence shows in `halo_heartbeat` who serves the store.
//
// All replicas are in this process, so the answers come from memory. The table follows every ten
// seconds, and a full disk does not fail a heartbeat, on which the kill list depends.

#pragma once

#include <atomic>

#include "engine/backend/local_presence.h"
#include "engine/sqlite/database.h"

namespace engine::sqlite::inline libhalo {

class StoredPresence final : public Presence {
 public:
  StoredPresence(Database& database, const Clock& clock, const Origin& origin)
      : database_(database), local_(clock, origin) {}

  absl::StatusOr<Life> NoteLife(Deadline deadline) override { return local_.NoteLife(deadline); }
  absl::StatusOr<Pulse> Beat(const Replica& self, Deadline deadline) override;

 private:
  Database& database_;
  LocalPresence local_;
  std::atomic<std::int64_t> stored_period_ = -1;
};

}  // namespace engine::sqlite::inline libhalo
