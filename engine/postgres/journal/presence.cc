#include "engine/postgres/journal/presence.h"

#include <chrono>
#include <utility>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/client/server_facts.h"
#include "engine/postgres/journal/barrier.h"
#include "engine/postgres/journal/catalogue.h"
#include "engine/postgres/pool/incarnation.h"
#include "engine/postgres/sql/beat_rows.h"
#include "engine/postgres/sql/placed_rows.h"
#include "engine/postgres/sql/rows.h"
#include "engine/postgres/sql/schema.h"
#include "engine/postgres/sql/write.h"

namespace engine::postgres::inline libhalo {
namespace {

// Nobody else writes our row; whoever sweeps it at this moment is done at once.
constexpr Duration kPresenceLockTimeout = std::chrono::seconds(1);
constexpr int kPingStandbyNames = kInRecovery + 1;

// Postgres waits for the standby only if a transaction has written to its log, as this lock does.
const Statement& kLockBeatSql = *new Statement{
    "", "select 1 from halo_beats where at = $1::timestamptz and replica = $2::text for update"};

// It has one row even if there is no lease.
const Statement& kReadLeasesSql = *new Statement{"", R"sql(select clock_timestamp(),
  l.name, l.holder, l.expires_at from (select) one left join halo_leases l on true)sql"};

}  // namespace

void PostgresPresence::AddRestoreCheck(const EpochStatements& epochs, std::vector<Step>& steps) {
  MutexLock lock(mutex_);
  if (GUARD("postgres.restore-epoch", !last_beat_.has_value())) {
    return;
  }
  Params params;
  params.Text(last_beat_->replica).Time(last_beat_->at).Int32(last_beat_->journal_oid);
  params.Int64(static_cast<std::int64_t>(last_beat_->epoch));
  steps.push_back({epochs.note_restore, std::move(params)});
}

absl::StatusOr<PostgresPresence::Written> PostgresPresence::Write(const Pool::Lease& lease,
                                                                  std::vector<Step> steps,
                                                                  Deadline deadline) {
  ASSIGN_OR_RETURN(const EpochStatements* epochs, statements_.EpochsFor(*lease, deadline));
  // Planning these statements would cost Postgres more than running them, twice a second.
  std::vector<const Statement*> named = {&epochs->note, &epochs->note_restore, &epochs->read};
  for (const Step& step : steps) {
    if (!step.statement.name.empty()) {
      named.push_back(&step.statement);
    }
  }
  RETURN_IF_ERROR(lease->Prepare(named, deadline));
  std::vector<Step> all = {{statements_.standby_ping, {}}, {epochs->note, {}}};
  AddRestoreCheck(*epochs, all);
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
  lives_.NoteStandby(*origin, NamesAStandby(results[0].Bytes(0, kPingStandbyNames)));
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

absl::StatusOr<Pulse> PostgresPresence::Beat(const Replica& self, Deadline deadline) {
  pool_.WakeWatchdog();  // A stalled transaction then ends even while nobody waits for it.
  absl::StatusOr<Pulse> pulse = Exchange(self, deadline);
  // The database no longer fits, which the other connections checked only when they were opened.
  if (GUARD_AGAINST("postgres.retires-connections", absl::IsFailedPrecondition(pulse.status()))) {
    pool_.RetireConnections();
  }
  return pulse;
}

absl::StatusOr<Pulse> PostgresPresence::Exchange(const Replica& self, Deadline deadline) {
  enum : std::uint8_t { kApplied, kSwept, kOwnBeat, kAllBeats };
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kLease, deadline));
  const Duration sent = SystemClock().SinceBoot();
  ASSIGN_OR_RETURN(
      const Written written,
      Write(lease,
            {{statements_.applied, {}}, SweepBeats(), WriteBeat(self), ReadBeats(), MarkLastRows()},
            deadline));
  const Duration replied = SystemClock().SinceBoot();
  const Result& applied = written.results[kApplied];
  RETURN_IF_ERROR(CheckApplied(EmbeddedMigrations(), AppliedIn(applied)));
  if (GUARD_AGAINST("postgres.barrier-again", keeps_barrier_)) {
    const Source source{*lease, statements_, lives_, deadline};
    RETURN_IF_ERROR(RaiseBarrierOn(source, applied, kBarrierSchema).status());
  }
  Pulse pulse;
  pulse.life = written.life;
  if (const Result& beat = written.results[kOwnBeat]; beat.rows() == 1) {
    pulse.now = beat.Time(0, 0);
    guesser_.SawClock(written.life.origin, {sent, beat.Time(0, 1), replied});
    MutexLock lock(mutex_);
    last_beat_ = LastBeat{self.name, pulse.now, written.journal_oid, written.life.epoch};
  }
  RETURN_IF_ERROR(KeepStreamNames(*lease, sent, deadline));
  AddToPulse(written.results[kAllBeats], pulse);
  return pulse;
}

// A beat keeps others from renaming this process's streams for a while. Before the first one, and
// after a silence, somebody may have done that.
absl::Status PostgresPresence::KeepStreamNames(Connection& connection, Duration sent,
                                               Deadline deadline) {
  if (SystemClock().SinceBoot() >= names_hold_until_.load()) {
    RETURN_IF_ERROR(RegisterMissingStreams(connection, statements_, catalogue_, deadline));
  }
  names_hold_until_ = sent + kLifetimeOfCheckedNames;
  pool_.RetireConnectionsAt(sent + kLifetimeOfCheckedNames);
  return absl::OkStatus();
}

absl::StatusOr<Origin> PostgresPresence::CommitEmpty(Deadline deadline) {
  Params beat;
  {
    MutexLock lock(mutex_);
    if (!last_beat_) {
      return absl::FailedPreconditionError("no heartbeat has been acknowledged yet");
    }
    beat.Time(last_beat_->at).Text(last_beat_->replica);
  }
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kLease, deadline));
  ASSIGN_OR_RETURN(const Written written,
                   Write(lease, {{kLockBeatSql, std::move(beat)}}, deadline));
  if (written.results[0].rows() == 0) {
    return absl::FailedPreconditionError("the database lacks the last heartbeat");
  }
  return written.life.origin;
}

absl::StatusOr<Whereabouts> PostgresPresence::ReadWhereabouts(Deadline deadline) {
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kShared, deadline));
  ASSIGN_OR_RETURN(const EpochStatements* epochs, statements_.EpochsFor(*lease, deadline));
  ASSIGN_OR_RETURN(const Result row,
                   AskPresent({*lease, statements_, lives_, deadline}, {epochs->whereabouts, {}}));
  return Whereabouts{std::string(row.Bytes(0, 0)), row.Int32(0, 1), row.Bool(0, 2)};
}

absl::StatusOr<Activity> PostgresPresence::ReadActivity(Deadline deadline) {
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kShared, deadline));
  const Source source{*lease, statements_, lives_, deadline};
  ASSIGN_OR_RETURN(const Result leases, AskPresent(source, {kReadLeasesSql, {}}));
  ASSIGN_OR_RETURN(const Result beats, AskPresent(source, ReadBeats()));
  Activity activity;
  AddToPulse(beats, activity.pulse);
  activity.pulse.now = leases.Time(0, 0);
  for (int row = 0; row < leases.rows() && !leases.IsNull(row, 1); ++row) {
    activity.leases.push_back({std::string(leases.Bytes(row, 1)), std::string(leases.Bytes(row, 2)),
                               leases.Time(row, 3)});
  }
  return activity;
}

absl::StatusOr<bool> PostgresPresence::RaiseBarrier(int schema, Deadline deadline) {
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kWrite, deadline));
  const Source source{*lease, statements_, lives_, deadline};
  ASSIGN_OR_RETURN(const Result applied, AskPresent(source, {statements_.applied, {}}));
  return RaiseBarrierOn(source, applied, schema);
}

absl::StatusOr<bool> PostgresPresence::KeepBarrierRaised(Deadline deadline) {
  ASSIGN_OR_RETURN(const bool is_new, RaiseBarrier(kBarrierSchema, deadline));
  keeps_barrier_ = true;
  return is_new;
}

}  // namespace engine::postgres::inline libhalo
