#include "engine/postgres/journal/transaction.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <absl/strings/str_format.h>

#include "engine/backend/append_check.h"
#include "engine/base/guard.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/postgres/client/nested_limits.h"
#include "engine/postgres/client/server_facts.h"
#include "engine/postgres/journal/catch_ups.h"
#include "engine/postgres/journal/leases.h"
#include "engine/postgres/pool/incarnation.h"
#include "engine/postgres/sql/placed_rows.h"
#include "engine/postgres/sql/write.h"

namespace engine::postgres::inline libhalo {
namespace {

bool IsFenceJudgedFirst() {
  return GUARD("postgres.fence-judged-after-lock", false);
}

CommitOutcome Failed(absl::Status why) {
  return {CommitOutcome::Kind::kFailed, std::move(why)};
}

// Adds a COMMIT that fails after `latest` on the server's clock, and returns its index.
std::size_t AddCommit(const Statements& statements, std::optional<Timestamp> latest,
                      std::vector<Step>& steps) {
  if (GUARD("postgres.deadline-at-commit", !latest.has_value())) {
    steps.push_back({statements.commit, {}});
    return steps.size() - 1;
  }
  steps.push_back({statements.set_deadline, Params().Time(*latest)});
  steps.push_back({statements.commit, {}});
  steps.push_back({statements.clear_deadline, {}});
  return steps.size() - 2;
}

// The outcome of a pipeline whose step `commit_step` is COMMIT.
CommitOutcome JudgeCommit(Connection& connection, const RunOutcome& outcome,
                          std::size_t commit_step) {
  if (!outcome.status.ok() && outcome.results.size() > commit_step) {
    connection.Close();  // The session may still have the deadline's cursor.
    return UnknownOutcome(MessageOf(outcome.status));
  }
  if (!outcome.status.ok()) {
    // Only an error that left the session sound says for certain that the COMMIT did not happen:
    // a server that goes down can tell so after it wrote it.
    return outcome.failed_cleanly ? Failed(outcome.status)
                                  : UnknownOutcome(MessageOf(outcome.status));
  }
  const Result& commit = outcome.results[commit_step];
  if (!GUARD("postgres.commit-tag", commit.tag() == "COMMIT")) {
    return Failed(
        absl::AbortedError(absl::StrFormat("the database answered COMMIT with %s", commit.tag())));
  }
  // Waiting for a synchronous standby was cut short: committed here, perhaps nowhere else.
  if (!GUARD("postgres.sync-warning", commit.warnings().empty())) {
    connection.Close();
    return UnknownOutcome(commit.warnings().front());
  }
  return {CommitOutcome::Kind::kCommitted, absl::OkStatus()};
}

}  // namespace

CommitOutcome UnknownOutcome(std::string_view why) {
  return {CommitOutcome::Kind::kUnknown,
          absl::UnknownError(absl::StrFormat("the outcome of the commit is unknown: %s", why))};
}

void WriteContext::NoteCommit(const Origin& origin, Tx last_tx, std::span<const Record> rows,
                              bool waited_for_standby, Duration sent) const {
  last_tx = rows.empty() ? last_tx : rows.back().tx;
  if (waited_for_standby) {
    last_commit.Set(origin, last_tx, sent);
    lives.NoteStandby(origin, true);
  }
  lives.NoteLastTx(origin, last_tx);
  guesser.SawRows(origin, rows);
}

void WriteContext::WakeOthers(const CommitOutcome& outcome, const WakeUp& commit,
                              Duration gap) const {
  if (notifier != nullptr && outcome.kind != CommitOutcome::Kind::kFailed) {
    notifier->Request(outcome.kind == CommitOutcome::Kind::kCommitted ? commit : WakeUp(), gap);
  }
}

absl::StatusOr<std::unique_ptr<PostgresTransaction>> PostgresTransaction::Begin(
    const WriteContext& context, Pool::Lease lease, const Question* question, Deadline deadline) {
  std::unique_ptr<PostgresTransaction> transaction(
      new PostgresTransaction(context, std::move(lease), deadline));
  RETURN_IF_ERROR(transaction->TakeLock(question));
  return transaction;
}

// A standby that is slower than the patience would let placed writes starve this one, so it grows.
absl::Status PostgresTransaction::TakeLock(const Question* question) {
  for (std::int32_t patience_ms = 50;; patience_ms = std::min(2 * patience_ms, 2000)) {
    ASSIGN_OR_RETURN(const bool is_locked, TryLock(question, patience_ms));
    if (is_locked) {
      return absl::OkStatus();
    }
  }
}

absl::StatusOr<bool> PostgresTransaction::TryLock(const Question* question,
                                                  std::int32_t patience_ms) {
  RETURN_IF_ERROR(lease_->Prepare({&statements_.insert, &statements_.keep,
                                   &statements_.set_deadline, &statements_.clear_deadline},
                                  deadline_));
  const Limits limits = LimitsFor(deadline_);
  open_ = true;
  std::vector<Step> steps = {{statements_.begin, {}},
                             statements_.Settings(*lease_, limits),
                             {statements_.await_mark, Params().Int32(patience_ms)}};
  Params lock;
  lock.Int64(limits.statement_ms);
  if (question == nullptr) {
    steps.push_back({statements_.lock, std::move(lock)});
  } else {
    lock.Append(TailsParams(catalogue_)).Append(AnswersParams(question->answers));
    steps.push_back({statements_.lock_and_read, std::move(lock)});
    AddSteps(*question, /*with_lock=*/true, steps);
  }
  const Duration sent = SystemClock().SinceBoot();
  const RunOutcome outcome = lease_->Run(steps, deadline_);
  if (ReasonOf(outcome.status) == Reason::kLockBusy) {
    lease_->CountTimeout();
  }
  RETURN_IF_ERROR(outcome.status);
  if (!GUARD("postgres.read-only", outcome.results[1].Bytes(0, kSettingsReadOnly) == "off")) {
    lease_->Close();  // The next connection looks for a server that takes writes.
    return WithReason(
        Reason::kReadOnly,
        absl::UnavailableError(
            "the store takes no writes: it is a standby, or default_transaction_read_only is on"));
  }
  RETURN_IF_ERROR(CheckStillSynchronous(*lease_, outcome.results[1]));
  standby_names_ = outcome.results[1].Bytes(0, kSettingsStandbyNames);
  if (!GUARD("placed.lock-awaits-mark", outcome.results[2].Bool(0, 0))) {
    open_ = false;
    const RunOutcome marked = lease_->Run({{statements_.commit, {}}}, deadline_);
    RETURN_IF_ERROR(lease_->CloseOnError(marked.status));
    RETURN_IF_ERROR(CheckCommit(*lease_, marked.results[0]));
    return false;
  }
  // The next step may have locked a newer table, for whose marks nobody has waited.
  locked_oid_ = static_cast<std::uint32_t>(outcome.results[2].Int32(0, 1));
  if (question == nullptr) {
    return true;
  }
  const Result& locked = outcome.results[3];
  const int last = locked.rows() - 1;
  ASSIGN_OR_RETURN(early_state_,
                   TakeAnswer(*question, /*with_lock=*/true, outcome.results, 3, sent));
  early_question_ = *question;
  std::ranges::sort(early_question_.answers);
  // The server read the clock this long after it had received the request.
  const std::chrono::microseconds waited(ends_.clock.micros - locked.Time(last, kLockBegan).micros);
  clock_.sent = std::clamp<Duration>(sent + waited - waited / 1000, sent, clock_.replied);
  return true;
}

absl::StatusOr<Result> PostgresTransaction::Query(Step step) {
  RunOutcome outcome = lease_->Run({std::move(step)}, deadline_);
  RETURN_IF_ERROR(outcome.status);
  return std::move(outcome.results[0]);
}

absl::Status PostgresTransaction::TakeEnds(const Result& tails, Duration sent) {
  absl::StatusOr<AllTails> ends = TailsOf(catalogue_, tails);
  RETURN_IF_ERROR(lease_->CloseOnError(ends.status()));
  RETURN_IF_ERROR(
      CheckIncarnation({*lease_, statements_, context_.lives, deadline_}, ends->origin));
  context_.lives.NoteLastTx(ends->origin, ends->last_tx);
  if (!GUARD("postgres.locked-table",
             static_cast<std::uint32_t>(ends->journal_oid) == locked_oid_)) {
    // The table was replaced while we waited: its lock is another one.
    lease_->Close();
    return absl::UnavailableError("halo_journal was replaced while we waited for its lock");
  }
  ends_ = *std::move(ends);
  clock_ = {sent, ends_.clock, SystemClock().SinceBoot()};
  context_.guesser.SawLocked(ends_);
  read_ = true;
  return absl::OkStatus();
}

// The caller's cursors may have advanced while it waited for the lock.
bool PostgresTransaction::HasEarlyStateFor(const Question& question) const {
  const auto covers = [](const StreamCursor& early, const StreamCursor& asked) {
    return early.stream == asked.stream && early.position <= asked.position;
  };
  const auto needed =
      std::span(question.answers).first(question.answers.size() - question.optional_answers);
  const auto was_asked = [this](const std::string& key) {
    return std::ranges::binary_search(early_question_.answers, key);
  };
  return early_state_ && early_state_->news.complete && early_state_->news.compacted.empty() &&
         GUARD("postgres.early-news",
               std::ranges::all_of(needed, was_asked) &&
                   question.fences == early_question_.fences &&
                   std::ranges::equal(early_question_.after, question.after, covers));
}

PostgresTransaction::~PostgresTransaction() {
  RollBack();
  if (read_) {
    context_.guesser.SawClock(ends_.origin, clock_);
    context_.guesser.NoteLockedAttempt(ends_.last_tx != guessed_tx_,
                                       SystemClock().SinceBoot() - began_);
  }
}

void PostgresTransaction::RollBack() {
  if (std::exchange(open_, false)) {
    RollBackOn(*lease_, statements_);
  }
}

// The leases are locked in one statement and judged in the next. In one statement, a fence would be
// judged as of before the wait for its lease.
void PostgresTransaction::AddSteps(const Question& question, bool with_lock,
                                   std::vector<Step>& steps) const {
  if (!with_lock) {
    steps.push_back({HasOnlyRoutinesPlanned() ? statements_.tails_by_routine : statements_.tails,
                     TailsParams(catalogue_)});
  }
  steps.push_back(with_lock ? CatchUpInTransaction(*lease_, statements_, question.after)
                            : Step{statements_.news, AllNewsParams(question.after)});
  if (!with_lock && !question.answers.empty()) {
    steps.push_back({statements_.answers, AnswersParams(question.answers)});
  }
  if (!question.fences.empty()) {
    const Step lock{statements_.fence_lock, FenceLockParams(question.fences)};
    const Step judge{statements_.fence_judge, FenceJudgeParams(question.fences)};
    steps.push_back(IsFenceJudgedFirst() ? judge : lock);
    steps.push_back(IsFenceJudgedFirst() ? lock : judge);
  }
}

absl::StatusOr<LockedState> PostgresTransaction::TakeAnswer(const Question& question,
                                                            bool with_lock,
                                                            const std::vector<Result>& results,
                                                            std::size_t first, Duration sent) {
  RETURN_IF_ERROR(TakeEnds(results[first], sent));
  LockedState state = StateOf(ends_);
  state.may_lack_standby = MayLackStandby();
  ASSIGN_OR_RETURN(state.news, with_lock ? CaughtUpOf(question.after, results[first + 1])
                                         : NewsOf(question.after, results[first + 1]));
  if (const Result& locked = results[first]; with_lock) {
    ASSIGN_OR_RETURN(const Result answers,
                     Result::OfRecords(locked.Bytes(locked.rows() - 1, kLockAnswers)));
    state.answers = AnswersOf(answers);
  } else if (!question.answers.empty()) {
    state.answers = AnswersOf(results[first + 2]);
  }
  if (!question.fences.empty()) {
    state.fences =
        FencesOf(question.fences, results[results.size() - (IsFenceJudgedFirst() ? 2 : 1)]);
  }
  return state;
}

// No other writer comes between these statements, because the lock is ours.
absl::StatusOr<LockedState> PostgresTransaction::Ask(const Question& question) {
  std::vector<Step> steps;
  AddSteps(question, false, steps);
  const Duration sent = SystemClock().SinceBoot();
  const RunOutcome outcome = lease_->Run(steps, deadline_);
  RETURN_IF_ERROR(outcome.status);
  return TakeAnswer(question, false, outcome.results, 0, sent);
}

absl::StatusOr<LockedState> PostgresTransaction::Read(const Question& question) {
  if (!HasEarlyStateFor(question)) {
    return Ask(question);
  }
  LockedState state = *std::exchange(early_state_, std::nullopt);
  state.news.after = question.after;
  std::erase_if(state.news.rows, [&question](const Record& row) {
    return row.position <=
           std::ranges::find(question.after, row.stream, &StreamCursor::stream)->position;
  });
  state.read_after = clock_.sent;
  state.lacks_optional_answers = true;
  return state;
}

// A commit whose wait for the standby was cut short is visible like any other.
bool PostgresTransaction::MayLackStandby() const {
  return read_ && NamesAStandby(standby_names_) &&
         !GUARD("postgres.last-commit", context_.last_commit.Is(ends_.origin, ends_.last_tx));
}

absl::Status PostgresTransaction::Append(std::vector<Record> rows,
                                         std::vector<KeptAnswer> answers) {
  if (!read_) {
    RETURN_IF_ERROR(Ask({}).status());
  }
  RETURN_IF_ERROR(CheckAppend(catalogue_, ends_.tails, ends_.last_tx, {rows, answers}));
  rows_ = std::move(rows);
  answers_ = std::move(answers);
  return absl::OkStatus();
}

std::optional<Timestamp> PostgresTransaction::OnServer(Deadline deadline) const {
  if (GUARD("postgres.commit-deadline", deadline.IsInfinite())) {
    return std::nullopt;
  }
  const Duration left = SystemClock().SinceBoot() + deadline.Remaining() - clock_.replied;
  return Timestamp{ends_.clock.micros +
                   std::chrono::duration_cast<std::chrono::microseconds>(left).count()};
}

void PostgresTransaction::AddInserts(std::vector<Step>& steps) const {
  if (changes_ != nullptr) {
    steps.push_back(NoteCall(rows_, *changes_, context_.call_ids.Next()));
  }
  Params rows = InsertParams(rows_);
  if (HasOnlyRoutinesPlanned()) {
    steps.push_back({statements_.insert_by_routine, std::move(rows.Append(KeepParams(answers_)))});
    return;
  }
  steps.push_back({statements_.insert, std::move(rows)});
  if (!answers_.empty()) {
    steps.push_back({statements_.keep, KeepParams(answers_)});
  }
}

CommitOutcome PostgresTransaction::Commit(Deadline deadline) {
  deadline = deadline.EarlierOf(deadline_);
  // A session that has ended already, idle for too long perhaps, rolled back.
  if (!lease_->CheckOpen()) {
    return Failed(absl::UnavailableError("the database connection broke before the commit"));
  }
  if (deadline.HasPassed()) {
    RollBack();
    return Failed(absl::DeadlineExceededError("the deadline passed before the commit"));
  }
  std::vector<Step> steps;
  const std::optional<Timestamp> latest = rows_.empty() ? std::nullopt : OnServer(deadline);
  const bool waits_for_standby = rows_.empty() ? MayLackStandby() : NamesAStandby(standby_names_);
  if (!rows_.empty()) {
    AddInserts(steps);
  } else if (GUARD_AGAINST("postgres.await-standby", waits_for_standby)) {
    steps.push_back({statements_.await_standby, {}});
  }
  // An error after an earlier COMMIT can have left its cursor in the pooler's session.
  const Statement close_cursors{"", "close all"};
  if (!GUARD("postgres.leftover-cursor", !lease_->pooled())) {
    steps.push_back({close_cursors, {}});
  }
  const std::size_t commit_step = AddCommit(statements_, latest, steps);
  CommitOutcome outcome = JudgeCommit(*lease_, lease_->Run(steps, deadline), commit_step);
  if (outcome.kind == CommitOutcome::Kind::kFailed) {
    if (deadline.HasPassed()) {
      outcome.why = absl::DeadlineExceededError("the deadline passed before the commit");
    }
    RollBack();
    if (!absl::IsDeadlineExceeded(outcome.why) && !absl::IsAborted(outcome.why) &&
        RefusesOnlyTheAudit()) {
      outcome.why = WithReason(Reason::kAuditUnavailable, outcome.why);
    }
  } else if (!GUARD("postgres.notify", rows_.empty())) {
    context_.WakeOthers(outcome, {ends_.origin, rows_.back().tx});
  }
  if (outcome.kind == CommitOutcome::Kind::kCommitted) {
    context_.NoteCommit(ends_.origin, ends_.last_tx, rows_, waits_for_standby, began_);
  }
  open_ = false;
  return outcome;
}

// An error does not say which row a trigger or constraint refused. So the rows are inserted again,
// those of the chained stream last, in a transaction that is rolled back.
bool PostgresTransaction::RefusesOnlyTheAudit() {
  const auto audit = std::ranges::find(catalogue_, true, &StreamSpec::chained);
  if (audit == catalogue_.end() || lease_->broken() ||
      std::ranges::count(rows_, audit->id, &Record::stream) == 0) {
    return false;
  }
  bool only_audit = false;
  if (TakeLock().ok() && Ask({}).ok()) {
    std::vector<Record> entries;
    std::vector<Record> others;
    for (Record& row : rows_) {
      // Other writers may have taken the positions meanwhile.
      StreamTail& tail = *std::ranges::find(ends_.tails, row.stream, &StreamTail::stream);
      row.position = tail.position = Next(tail.position);
      (row.stream == audit->id ? entries : others).push_back(std::move(row));
    }
    const Statement immediate{"", "set constraints all immediate"};
    const RunOutcome outcome = lease_->Run({{immediate, {}},
                                            {statements_.insert, InsertParams(others)},
                                            {statements_.insert, InsertParams(entries)}},
                                           deadline_);
    only_audit =
        outcome.failed_cleanly && GUARD("postgres.only-audit", outcome.results.size() == 2);
  }
  RollBack();
  return only_audit;
}

}  // namespace engine::postgres::inline libhalo
