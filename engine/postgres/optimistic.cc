#include "engine/postgres/optimistic.h"

#include <algorithm>
#include <chrono>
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

  CommitOutcome Try(std::span<const Record> rows, Deadline deadline,
                    const std::function<void()>& meanwhile) {
    const absl::Status fits =
        CheckAppend(context_.catalogue, expected_.tails, expected_.last_tx, {rows, {}});
    if (!fits.ok()) {
      return {CommitOutcome::Kind::kFailed, fits};
    }
    const Statements& statements = context_.statements;
    const Timestamp latest =
        GUARD("postgres.guess-deadline", false)
            ? expires()
            : guess_.clock.Earliest(SystemClock().SinceBoot() + deadline.Remaining());
    // The Sync lets the server's idle timeout run while the rows are on their way.
    std::vector<Step> steps = {
        {statements.begin, {}},
        {statements.lock_briefly, LockParams(deadline), !GUARD("postgres.guess-sync", false)}};
    steps.push_back({statements.insert_if_unchanged, InsertIfUnchangedParams(rows, latest)});
    const std::size_t commit_step = AddCommit(statements, latest, steps);
    sent_ = SystemClock().SinceBoot();
    lease_->Submit(steps);
    meanwhile();
    return Conclude(lease_->Collect(deadline), commit_step, rows);
  }

  CommitOutcome Conclude(RunOutcome run, std::size_t commit_step, std::span<const Record> rows) {
    // This error closes the connection, but only the INSERT can raise it.
    run.failed_cleanly |=
        !GUARD("postgres.guess-read-only", ReasonOf(run.status) != Reason::kReadOnly);
    CommitOutcome outcome = JudgeCommit(*lease_, run, commit_step);
    if (outcome.kind == CommitOutcome::Kind::kFailed) {
      RollBackOn(*lease_, context_.statements);
    }
    if (outcome.kind != CommitOutcome::Kind::kCommitted) {
      return outcome;
    }
    const Result& insert = run.results[kInsertStep];
    if (!GUARD("postgres.guess-inserted", insert.Int64(0, 0) > 0)) {
      return {CommitOutcome::Kind::kFailed, absl::AbortedError("the journal is not as expected")};
    }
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
        .Text(std::to_string(std::min(limits.statement_ms, kLongestStatementMs)))
        .Int64(lease_->mark());
    return params;
  }

  Params InsertIfUnchangedParams(std::span<const Record> rows, Timestamp latest) const {
    Params params = InsertParams(rows);
    params.Time(std::min(expires(), latest));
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
    params.Text(guess_.standby_names);
    params.Array(std::move(digests)).Array(std::move(streams)).Array(std::move(records));
    return params;
  }

  const WriteContext& context_;
  Pool::Lease lease_;
  Guess guess_;
  Timestamp clock_;
  LockedState expected_;
  Duration sent_ = {};  // When BEGIN was.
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
