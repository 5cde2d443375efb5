#include "engine/postgres/optimistic.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>
#include <vector>

#include "engine/append_check.h"
#include "engine/base/guard.h"
#include "engine/base/reason.h"
#include "engine/postgres/nested_limits.h"
#include "engine/postgres/write.h"

namespace engine::postgres {
namespace {

// A guess holds this long, in multiples of the streak's pause. That also limits the wait for locks.
constexpr int kLifetimeInPauses = 5;
// libpq sends a request in one piece only below 8 KiB. Postgres times out an idle holder of the
// lock only after a reply, so a process that froze between two pieces could keep it for ever.
// Longer rows therefore follow a request of its own for the lock.
constexpr std::size_t kOnePieceBytes = 6 << 10;
constexpr std::int64_t kLongestStatementMs = 10'000;

enum OptimisticStep { kBeginStep, kLockStep, kInsertStep };

class PostgresOptimisticTransaction final : public OptimisticTransaction {
 public:
  PostgresOptimisticTransaction(const WriteContext& context, Pool::Lease lease, Guess guess)
      : context_(context), lease_(std::move(lease)), guess_(std::move(guess)) {
    const Duration now = SystemClock().SinceBoot();
    clock_ = GUARD("postgres.guess-clock", false) ? guess_.clock.Earliest(now)
                                                  : guess_.clock.Latest(now);
    expected_.news.origin = guess_.ends.origin;
    expected_.tails = guess_.ends.tails;
    expected_.last_tx = guess_.ends.last_tx;
    expected_.now = std::max(clock_, guess_.ends.now);
    expected_.clock = clock_;
    // Batches resemble each other. Asking now hides the round trip behind the caller's work.
    if (guess_.last_bytes > kOnePieceBytes) {
      AskForLock(context_.Patience());
    }
  }
  ~PostgresOptimisticTransaction() override {
    if (is_lock_asked_) {
      lease_->Collect(Deadline::After(kRollBackTime));
      RollBackOn(*lease_, context_.statements);
    }
  }

  const LockedState& expected() const override { return expected_; }
  Timestamp expires() const override {
    return {clock_.micros + lifetime() / std::chrono::microseconds(1)};
  }

  CommitOutcome Commit(std::span<const Record> rows, Deadline deadline,
                       const std::function<void()>& meanwhile) override {
    CommitOutcome outcome = Try(rows, deadline.EarlierOf(context_.Patience()), meanwhile);
    if (outcome.kind != CommitOutcome::Kind::kCommitted) {
      context_.streak.End();
    }
    if (outcome.kind != CommitOutcome::Kind::kFailed && context_.notifier != nullptr) {
      context_.notifier->Request();
    }
    return outcome;
  }

 private:
  Duration lifetime() const { return kLifetimeInPauses * context_.streak.pause(); }

  std::vector<Step> LockSteps(Deadline deadline) {
    sent_ = SystemClock().SinceBoot();
    return {{context_.statements.begin, {}},
            {context_.statements.lock_briefly, LockParams(deadline)}};
  }

  void AskForLock(Deadline deadline) {
    lease_->Submit(LockSteps(deadline));
    is_lock_asked_ = true;
  }

  CommitOutcome Try(std::span<const Record> rows, Deadline deadline,
                    const std::function<void()>& meanwhile) {
    const absl::Status fits =
        CheckAppend(context_.catalogue, expected_.tails, expected_.last_tx, {rows, {}});
    if (!fits.ok()) {
      return {CommitOutcome::Kind::kFailed, fits};
    }
    if (!is_lock_asked_ && !GUARD("postgres.guess-one-piece", CostOf(rows) <= kOnePieceBytes)) {
      AskForLock(deadline);
    }
    Params insert = InsertIfUnchangedParams(rows, deadline);
    const bool has_lock = std::exchange(is_lock_asked_, false);
    if (has_lock && !GUARD("postgres.guess-meanwhile", lease_->HasInput())) {
      meanwhile();
    }
    RunOutcome locked = has_lock ? lease_->Collect(deadline) : RunOutcome();
    if (!locked.status.ok()) {
      RollBackOn(*lease_, context_.statements);
      return {CommitOutcome::Kind::kFailed, locked.status};
    }
    std::vector<Step> steps = has_lock ? std::vector<Step>() : LockSteps(deadline);
    steps.push_back({context_.statements.insert_if_unchanged, std::move(insert)});
    steps.push_back({context_.statements.commit, {}});
    lease_->Submit(steps);
    meanwhile();
    RunOutcome run = lease_->Collect(deadline);
    run.results.insert(run.results.begin(), std::make_move_iterator(locked.results.begin()),
                       std::make_move_iterator(locked.results.end()));
    return Conclude(run, rows);
  }

  CommitOutcome Conclude(RunOutcome& run, std::span<const Record> rows) {
    // This error closes the connection, but only the INSERT can raise it.
    run.failed_cleanly |=
        !GUARD("postgres.guess-read-only", ReasonOf(run.status) != Reason::kReadOnly);
    CommitOutcome outcome = JudgeCommit(*lease_, run);
    if (outcome.kind == CommitOutcome::Kind::kFailed) {
      RollBackOn(*lease_, context_.statements);
    }
    if (outcome.kind != CommitOutcome::Kind::kCommitted) {
      return outcome;
    }
    const Result& insert = run.results[kInsertStep];
    if (!GUARD("postgres.guess-inserted", insert.Int64(0, kInsertedRows) > 0)) {
      return {CommitOutcome::Kind::kFailed, absl::AbortedError("the journal is not as expected")};
    }
    guess_.xid = insert.Int64(0, kInsertedXid);
    context_.streak.Committed(
        std::move(guess_), rows,
        {sent_, run.results[kLockStep].Time(0, 0), SystemClock().SinceBoot()});
    return outcome;
  }

  Params LockParams(Deadline deadline) const {
    const Limits limits = LimitsFor(deadline);
    const std::int64_t lifetime_ms = lifetime() / std::chrono::milliseconds(1);
    Params params;
    params.Text(std::to_string(std::clamp<std::int64_t>(lifetime_ms, 1, limits.lock_ms)))
        .Text(std::to_string(std::min(limits.statement_ms, kLongestStatementMs)));
    return params;
  }

  Params InsertIfUnchangedParams(std::span<const Record> rows, Deadline deadline) const {
    const Timestamp last = guess_.clock.Earliest(SystemClock().SinceBoot() + deadline.Remaining());
    Params params = InsertParams(
        rows, GUARD("postgres.guess-deadline", false) ? expires() : std::min(expires(), last));
    const std::vector<StreamTail>& tails = expected_.tails;
    ArrayParam digests(kInt8Oid, tails.size());
    const auto is_chained = [](const StreamTail& tail) { return tail.last_payload.size() > 0; };
    const auto chained = static_cast<std::size_t>(std::ranges::count_if(tails, is_chained));
    ArrayParam streams(kInt4Oid, chained);
    ArrayParam records(kByteaOid, chained);
    for (const StreamTail& tail : tails) {
      digests.AddInt64(Signed(Raw(tail.digest)));
      if (is_chained(tail)) {
        streams.AddInt32(Signed(tail.stream));
        records.AddBytes(tail.last_payload.view());
      }
    }
    params.Time(clock_).Time(guess_.ends.server_start).Int32(guess_.ends.journal_oid);
    params.Text(guess_.standby_names).Int64(guess_.xid + 1);
    params.Array(std::move(digests)).Array(std::move(streams)).Array(std::move(records));
    return params;
  }

  const WriteContext& context_;
  Pool::Lease lease_;
  Guess guess_;
  Timestamp clock_;
  LockedState expected_;
  Duration sent_ = {};          // When BEGIN was.
  bool is_lock_asked_ = false;  // The reply is still to be collected.
};

}  // namespace

std::unique_ptr<OptimisticTransaction> BeginOptimisticOn(Pool& pool, const WriteContext& context) {
  std::optional<Guess> guess = context.streak.Current();
  if (!guess || !context.lives.Judge(guess->ends.origin).ok()) {
    return nullptr;
  }
  std::optional<Pool::Lease> lease = pool.TryAcquire(Lane::kCommit);
  // An ordinary transaction prepares it, except behind a pooler. There, planning it each time would
  // cost more than the round trips.
  if (!lease || !(*lease)->IsPrepared(context.statements.insert_if_unchanged)) {
    return nullptr;
  }
  return std::make_unique<PostgresOptimisticTransaction>(context, *std::move(lease),
                                                         *std::move(guess));
}

}  // namespace engine::postgres
