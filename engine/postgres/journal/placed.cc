#include "engine/postgres/journal/placed.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/postgres/client/nested_limits.h"
#include "engine/postgres/journal/catch_ups.h"
#include "engine/postgres/sql/placed_rows.h"
#include "engine/postgres/sql/routines.h"

namespace engine::postgres::inline libhalo {
namespace {

enum PlaceColumn : std::uint8_t {
  kIsPlaced,
  kPlaceHasStandby,
  kNewestTx,
  kPlaceNews,
  kPlaceAnswers
};

Timestamp LaterBy(Timestamp time, Duration span) {
  return {time.micros + (span / std::chrono::microseconds(1))};
}

CommitOutcome NotPlaced() {
  return {CommitOutcome::Kind::kFailed, absl::AbortedError("the rows were not placed")};
}

// Returns how long before a committed call the last row was written that its view lacked.
Duration GapToOthers(const LockedState& found, const Placing& placing) {
  const std::uint64_t own = Raw(placing.rows.back().tx) - Raw(placing.view_tx);
  Duration gap = Duration::max();
  for (const Record& row : found.news.rows) {
    if (Raw(row.tx) + own <= Raw(found.last_tx)) {
      gap = std::min<Duration>(gap, std::chrono::microseconds(found.now.micros - row.at.micros));
    }
  }
  return gap;
}

class PostgresPlacedTransaction final : public PlacedTransaction {
 public:
  PostgresPlacedTransaction(Pool& pool, const WriteContext& context, Pool::Lease lease, Guess guess)
      : pool_(pool), context_(context), lease_(std::move(lease)), guess_(std::move(guess)) {}

  const Origin& origin() const override { return guess_.ends.origin; }

  PlacedOutcome Commit(const Placing& placing, Deadline deadline) override {
    const Pool::Lease lease = std::move(lease_);  // Resolve may need the same connection.
    deadline = deadline.EarlierOf(context_.Patience());
    if (!lease->Prepare({&context_.statements.place}, deadline).ok()) {
      return {NotPlaced()};
    }
    const Duration sent = SystemClock().SinceBoot();
    view_tx_ = placing.view_tx;
    // A prolonged call leaves half of the time for finding out what has become of it.
    lifetime_ = std::clamp(deadline.Remaining() / 2, guess_.lifetime, guess_.placed_lifetime);
    expires_ = std::min(LaterBy(guess_.clock.Latest(sent), lifetime_),
                        guess_.clock.Earliest(sent + deadline.Remaining()));
    std::vector<Step> call;
    call.push_back({context_.statements.place, Arguments(*lease, placing, deadline)});
    const RunOutcome run = lease->Run(call, deadline);
    context_.guesser.NotePlacedCall(SystemClock().SinceBoot() - sent);
    if (run.sqlstate == "2D000") {
      return {{CommitOutcome::Kind::kFailed, run.status}};  // The procedure may not commit at all.
    }
    // Any other error can have come after the first of the procedure's two commits.
    PlacedOutcome outcome = run.results.empty()
                                ? PlacedOutcome{UnknownOutcome(MessageOf(run.status))}
                                : Conclude(*lease, run.results[0], placing, sent);
    if (!placing.rows.empty()) {
      const LockedState none;
      const LockedState& found = outcome.found ? *outcome.found : none;
      context_.WakeOthers(outcome.commit, {origin(), found.last_tx}, GapToOthers(found, placing));
    }
    return outcome;
  }

  // Once the lock is ours, a call that had it before has committed its rows, and they are marked.
  absl::StatusOr<std::optional<Tx>> Resolve(Deadline deadline) override {
    deadline = deadline.EarlierOf(context_.Patience());
    ASSIGN_OR_RETURN(Pool::Lease lease, pool_.Acquire(Lane::kCommit, deadline));
    ASSIGN_OR_RETURN(const auto lock,
                     PostgresTransaction::Begin(context_, std::move(lease), nullptr, deadline));
    ASSIGN_OR_RETURN(const LockedState state, lock->Read({}));
    ASSIGN_OR_RETURN(const Result call, lock->Query(FindCall(call_id_, view_tx_)));
    if (call.rows() == 0) {
      RETURN_IF_ERROR(CheckNeverCommits(state.clock.value_or(state.now)));
      return std::nullopt;
    }
    if (GUARD_AGAINST("placed.resolve-awaits-standby", state.may_lack_standby)) {
      if (const absl::Status confirmed = lock->Commit(deadline).why; !confirmed.ok()) {
        return absl::UnavailableError("no standby confirmed the commit: " + MessageOf(confirmed));
      }
    }
    return Tx{static_cast<std::uint64_t>(call.Int64(0, 0))};
  }

 private:
  // Unlike an optimistic call, this one can still commit after others have written.
  absl::Status CheckNeverCommits(Timestamp now) const {
    if (!GUARD("placed.resolve-after-expiry", now > expires_)) {
      return absl::UnavailableError("the call may still arrive");
    }
    return now < LaterBy(expires_, kCallLifetime / 2)
               ? absl::OkStatus()
               : absl::OutOfRangeError("the call's row may have been swept meanwhile");
  }

  Params Arguments(const Connection& connection, const Placing& placing, Deadline deadline) const {
    Params params = PlaceParams(placing, call_id_);
    params.Time(guess_.ends.server_start).Int32(guess_.ends.journal_oid).Time(expires_);
    params.Bool(connection.must_be_synchronous()).Int64(connection.mark());
    const std::int64_t lock_ms = std::clamp<std::int64_t>(lifetime_ / std::chrono::milliseconds(1),
                                                          1, LimitsFor(deadline).lock_ms);
    AddRoutineSettings(connection, context_.statements, lock_ms, params);
    return params;
  }

  PlacedOutcome Conclude(Connection& connection, const Result& reply, const Placing& placing,
                         Duration sent) const {
    const bool is_done = GUARD("placed.done", reply.Bool(0, kIsPlaced));
    // The wait for a synchronous standby was cut short.
    if (GUARD_AGAINST("placed.warning", !reply.warnings().empty())) {
      connection.Close();
      return {is_done ? UnknownOutcome(reply.warnings().front()) : NotPlaced()};
    }
    if (!is_done && reply.IsNull(0, kPlaceNews)) {
      return {.commit = NotPlaced(), .is_late = !reply.IsNull(0, kNewestTx)};
    }
    absl::StatusOr<LockedState> found = TakeFound(reply, placing.assumed.after, sent);
    if (!found.ok()) {
      return {is_done ? UnknownOutcome(MessageOf(found.status())) : NotPlaced()};
    }
    // While others keep writing, a pinned batch of this process need not try a guess either.
    const Tx own_end = is_done && !placing.rows.empty() ? placing.rows.back().tx : view_tx_;
    context_.guesser.NoteAttempt(found->last_tx != own_end, SystemClock().SinceBoot() - sent);
    const bool is_late = !is_done && found->now > expires_;
    return {
        is_done ? CommitOutcome{CommitOutcome::Kind::kCommitted, absl::OkStatus()} : NotPlaced(),
        *std::move(found), is_late};
  }

  absl::StatusOr<LockedState> TakeFound(const Result& reply, const Cursors& after,
                                        Duration sent) const {
    const Duration replied = SystemClock().SinceBoot();
    ASSIGN_OR_RETURN(const Result news, Result::OfRecords(reply.Bytes(0, kPlaceNews)));
    ASSIGN_OR_RETURN(const Result answers, Result::OfRecords(reply.Bytes(0, kPlaceAnswers)));
    LockedState found;
    ASSIGN_OR_RETURN(found.news, CaughtUpOf(after, news));
    found.last_tx = Tx{static_cast<std::uint64_t>(reply.Int64(0, kNewestTx))};
    found.now = found.news.clock.value_or(Timestamp());
    found.answers = AnswersOf(answers);
    context_.guesser.SawClock(origin(), {sent, found.now, replied});
    context_.guesser.SawRows(origin(), found.news.rows);
    context_.NoteCommit(origin(), found.last_tx, {}, reply.Bool(0, kPlaceHasStandby), sent);
    return found;
  }

  Pool& pool_;
  const WriteContext& context_;
  Pool::Lease lease_;
  const Guess guess_;
  const std::int64_t call_id_ = context_.call_ids.Next();
  Tx view_tx_ = Tx::kBeforeFirst;
  Duration lifetime_ = {};
  Timestamp expires_;  // The call commits nothing after this time on the server's clock.
};

}  // namespace

std::unique_ptr<PlacedTransaction> BeginPlacedOn(Pool& pool, const WriteContext& context) {
  std::optional<Guess> guess = context.guesser.Latest();
  if (!guess || !context.lives.IsPresent(guess->ends.origin)) {
    return nullptr;
  }
  std::optional<Pool::Lease> lease = pool.TryAcquire(Lane::kCommit);
  if (!lease) {
    return nullptr;
  }
  return std::make_unique<PostgresPlacedTransaction>(pool, context, *std::move(lease),
                                                     *std::move(guess));
}

}  // namespace engine::postgres::inline libhalo
