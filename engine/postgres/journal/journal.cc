#include "engine/postgres/journal/journal.h"

#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/journal/backlog.h"
#include "engine/postgres/journal/compaction.h"
#include "engine/postgres/journal/optimistic.h"
#include "engine/postgres/journal/placed.h"
#include "engine/postgres/journal/scan.h"
#include "engine/postgres/journal/stored_tails.h"
#include "engine/postgres/journal/transaction.h"
#include "engine/postgres/pool/incarnation.h"
#include "engine/postgres/sql/ask.h"
#include "engine/postgres/sql/placed_rows.h"
#include "engine/postgres/sql/rows.h"
#include "engine/postgres/sql/write.h"

namespace engine::postgres::inline libhalo {

absl::StatusOr<std::unique_ptr<Transaction>> PostgresJournal::Begin(Deadline deadline) {
  return Open(nullptr, deadline);
}

absl::StatusOr<std::unique_ptr<Transaction>> PostgresJournal::BeginAsking(const Question& question,
                                                                          Deadline deadline) {
  return Open(&question, deadline);
}

absl::StatusOr<std::unique_ptr<Transaction>> PostgresJournal::Open(const Question* question,
                                                                   Deadline deadline) {
  const Deadline bounded = Bounded(deadline);
  ASSIGN_OR_RETURN(Pool::Lease lease, pool_.Acquire(Lane::kCommit, bounded));
  return PostgresTransaction::Begin(writes_, std::move(lease), question, bounded);
}

std::unique_ptr<OptimisticTransaction> PostgresJournal::BeginOptimistic() {
  return BeginOptimisticOn(pool_, writes_);
}

std::unique_ptr<PlacedTransaction> PostgresJournal::BeginPlaced() {
  return BeginPlacedOn(pool_, writes_);
}

absl::StatusOr<int> PostgresJournal::SweepPlacements(int limit, Deadline deadline) {
  const Deadline bounded = Bounded(deadline);
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kWrite, bounded));
  // A late mark, or a row after a restore, can lie before those places.
  if (const Duration now = SystemClock().SinceBoot(); now >= next_full_sweep_.load()) {
    next_full_sweep_ = now + std::chrono::hours(1);
    sweeps_marks_from_ = 0;
    sweeps_calls_from_ = 0;
  }
  ASSIGN_OR_RETURN(
      const std::vector<Result> removed,
      WriteOn(*lease, statements_,
              {SweepMarks(limit, sweeps_marks_from_), SweepCalls(limit, sweeps_calls_from_)},
              writes_.request_timeout, bounded));
  sweeps_marks_from_ = removed[0].Int64(0, 1);
  sweeps_calls_from_ = removed[1].Int64(0, 1);
  return static_cast<int>(std::max(removed[0].Int64(0, 0), removed[1].Int64(0, 0)));
}

absl::Status PostgresJournal::ClearFacts(Deadline deadline) {
  const Deadline bounded = Bounded(deadline);
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kWrite, bounded));
  return WriteOn(*lease, statements_, {ForgetFacts()}, writes_.request_timeout, bounded).status();
}

absl::StatusOr<News> PostgresJournal::ReadAfter(const Cursors& after, Deadline deadline) {
  return catch_ups_.Read(after, Bounded(deadline));
}

std::unique_ptr<PendingNews> PostgresJournal::AskAfter(const Cursors& after) {
  return catch_ups_.Ask(after, /*may_decline=*/false);
}

std::unique_ptr<PendingNews> PostgresJournal::AskAfterUnlessFarBehind(const Cursors& after) {
  return catch_ups_.Ask(after, /*may_decline=*/true);
}

absl::Status PostgresJournal::ReadBacklog(const Cursors& after, const NewsSink& sink,
                                          Deadline deadline) {
  const Deadline bounded = Bounded(deadline);
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kFlight, bounded));
  const auto note = [&](const News& page) {
    guesser_.SawRows(page.origin, page.rows);
    return sink(page);
  };
  return lease->CloseOnError(
      ReadBacklogOn({*lease, statements_, lives_, bounded}, catalogue_, after, note));
}

absl::StatusOr<std::vector<Record>> PostgresJournal::ReadStream(StreamId stream, Position from,
                                                                int limit, Deadline deadline) {
  const std::uint64_t before = Raw(from) == 0 ? 0 : Raw(from) - 1;
  const StreamCursor after = {stream, Position{before}};
  ASSIGN_OR_RETURN(Result result, AskForRows(statements_.small_rows, after, limit, deadline));
  if (LacksRecords(result)) {
    ASSIGN_OR_RETURN(result, AskForRows(statements_.rows, after, limit, deadline));
  }
  return NewsRows(result);
}

absl::StatusOr<std::vector<Record>> PostgresJournal::ReadKeyHistory(StreamId stream,
                                                                    Position newest, int limit,
                                                                    Deadline deadline) {
  ASSIGN_OR_RETURN(const Result result,
                   AskForRows(statements_.key_history, {stream, newest}, limit, deadline));
  std::vector<Record> rows = NewsRows(result);
  std::ranges::reverse(rows);
  return rows;
}

absl::StatusOr<Result> PostgresJournal::AskForRows(const Statement& statement, StreamCursor cursor,
                                                   int limit, Deadline deadline) {
  ENGINE_CHECK(limit > 0);
  const Deadline bounded = Bounded(deadline);
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kShared, bounded));
  ASSIGN_OR_RETURN(
      Result result,
      AskOn(*lease, statements_,
            {statement, NewsParams({cursor}, limit, static_cast<std::int64_t>(kNewsPageBytes))},
            bounded));
  const absl::StatusOr<Origin> origin = OriginOf(result, kServerStart);
  RETURN_IF_ERROR(lease->CloseOnError(origin.status()));
  RETURN_IF_ERROR(CheckIncarnation({*lease, statements_, lives_, bounded}, *origin));
  return result;
}

absl::StatusOr<AllTails> PostgresJournal::ReadAllTails(Deadline deadline) {
  const Deadline bounded = Bounded(deadline);
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kShared, bounded));
  const Duration sent = SystemClock().SinceBoot();
  ASSIGN_OR_RETURN(
      const Result result,
      AskOn(*lease, statements_, {statements_.tails, TailsParams(catalogue_)}, bounded));
  absl::StatusOr<AllTails> all = TailsOf(catalogue_, result);
  RETURN_IF_ERROR(lease->CloseOnError(all.status()));
  RETURN_IF_ERROR(CheckIncarnation({*lease, statements_, lives_, bounded}, all->origin));
  lives_.NoteLastTx(all->origin, all->last_tx);
  guesser_.SawClock(all->origin, {sent, all->clock, SystemClock().SinceBoot()});
  guesser_.SawEnds(*all);
  return all;
}

absl::StatusOr<std::vector<StreamTail>> PostgresJournal::Tails(Deadline deadline) {
  ASSIGN_OR_RETURN(AllTails all, ReadAllTails(deadline));
  return std::move(all.tails);
}

absl::StatusOr<std::vector<StreamTail>> TailsOfStoredStreams(Journal& journal, Deadline deadline) {
  auto* const postgres = dynamic_cast<PostgresJournal*>(&journal);
  if (postgres == nullptr) {
    return journal.Tails(deadline);
  }
  ASSIGN_OR_RETURN(AllTails all, postgres->ReadAllTails(deadline));
  all.tails.insert(all.tails.end(), all.unknown_tails.begin(), all.unknown_tails.end());
  return std::move(all.tails);
}

absl::StatusOr<Floor> PostgresJournal::Compact(const CompactionStep& step, Deadline deadline) {
  const Deadline bounded = Bounded(deadline);
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kWrite, bounded));
  absl::StatusOr<Floor> floor = CompactOn(*lease, statements_, catalogue_, step, bounded);
  if (!floor.ok()) {
    lease->Close();  // It is in a transaction that must not be committed.
  }
  return floor;
}

absl::Status PostgresJournal::Scan(const ScanOptions& options, const RowSink& sink,
                                   Deadline deadline) {
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kShared, deadline));
  return lease->CloseOnError(ScanOn(*lease, statements_, catalogue_, options, sink, deadline));
}

absl::StatusOr<int> PostgresJournal::PruneAnswers(Duration age, int limit, Deadline deadline) {
  ENGINE_CHECK(limit > 0);
  const Deadline bounded = Bounded(deadline);
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kWrite, bounded));
  const Step prune{statements_.prune, Params().Micros(age).Int64(limit)};
  ASSIGN_OR_RETURN(const std::vector<Result> results,
                   WriteOn(*lease, statements_, {prune}, writes_.request_timeout, bounded));
  return static_cast<int>(results[0].Int64(0, 0));
}

absl::StatusOr<std::vector<Timestamp>> PostgresJournal::ReplaceAnswers(
    Timestamp from, Timestamp until, const std::string& answer, int limit, Deadline deadline) {
  ENGINE_CHECK(limit > 0);
  const Deadline bounded = Bounded(deadline);
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kWrite, bounded));
  const Step replace{statements_.replace_answers,
                     Params().Time(from).Time(until).Text(answer).Int64(limit)};
  ASSIGN_OR_RETURN(const std::vector<Result> results,
                   WriteOn(*lease, statements_, {replace}, writes_.request_timeout, bounded));
  std::vector<Timestamp> times;
  times.reserve(static_cast<std::size_t>(results[0].rows()));
  for (int row = 0; row < results[0].rows(); ++row) {
    times.push_back(results[0].Time(row, 0));
  }
  return times;
}

}  // namespace engine::postgres::inline libhalo
