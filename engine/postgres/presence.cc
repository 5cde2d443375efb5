#include "engine/postgres/presence.h"

#include <chrono>
#include <utility>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/beat_rows.h"
#include "engine/postgres/incarnation.h"
#include "engine/postgres/rows.h"
#include "engine/postgres/schema.h"
#include "engine/postgres/write.h"

namespace engine::inline halo::postgres {
namespace {

// Nobody else writes our row; whoever sweeps it at this moment is done at once.
constexpr Duration kPresenceLockTimeout = std::chrono::seconds(1);

}  // namespace

void PostgresPresence::AddRestoreCheck(const EpochStatements& epochs, SchemaState schema,
                                       std::vector<Step>& steps) {
  MutexLock lock(mutex_);
  if (GUARD("postgres.restore-epoch", !last_beat_.has_value())) {
    return;
  }
  Params params;
  params.Text(last_beat_->replica).Time(last_beat_->at).Int32(last_beat_->journal_oid);
  params.Int64(static_cast<std::int64_t>(last_beat_->epoch));
  const bool is_in_beats = last_beat_->is_in_beats && schema.has_beats;
  steps.push_back(
      {is_in_beats ? epochs.note_restore : epochs.note_restore_by_old_row, std::move(params)});
}

absl::StatusOr<PostgresPresence::Written> PostgresPresence::Write(const Pool::Lease& lease,
                                                                  std::vector<Step> steps,
                                                                  Deadline deadline) {
  ASSIGN_OR_RETURN(const EpochStatements* epochs, statements_.EpochsFor(*lease, deadline));
  std::vector<Step> all = {{statements_.ping, {}}, {epochs->note, {}}};
  AddRestoreCheck(*epochs, lease->schema(), all);
  const std::size_t epoch_step = all.size();
  all.push_back({epochs->read, {}});
  for (Step& step : steps) {
    all.push_back({step.statement, std::move(step.params)});
  }
  ASSIGN_OR_RETURN(std::vector<Result> results,
                   WriteOn(*lease, statements_, all, kPresenceLockTimeout, deadline));
  const absl::StatusOr<Origin> origin = OriginOf(results[0], 0);
  absl::Status status = origin.ok()
                            ? CheckIncarnation({*lease, statements_, lives_, deadline}, *origin)
                            : origin.status();
  if (status.ok() && results[epoch_step].rows() != 1) {
    status = absl::UnavailableError("the database incarnation has no epoch");
  }
  RETURN_IF_ERROR(lease->CloseOnError(status));
  const Life life = {*origin, static_cast<std::uint64_t>(results[epoch_step].Int64(0, 0))};
  const std::int32_t journal_oid = results[0].Int32(0, kJournalOid);
  results.erase(results.begin(), results.end() - std::ssize(steps));
  return Written{life, journal_oid, std::move(results)};
}

absl::StatusOr<Life> PostgresPresence::NoteLife(Deadline deadline) {
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kLease, deadline));
  ASSIGN_OR_RETURN(const Written written, Write(lease, {}, deadline));
  return written.life;
}

absl::StatusOr<Pulse> PostgresPresence::BeatOn(const Pool::Lease& lease, const Replica& self,
                                               Deadline deadline) {
  const SchemaState schema = lease->schema();
  std::vector<BeatTable> tables = {BeatTable::kOld};
  if (schema.has_beats) {
    tables.push_back(BeatTable::kNew);
  }
  const bool needs_old_row = GUARD("postgres.old-row-ends", schema.required_level == 0);
  std::vector<Step> steps = {{statements_.applied, {}}};
  for (const BeatTable table : tables) {
    steps.push_back(SweepBeats(table));
    if (table == BeatTable::kNew || needs_old_row) {
      steps.push_back(WriteBeat(table, self));
    }
  }
  const std::size_t first_read = steps.size();
  for (const BeatTable table : tables) {
    steps.push_back(ReadBeats(table));
  }
  const Duration sent = SystemClock().SinceBoot();
  ASSIGN_OR_RETURN(const Written written, Write(lease, std::move(steps), deadline));
  const absl::StatusOr<SchemaState> found = CheckSchemaRows(written.results[0]);
  RETURN_IF_ERROR(lease->CloseOnError(found.status()));
  lease->set_schema(*found);
  required_level_ = found->required_level;
  Pulse pulse;
  pulse.life = written.life;
  if (const Result& beat = written.results[first_read - 1]; beat.rows() == 1) {
    pulse.now = beat.Time(0, 0);
    guesser_.SawClock(written.life.origin, {sent, beat.Time(0, 1), SystemClock().SinceBoot()});
    MutexLock lock(mutex_);
    last_beat_ =
        LastBeat{self.name, pulse.now, written.journal_oid, written.life.epoch, schema.has_beats};
  }
  for (std::size_t i = 0; i < tables.size(); ++i) {
    AddToPulse(tables[i], written.results[first_read + i], pulse);
  }
  return pulse;
}

absl::StatusOr<Pulse> PostgresPresence::Beat(const Replica& self, Deadline deadline) {
  pool_.WakeWatchdog();  // A stalled transaction then ends even while nobody waits for it.
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kLease, deadline));
  const SchemaState assumed = lease->schema();
  ASSIGN_OR_RETURN(Pulse pulse, BeatOn(lease, self, deadline));
  if (GUARD("postgres.beat-follows-schema", lease->schema() == assumed)) {
    return pulse;
  }
  // After a migration or a restore, the first try may have missed a table.
  return BeatOn(lease, self, deadline);
}

}  // namespace engine::inline halo::postgres
