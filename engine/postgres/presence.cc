#include "engine/postgres/presence.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/incarnation.h"
#include "engine/postgres/rows.h"
#include "engine/postgres/write.h"

namespace engine::postgres {
namespace {

// Nobody else writes our row; whoever sweeps it at this moment is done at once.
constexpr Duration kPresenceLockTimeout = std::chrono::seconds(1);

// $1 replica, $2 feature level, $3..$6 streams, positions, fold versions, state digests.
const Statement& kBeatSql = *new Statement{
    "",
    "insert into halo_heartbeat as h (replica, at, server_start, feature_level, streams,"
    " positions, fold_versions, state_digests)"
    " values ($1::text, pg_catalog.clock_timestamp(), pg_catalog.pg_postmaster_start_time(),"
    " $2::int4, $3::int4[], $4::int8[], $5::int4[], $6::int8[])"
    " on conflict (replica) do update set at = excluded.at, server_start = excluded.server_start,"
    " feature_level = excluded.feature_level, streams = excluded.streams,"
    " positions = excluded.positions, fold_versions = excluded.fold_versions,"
    " state_digests = excluded.state_digests returning h.at, pg_catalog.transaction_timestamp()"};

// A row that somebody else removes or writes at this moment is left to them. A time that lies
// ahead is from a server whose clock was ahead of this one's.
const Statement& kSweepSql = *new Statement{
    "",
    "delete from halo_heartbeat where replica in (select d.replica from halo_heartbeat d"
    " where d.at not between pg_catalog.clock_timestamp() - '1 minute'::interval"
    " and pg_catalog.clock_timestamp() + '1 minute'::interval for update skip locked)"};

// One row a replica and stream; a replica that has folded none has one without.
const Statement& kReadSql = *new Statement{
    "",
    "select h.replica, h.at, h.feature_level, pg_catalog.clock_timestamp(),"
    " s.stream, s.position, s.fold_version, s.state_digest"
    " from halo_heartbeat h left join lateral rows from (unnest(h.streams), unnest(h.positions),"
    " unnest(h.fold_versions), unnest(h.state_digests))"
    " as s(stream, position, fold_version, state_digest) on true"
    " where h.at >= pg_catalog.clock_timestamp() - '1 minute'::interval order by h.replica"};

// The history of a stream is an element of its own, with the negated number of the stream and the
// row's digest. Older releases pass it over, because they follow no such stream.
std::vector<FoldedStream> WithHistories(const std::vector<FoldedStream>& streams) {
  std::vector<FoldedStream> elements = streams;
  for (const FoldedStream& stream : streams) {
    if (stream.history != Digest::kEmpty) {
      elements.push_back({StreamId{0U - static_cast<std::uint32_t>(stream.stream)}, stream.position,
                          stream.fold_version, Raw(stream.history)});
    }
  }
  return elements;
}

void TakeHistories(std::vector<FoldedStream>& elements) {
  const auto histories = std::ranges::stable_partition(elements, [](const FoldedStream& element) {
    return static_cast<std::int32_t>(element.stream) > 0;
  });
  for (const FoldedStream& history : histories) {
    const auto stream = std::ranges::find(
        elements, StreamId{0U - static_cast<std::uint32_t>(history.stream)}, &FoldedStream::stream);
    if (stream != elements.end()) {
      stream->history = Digest{history.state_digest};
    }
  }
  elements.erase(histories.begin(), histories.end());
}

Params BeatParams(const Replica& self) {
  const std::vector<FoldedStream> elements = WithHistories(self.streams);
  const std::size_t size = elements.size();
  ArrayParam streams(kInt4Oid, size), positions(kInt8Oid, size), folds(kInt4Oid, size),
      digests(kInt8Oid, size);
  for (const FoldedStream& stream : elements) {
    streams.AddInt32(static_cast<std::int32_t>(stream.stream));
    positions.AddInt64(static_cast<std::int64_t>(Raw(stream.position)));
    folds.AddInt32(static_cast<std::int32_t>(stream.fold_version));
    digests.AddInt64(static_cast<std::int64_t>(stream.state_digest));
  }
  Params params;
  params.Text(self.name).Int32(static_cast<std::int32_t>(self.feature_level));
  params.Array(std::move(streams)).Array(std::move(positions)).Array(std::move(folds));
  params.Array(std::move(digests));
  return params;
}

std::vector<Replica> ReplicasOf(const Result& rows, Timestamp& now) {
  std::vector<Replica> replicas;
  for (int row = 0; row < rows.rows(); ++row) {
    const std::string name(rows.Bytes(row, 0));
    if (replicas.empty() || replicas.back().name != name) {
      replicas.push_back(
          {name, rows.Time(row, 1), static_cast<std::uint32_t>(rows.Int32(row, 2)), {}});
    }
    now = rows.Time(row, 3);
    if (!rows.IsNull(row, 4)) {
      replicas.back().streams.push_back({StreamId{static_cast<std::uint32_t>(rows.Int32(row, 4))},
                                         Position{static_cast<std::uint64_t>(rows.Int64(row, 5))},
                                         static_cast<std::uint32_t>(rows.Int32(row, 6)),
                                         static_cast<std::uint64_t>(rows.Int64(row, 7))});
    }
  }
  for (Replica& replica : replicas) {
    TakeHistories(replica.streams);
  }
  return replicas;
}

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

absl::StatusOr<PostgresPresence::Written> PostgresPresence::Write(std::vector<Step> steps,
                                                                  Deadline deadline) {
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kLease, deadline));
  ASSIGN_OR_RETURN(const EpochStatements* epochs, statements_.EpochsFor(*lease, deadline));
  std::vector<Step> all = {{statements_.ping, {}}, {epochs->note, {}}};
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
  const Life life = {*origin, static_cast<std::uint64_t>(results[epoch_step].Int64(0, 0))};
  const std::int32_t journal_oid = results[0].Int32(0, kJournalOid);
  results.erase(results.begin(), results.end() - std::ssize(steps));
  return Written{life, journal_oid, std::move(results)};
}

absl::StatusOr<Life> PostgresPresence::NoteLife(Deadline deadline) {
  ASSIGN_OR_RETURN(const Written written, Write({}, deadline));
  return written.life;
}

absl::StatusOr<Pulse> PostgresPresence::Beat(const Replica& self, Deadline deadline) {
  pool_.WakeWatchdog();  // A stalled transaction then ends even while nobody waits for it.
  std::vector<Step> steps = {{kBeatSql, BeatParams(self)}, {kSweepSql, {}}, {kReadSql, {}}};
  const Duration sent = SystemClock().SinceBoot();
  ASSIGN_OR_RETURN(const Written written, Write(std::move(steps), deadline));
  Pulse pulse;
  pulse.life = written.life;
  pulse.replicas = ReplicasOf(written.results[2], pulse.now);
  if (const Result& beat = written.results[0]; beat.rows() == 1) {
    guesser_.SawClock(written.life.origin, {sent, beat.Time(0, 1), SystemClock().SinceBoot()});
    MutexLock lock(mutex_);
    last_beat_ = LastBeat{self.name, beat.Time(0, 0), written.journal_oid, written.life.epoch};
  }
  return pulse;
}

}  // namespace engine::postgres
