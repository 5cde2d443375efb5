// PostgresPresence: the seam of engine/presence.h in SQL.
//
// A beat is one transaction in one round trip. It notes the life, removes old rows, writes ours and
// reads the others'. It also reads the migrations, and so notices when a restore or a newer release
// has changed them. It tells Lives whether the server has a synchronous standby now.

#pragma once

#include <atomic>
#include <optional>
#include <string>

#include "engine/backend/activity.h"
#include "engine/backend/presence.h"
#include "engine/postgres/journal/guesser.h"
#include "engine/postgres/pool/lives.h"
#include "engine/postgres/pool/pool.h"
#include "engine/postgres/sql/statements.h"

namespace engine::postgres::inline libhalo {

// Thread-safe; its calls block.
class PostgresPresence final : public Presence {
 public:
  // All must outlive it.
  PostgresPresence(const Catalogue& catalogue, const Statements& statements, Pool& pool,
                   Lives& lives, Guesser& guesser)
      : catalogue_(catalogue),
        statements_(statements),
        pool_(pool),
        lives_(lives),
        guesser_(guesser) {}

  absl::StatusOr<Life> NoteLife(Deadline deadline) override;
  absl::StatusOr<Pulse> Beat(const Replica& self, Deadline deadline) override;
  absl::StatusOr<Origin> CommitEmpty(Deadline deadline) override;
  absl::StatusOr<Whereabouts> ReadWhereabouts(Deadline deadline) override;

  // Works as that of ActivityReader.
  absl::StatusOr<Activity> ReadActivity(Deadline deadline);
  // Raises the barrier in the row of that migration, as RaiseBarrierOn does.
  absl::StatusOr<bool> RaiseBarrier(int schema, Deadline deadline);
  // Works as Engine::RaiseBarrier. Each later beat raises the barrier again if it finds it lowered.
  absl::StatusOr<bool> KeepBarrierRaised(Deadline deadline);

 private:
  // The last acknowledged heartbeat. A database that no longer has it was restored.
  struct LastBeat {
    std::string replica;
    Timestamp at;
    std::int32_t journal_oid = 0;
    std::uint64_t epoch = 0;
  };
  struct Written {
    Life life;
    std::int32_t journal_oid = 0;
    std::vector<Result> results;  // Of the caller's steps.
  };

  // Runs `steps` in a transaction of its own, after the life was noted.
  absl::StatusOr<Written> Write(const Pool::Lease& lease, std::vector<Step> steps,
                                Deadline deadline);
  void AddRestoreCheck(const EpochStatements& epochs, std::vector<Step>& steps);
  absl::StatusOr<Pulse> Exchange(const Replica& self, Deadline deadline);
  absl::Status KeepStreamNames(Connection& connection, Duration sent, Deadline deadline);

  const Catalogue& catalogue_;
  const Statements& statements_;
  Pool& pool_;
  Lives& lives_;
  Guesser& guesser_;
  std::atomic<bool> keeps_barrier_ = false;
  std::atomic<Duration> names_hold_until_{};  // By the boot clock.
  Mutex mutex_;
  std::optional<LastBeat> last_beat_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::postgres::inline libhalo
