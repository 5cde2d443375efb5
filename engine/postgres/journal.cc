#include "engine/postgres/journal.h"

#include <limits>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/backlog.h"
#include "engine/postgres/compaction.h"
#include "engine/postgres/incarnation.h"
#include "engine/postgres/optimistic.h"
#include "engine/postgres/rows.h"
#include "engine/postgres/scan.h"
#include "engine/postgres/transaction.h"
#include "engine/postgres/write.h"

namespace engine::postgres {
namespace {

// The answer of a connection, judged: a standby, or one without our table, is not the server that
// we want. Blocks only behind a pooler.
absl::StatusOr<News> Judged(absl::StatusOr<News> news, const Source& source) {
  RETURN_IF_ERROR(source.connection.CloseOnError(news.status()));
  RETURN_IF_ERROR(CheckIncarnation(source, news->origin));
  return news;
}

absl::StatusOr<News> PageWithoutRows(const Cursors& after, const Result& result) {
  ASSIGN_OR_RETURN(Origin origin, OriginOf(result, kServerStart));
  return News{.after = after,
              .rows = {},
              .complete = result.IsNull(0, kLongestBacklog),
              .origin = std::move(origin),
              .clock = result.Time(0, kAnyNewsClock)};
}

// Asks up to three questions, each only if the one before leaves it open:
//   1. on a quiet server, whether any transaction has ended: equal snapshots show the same rows;
//   2. how much news there is;
//   3. for the news, unless it is a case for ReadBacklog.
class PostgresPendingNews final : public PendingNews {
 public:
  PostgresPendingNews(Cursors after, std::int64_t too_far, Pool::Lease lease,
                      const Statements& statements, Lives& lives)
      : after_(std::move(after)),
        too_far_(too_far),
        lease_(std::move(lease)),
        statements_(statements),
        lives_(lives) {}
  ~PostgresPendingNews() override {
    if (!GUARD("postgres.pending-answered", is_answered_)) {
      lease_->Close();  // The next one who asks would get the answer.
    }
  }

  absl::Status AskFirst() {
    const Connection::Quiet& quiet = lease_->quiet();
    return quiet.is_steady && GUARD("postgres.quiet-cursors", quiet.after == after_)
               ? Ask({statements_.snapshot, {}})
               : AskHowMuch();
  }
  int descriptor() const override { return lease_->descriptor(); }

  std::optional<absl::StatusOr<News>> Poll() override {
    std::optional<RunOutcome> outcome = lease_->Poll();
    if (!outcome) {
      return std::nullopt;
    }
    const std::optional<absl::Status> asked =
        outcome->status.ok() ? AskNext(outcome->results[0]) : outcome->status;
    if (asked && asked->ok()) {
      return std::nullopt;
    }
    is_answered_ = true;
    if (asked) {
      return *asked;
    }
    const Result& result = outcome->results[0];
    return Judged(
        asked_ == &statements_.news ? NewsOf(after_, result) : PageWithoutRows(after_, result),
        {*lease_, statements_, lives_, Deadline::After(Duration::zero())});
  }

 private:
  absl::Status Ask(const Step& step) {
    asked_ = &step.statement;
    return lease_->Start(step);
  }
  absl::Status AskHowMuch() { return Ask({statements_.any_news, AnyNewsParams(after_)}); }

  // Empty if `result` is the answer.
  std::optional<absl::Status> AskNext(const Result& result) {
    if (asked_ == &statements_.news) {
      return std::nullopt;
    }
    Connection::Quiet& quiet = lease_->quiet();
    const std::string_view snapshot = result.Bytes(0, kAnyNewsSnapshot);
    if (asked_ == &statements_.snapshot) {
      return GUARD("postgres.quiet-snapshot", snapshot == quiet.snapshot)
                 ? std::nullopt
                 : std::optional(AskHowMuch());
    }
    if (result.IsNull(0, kLongestBacklog)) {
      quiet = {after_, std::string(snapshot), snapshot == quiet.snapshot};
      return std::nullopt;
    }
    quiet = {};
    if (result.Int64(0, kLongestBacklog) >= too_far_) {
      return std::nullopt;
    }
    return Ask({statements_.news, AllNewsParams(after_)});
  }

  const Cursors after_;
  const std::int64_t too_far_;
  const Pool::Lease lease_;
  const Statements& statements_;
  Lives& lives_;
  const Statement* asked_ = nullptr;
  bool is_answered_ = false;
};

}  // namespace

absl::StatusOr<Result> AskOn(Connection& connection, const Statements& statements, Step step,
                             Deadline deadline) {
  ASSIGN_OR_RETURN(std::vector<Result> results,
                   AskAllOn(connection, statements, {std::move(step)}, deadline));
  return std::move(results[0]);
}

absl::StatusOr<std::vector<Result>> AskAllOn(Connection& connection, const Statements& statements,
                                             const std::vector<Step>& steps, Deadline deadline) {
  if (!connection.pooled()) {
    RunOutcome outcome = connection.Run(steps, deadline);
    RETURN_IF_ERROR(outcome.status);
    return std::move(outcome.results);
  }
  std::vector<Step> all = {{statements.begin_read, {}}, statements.Pins(deadline)};
  for (const Step& step : steps) {
    all.push_back(step);
  }
  all.push_back({statements.commit, {}});
  RunOutcome outcome = connection.Run(all, deadline);
  // An error may leave it in a failed transaction.
  RETURN_IF_ERROR(connection.CloseOnError(outcome.status));
  outcome.results.pop_back();
  outcome.results.erase(outcome.results.begin(), outcome.results.end() - std::ssize(steps));
  return std::move(outcome.results);
}

absl::StatusOr<std::unique_ptr<Transaction>> PostgresJournal::Begin(Deadline deadline) {
  return Open(nullptr, deadline);
}

absl::StatusOr<std::unique_ptr<Transaction>> PostgresJournal::BeginReading(const Cursors& after,
                                                                           Deadline deadline) {
  return Open(&after, deadline);
}

absl::StatusOr<std::unique_ptr<Transaction>> PostgresJournal::Open(const Cursors* after,
                                                                   Deadline deadline) {
  const Deadline bounded = Bounded(deadline);
  ASSIGN_OR_RETURN(Pool::Lease lease, pool_.Acquire(Lane::kCommit, bounded));
  return PostgresTransaction::Begin(writes_, std::move(lease), after, bounded);
}

std::unique_ptr<OptimisticTransaction> PostgresJournal::BeginOptimistic() {
  return BeginOptimisticOn(pool_, writes_);
}

absl::StatusOr<News> PostgresJournal::ReadAfter(const Cursors& after, Deadline deadline) {
  const Deadline bounded = Bounded(deadline);
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kFlight, bounded));
  ASSIGN_OR_RETURN(const Result result,
                   AskOn(*lease, statements_, {statements_.news, AllNewsParams(after)}, bounded));
  return Judged(NewsOf(after, result), {*lease, statements_, lives_, bounded});
}

std::unique_ptr<PendingNews> PostgresJournal::AskAfter(const Cursors& after) {
  return Ask(after, std::numeric_limits<std::int64_t>::max());
}

std::unique_ptr<PendingNews> PostgresJournal::AskAfterUnlessFarBehind(const Cursors& after) {
  return Ask(after, kBacklogRows);
}

std::unique_ptr<PendingNews> PostgresJournal::Ask(const Cursors& after, std::int64_t too_far) {
  std::optional<Pool::Lease> lease = pool_.TryAcquire(Lane::kFlight);
  if (!lease || (*lease)->pooled()) {
    return nullptr;
  }
  auto pending =
      std::make_unique<PostgresPendingNews>(after, too_far, *std::move(lease), statements_, lives_);
  // What could not be sent is closed; ReadAfter gets another connection.
  return pending->AskFirst().ok() ? std::move(pending) : nullptr;
}

absl::Status PostgresJournal::ReadBacklog(const Cursors& after, const NewsSink& sink,
                                          Deadline deadline) {
  const Deadline bounded = Bounded(deadline);
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kFlight, bounded));
  return lease->CloseOnError(
      ReadBacklogOn({*lease, statements_, lives_, bounded}, catalogue_, after, sink));
}

absl::StatusOr<std::vector<Record>> PostgresJournal::ReadStream(StreamId stream, Position from,
                                                                int limit, Deadline deadline) {
  ENGINE_CHECK(limit > 0);
  const std::uint64_t before = Raw(from) == 0 ? 0 : Raw(from) - 1;
  const Cursors after = {{stream, Position{before}, Digest::kEmpty}};
  const Deadline bounded = Bounded(deadline);
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kShared, bounded));
  ASSIGN_OR_RETURN(
      const Result result,
      AskOn(*lease, statements_,
            {statements_.rows, NewsParams(after, limit, static_cast<std::int64_t>(kNewsPageBytes))},
            bounded));
  const absl::StatusOr<Origin> origin = OriginOf(result, kServerStart);
  RETURN_IF_ERROR(lease->CloseOnError(origin.status()));
  RETURN_IF_ERROR(CheckIncarnation({*lease, statements_, lives_, bounded}, *origin));
  return NewsRows(result);
}

absl::StatusOr<std::vector<StreamTail>> PostgresJournal::Tails(Deadline deadline) {
  const Deadline bounded = Bounded(deadline);
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kShared, bounded));
  ASSIGN_OR_RETURN(
      const Result result,
      AskOn(*lease, statements_, {statements_.tails, TailsParams(catalogue_)}, bounded));
  absl::StatusOr<AllTails> all = TailsOf(catalogue_, result);
  RETURN_IF_ERROR(lease->CloseOnError(all.status()));
  RETURN_IF_ERROR(CheckIncarnation({*lease, statements_, lives_, bounded}, all->origin));
  lives_.NoteLastTx(all->origin, all->last_tx);
  return std::move(all->tails);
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

}  // namespace engine::postgres
