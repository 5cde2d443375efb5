// The verdict says who vouches that a store has the newest history. Three key-value rows keep it,
// so it binds every process (docs/internals/lost-writes.md#who-vouches).
//
// Thread-safe. All calls that take a store block, and fail as it does.

#pragma once

#include <cstdint>
#include <string>

#include "engine/backend/engine.h"
#include "engine/health.h"

namespace engine::inline libhalo {

// This row has the location at which somebody has last vouched for the store. With any other text,
// such as kBackupLocation, nobody does. A store without the row is whole.
inline constexpr char kLocationRow[] = "recovery/location";
inline constexpr char kBackupLocation[] = "a backup";

enum class Witness : std::uint8_t { kNobody, kDatabase, kProcess, kPerson };

struct Verdict {
  HistoryState state() const;

  Whereabouts whereabouts;
  Witness witness = Witness::kNobody;
  bool is_moved = false;          // A copy has taken the store's place.
  bool is_recorded = false;       // The rows name these whereabouts.
  bool has_new_timeline = false;  // The rows name another timeline of this location.
  Timestamp lost_until;           // The time of the newest write that is known to be lost.
  Timestamp confirmed_at;         // A person has accepted all losses up to this time.
  // It rises whenever the store may have lost a write that nobody has seen.
  Timestamp doubted_at;
};

absl::StatusOr<Verdict> ReadVerdict(Engine& engine, Deadline deadline);
// Stores the witness and the times of `verdict` for its whereabouts. That ends a hold.
absl::Status RecordVerdict(Engine& engine, const Verdict& verdict, Deadline deadline);
absl::Status RecordLoss(Engine& engine, Timestamp lost_until, Deadline deadline);
// Returns `verdict` with a later `doubted_at`.
Verdict WithNewDoubt(Verdict verdict);

// Records that a person vouches for the store, at the time `now` of its clock. Returns false, and
// writes nothing, if it is whole. Fails as CheckNotMoved does.
absl::StatusOr<bool> ConfirmHistoryByHand(Engine& engine, Timestamp now, Deadline deadline);

// A database whose store has been moved is marked, so that no process starts on it. The second
// fails with kNotFound if it has no mark, and the third with kFailedPrecondition if it has one.
absl::Status MarkDatabaseAsMoved(Engine& engine, Deadline deadline);
absl::Status ReclaimDatabase(Engine& engine, Deadline deadline);
absl::Status CheckNotMoved(Engine& engine, Deadline deadline);

// Returns one sentence with the state, who vouches, and what to do.
enum class StoreUser : std::uint8_t { kServer, kProgram };
std::string DescribeHistory(HistoryState state, Witness witness, StoreUser user);

}  // namespace engine::inline libhalo
