#include "engine/postgres/journal/optimistic.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "engine/backend/append_check.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/postgres/client/nested_limits.h"
#include "engine/postgres/client/sqlstate.h"
#include "engine/postgres/journal/catch_ups.h"
#include "engine/postgres/journal/leases.h"
#include "engine/postgres/sql/routines.h"

namespace engine::postgres::inline libhalo {
namespace {

enum AppendColumn { kIsDone, kAppendClock, kHasStandby, kFoundTails, kFoundNews, kFoundAnswers };

OptimisticOutcome Missed(std::optional<LockedState> found = {}) {
  return {{CommitOutcome::Kind::kFailed, absl::AbortedError("the journal is not as expected")},
          std::move(found)};
}

class PostgresOptimisticTransaction final : public OptimisticTransaction {
 public:
  PostgresOptimisticTransaction(const WriteContext& context, Pool::Lease lease, Guess guess)
      : context_(context), lease_(std::move(lease)), guess_(std::move(guess)) {
    const Duration now = SystemClock().SinceBoot();
    clock_ = guess_.clock.Latest(now);
    expected_.news.origin = origin();
    expected_.tails = guess_.ends.tails;
    expected_.last_tx = guess_.ends.last_tx;
    expected_.now = std::max(clock_, guess_.ends.last_at);
    expected_.clock = clock_;
  }

  const LockedState& expected() const override { return expected_; }
  Timestamp expires() const override {
    return {clock_.micros + guess_.lifetime / std::chrono::microseconds(1)};
  }

  OptimisticOutcome CommitIf(const Question& assumed, std::span<const Record> rows,
                             std::span<const KeptAnswer> answers, Deadline deadline,
                             const std::function<void()>& meanwhile) override {
    if (!rows.empty()) {
      const absl::Status fits =
          CheckAppend(context_.catalogue, expected_.tails, expected_.last_tx, {rows, answers});
      if (!fits.ok()) {
        return {{CommitOutcome::Kind::kFailed, fits}};
      }
    }
    deadline = deadline.EarlierOf(context_.Patience());
    is_replicated_ =
        GUARD("postgres.guess-replicated", context_.last_commit.Is(origin(), expected_.last_tx));
    std::vector<Step> call;
    call.push_back({context_.statements.append, Arguments(assumed, {rows, answers}, deadline)});
    const Duration sent = SystemClock().SinceBoot();
    lease_->Submit(call);
    meanwhile();
    const RunOutcome run = lease_->Collect(deadline);
    OptimisticOutcome outcome =
        run.results.empty() ? OutcomeOfError(run) : Conclude(run.results[0], assumed, rows, sent);
    if (!rows.empty()) {
      context_.WakeOthers(outcome.commit, {origin(), rows.back().tx});
    }
    return outcome;
  }

 private:
  const Origin& origin() const { return guess_.ends.origin; }

  // The procedure commits before it returns, so an error can also follow its commit.
  static OptimisticOutcome OutcomeOfError(const RunOutcome& run) {
    if (GUARD("postgres.error-after-commit", PrecedesCommit(run.sqlstate))) {
      return {{CommitOutcome::Kind::kFailed, run.status}};
    }
    return {UnknownOutcome(MessageOf(run.status))};
  }

  OptimisticOutcome Conclude(const Result& reply, const Question& assumed,
                             std::span<const Record> rows, Duration sent) {
    const Duration replied = SystemClock().SinceBoot();
    const bool is_done = GUARD("postgres.guess-done", reply.Bool(0, kIsDone));
    // The wait for a synchronous standby was cut short.
    if (GUARD_AGAINST("postgres.append-warning", !reply.warnings().empty())) {
      lease_->Close();
      return is_done ? OptimisticOutcome{UnknownOutcome(reply.warnings().front())} : Missed();
    }
    if (!is_done && reply.IsNull(0, kFoundTails)) {
      // Otherwise every later batch would wait twice in the same queue, first with its guess.
      if (replied - sent >= guess_.lifetime) {
        context_.guesser.NoteBusyLock(replied - sent);
      }
      return Missed();
    }
    context_.guesser.SawClock(origin(), {sent, reply.Time(0, kAppendClock), replied});
    if (!is_done) {
      absl::StatusOr<LockedState> found = TakeFound(reply, assumed);
      if (!found.ok()) {
        return Missed();
      }
      context_.guesser.NoteAttempt(found->last_tx != expected_.last_tx, replied - sent,
                                   rows.size());
      return Missed(*std::move(found));
    }
    context_.guesser.NoteAttempt(false, replied - sent);
    context_.NoteCommit(origin(), expected_.last_tx, rows,
                        reply.Bool(0, kHasStandby) && (!rows.empty() || !is_replicated_), sent);
    return {{CommitOutcome::Kind::kCommitted, absl::OkStatus()}};
  }

  absl::StatusOr<LockedState> TakeFound(const Result& reply, const Question& assumed) const {
    ASSIGN_OR_RETURN(const Result tails, Result::OfRecords(reply.Bytes(0, kFoundTails)));
    ASSIGN_OR_RETURN(const Result news, Result::OfRecords(reply.Bytes(0, kFoundNews)));
    ASSIGN_OR_RETURN(const Result answers, Result::OfRecords(reply.Bytes(0, kFoundAnswers)));
    ASSIGN_OR_RETURN(AllTails ends, TailsOf(context_.catalogue, tails));
    LockedState found = StateOf(ends);
    ASSIGN_OR_RETURN(found.news, CaughtUpOf(assumed.after, news));
    found.answers = AnswersOf(answers);
    // The write of such a response still waits for its mark, and the locked way waits with it.
    const auto is_marked = [&found](const KeptAnswer& kept) { return kept.tx <= found.last_tx; };
    if (!GUARD("placed.unmarked-answer", std::ranges::all_of(found.answers, is_marked))) {
      return absl::AbortedError("a stored response is not durable yet");
    }
    found.fences.resize(assumed.fences.size());
    found.may_lack_standby = reply.Bool(0, kHasStandby) && found.answers.empty();
    context_.lives.NoteLastTx(origin(), ends.last_tx);
    context_.guesser.SawLocked(std::move(ends));
    return found;
  }

  // The order is that of halo_append's parameters.
  Params Arguments(const Question& assumed, const Appending& appending, Deadline deadline) const {
    Params params = InsertParams(appending.rows);
    params.Append(KeepParams(appending.answers).NullIf(appending.answers.empty()));
    params.Append(FenceJudgeParams(assumed.fences).NullIf(assumed.fences.empty()));
    params.Append(AnswersParams(assumed.answers).NullIf(assumed.answers.empty()));
    params.Time(guess_.ends.server_start).Int32(guess_.ends.journal_oid);
    AddExpectedTails(params);
    params.Time(clock_).Time(expires());
    params.Time(guess_.clock.Earliest(SystemClock().SinceBoot() + deadline.Remaining()));
    params.Bool(GUARD_AGAINST("postgres.guess-standbys", lease_->must_be_synchronous()));
    params.Bool(is_replicated_);
    params.Int64(lease_->mark());
    const std::int64_t lock_ms = std::clamp<std::int64_t>(
        guess_.lifetime / std::chrono::milliseconds(1), 1, LimitsFor(deadline).lock_ms);
    AddRoutineSettings(*lease_, context_.statements, lock_ms, params);
    params.Append(CursorParams(assumed.after));
    return params;
  }

  void AddExpectedTails(Params& params) const {
    std::vector<const StreamTail*> tails;
    for (const std::vector<StreamTail>* some : {&expected_.tails, &guess_.ends.unknown_tails}) {
      for (const StreamTail& tail : *some) {
        tails.push_back(&tail);
      }
    }
    std::ranges::sort(tails, {}, &StreamTail::stream);
    const auto has_record = [](const StreamTail* tail) { return tail->last_payload.size() > 0; };
    ArrayParam digests(kInt8Oid, tails.size());
    ArrayParam records(kByteaOid, std::ranges::count_if(tails, has_record));
    for (const StreamTail* tail : tails) {
      digests.AddInt64(Signed(Raw(tail->digest)));
      if (has_record(tail)) {
        records.AddBytes(tail->last_payload.view());
      }
    }
    params.Array(std::move(digests)).Append(TailsParams(context_.catalogue));
    params.Array(std::move(records));
  }

  const WriteContext& context_;
  Pool::Lease lease_;
  const Guess guess_;
  Timestamp clock_;
  LockedState expected_;
  bool is_replicated_ = false;  // A call without rows then does not wait for the standby.
};

}  // namespace

std::unique_ptr<OptimisticTransaction> BeginOptimisticOn(Pool& pool, const WriteContext& context) {
  std::optional<Guess> guess = context.guesser.Current();
  if (!guess || !context.lives.IsPresent(guess->ends.origin)) {
    return nullptr;
  }
  std::optional<Pool::Lease> lease = pool.TryAcquire(Lane::kCommit);
  if (!lease) {
    return nullptr;
  }
  return std::make_unique<PostgresOptimisticTransaction>(context, *std::move(lease),
                                                         *std::move(guess));
}

}  // namespace engine::postgres::inline libhalo
