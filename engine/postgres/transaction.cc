#include "engine/postgres/transaction.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <absl/strings/str_format.h>

#include "engine/append_check.h"
#include "engine/base/guard.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/postgres/incarnation.h"
#include "engine/postgres/leases.h"
#include "engine/postgres/nested_limits.h"
#include "engine/postgres/server_facts.h"
#include "engine/postgres/write.h"

namespace engine::postgres {
namespace {

CommitOutcome Failed(absl::Status why) {
  return {CommitOutcome::Kind::kFailed, std::move(why)};
}

CommitOutcome Unknown(std::string_view why) {
  return {CommitOutcome::Kind::kUnknown,
          absl::UnknownError(absl::StrFormat("the outcome of the commit is unknown: %s", why))};
}

}  // namespace

absl::StatusOr<std::unique_ptr<Transaction>> PostgresTransaction::Begin(const WriteContext& context,
                                                                        Pool::Lease lease,
                                                                        const Cursors* after,
                                                                        Deadline deadline) {
  std::unique_ptr<PostgresTransaction> transaction(
      new PostgresTransaction(context, std::move(lease), deadline));
  RETURN_IF_ERROR(transaction->TakeLock(after));
  return transaction;
}

absl::Status PostgresTransaction::TakeLock(const Cursors* after) {
  RETURN_IF_ERROR(lease_->Prepare(
      {&statements_.insert, &statements_.keep, &statements_.lock_briefly,
       &statements_.insert_if_unchanged, &statements_.set_deadline, &statements_.clear_deadline},
      deadline_));
  const Limits limits = LimitsFor(deadline_);
  open_ = true;
  std::vector<Step> steps = {{statements_.begin, {}},
                             statements_.Settings(*lease_, limits),
                             {statements_.lock, {}},
                             {statements_.locked, Params().Int64(limits.statement_ms)}};
  if (after != nullptr) {
    steps.push_back({statements_.tails, TailsParams(catalogue_)});
    steps.push_back({statements_.news, AllNewsParams(*after)});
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
  locked_oid_ = static_cast<std::uint32_t>(outcome.results[2].Int64(0, 0));
  if (after == nullptr) {
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(TakeEnds(outcome.results[4], sent));
  // The server read the clock this long after it had received the request.
  const std::chrono::microseconds waited(ends_.clock.micros - outcome.results[2].Time(0, 1).micros);
  clock_.sent = std::clamp<Duration>(sent + waited - waited / 1000, sent, clock_.replied);
  ASSIGN_OR_RETURN(early_news_, NewsOf(*after, outcome.results[5]));
  return absl::OkStatus();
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
  read_ = true;
  return absl::OkStatus();
}

// The caller's cursors may have advanced while it waited for the lock.
bool PostgresTransaction::HasEarlyNewsFor(const Question& question) const {
  const auto covers = [](const StreamCursor& early, const StreamCursor& asked) {
    return early.stream == asked.stream && early.position <= asked.position;
  };
  return early_news_ && early_news_->complete && early_news_->compacted.empty() &&
         GUARD("postgres.early-news",
               question.answers.empty() && question.fences.empty() &&
                   std::ranges::equal(early_news_->after, question.after, covers));
}

PostgresTransaction::~PostgresTransaction() {
  RollBack();
}

void PostgresTransaction::RollBack() {
  if (std::exchange(open_, false)) {
    RollBackOn(*lease_, statements_);
  }
}

// The lock in one statement, the judgement, and with it the clock, in the next: in one, the fence
// would be judged as of before the wait for the lock. Where the judgement's answer will be.
std::size_t PostgresTransaction::AddFenceSteps(const std::vector<Fence>& fences,
                                               std::vector<Step>& steps) const {
  if (fences.empty()) {
    return steps.size();
  }
  Step lock{statements_.fence_lock, FenceLockParams(fences)};
  Step judge{statements_.fence_judge, FenceJudgeParams(fences)};
  if (GUARD("postgres.fence-judged-after-lock", false)) {
    steps.push_back(std::move(judge));
    steps.push_back(std::move(lock));
    return steps.size() - 2;
  }
  steps.push_back(std::move(lock));
  steps.push_back(std::move(judge));
  return steps.size() - 1;
}

// Several statements, and no third party between them: the lock is ours. Without `state` only
// the tails are asked for.
absl::Status PostgresTransaction::Ask(const Question& question, LockedState* state) {
  std::vector<Step> steps;
  steps.push_back({statements_.tails, TailsParams(catalogue_)});
  if (state != nullptr) {
    steps.push_back({statements_.news, AllNewsParams(question.after)});
  }
  const std::size_t answers = steps.size();
  if (!question.answers.empty()) {
    steps.push_back({statements_.answers, AnswersParams(question.answers)});
  }
  const std::size_t fences = AddFenceSteps(question.fences, steps);
  const Duration sent = SystemClock().SinceBoot();
  const RunOutcome outcome = lease_->Run(steps, deadline_);
  RETURN_IF_ERROR(outcome.status);
  RETURN_IF_ERROR(TakeEnds(outcome.results[0], sent));
  if (state != nullptr) {
    ASSIGN_OR_RETURN(state->news, NewsOf(question.after, outcome.results[1]));
    if (!question.answers.empty()) {
      state->answers = AnswersOf(outcome.results[answers]);
    }
    if (!question.fences.empty()) {
      state->fences = FencesOf(question.fences, outcome.results[fences]);
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<LockedState> PostgresTransaction::Read(const Question& question) {
  LockedState state;
  if (HasEarlyNewsFor(question)) {
    state.news = *std::exchange(early_news_, std::nullopt);
    state.news.after = question.after;
    std::erase_if(state.news.rows, [&question](const Record& row) {
      return row.position <=
             std::ranges::find(question.after, row.stream, &StreamCursor::stream)->position;
    });
    state.read_after = clock_.sent;
  } else {
    RETURN_IF_ERROR(Ask(question, &state));
  }
  state.tails = ends_.tails;
  state.last_tx = ends_.last_tx;
  state.now = ends_.now;
  state.clock = ends_.clock;
  state.may_lack_standby = MayLackStandby();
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
    RETURN_IF_ERROR(Ask({}, nullptr));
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
  if (!rows_.empty()) {
    steps.push_back({statements_.insert, InsertParams(rows_)});
  } else if (!GUARD("postgres.await-standby", !MayLackStandby())) {
    steps.push_back({statements_.await_standby, {}});
  }
  if (!answers_.empty()) {
    steps.push_back({statements_.keep, KeepParams(answers_)});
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
  } else if (context_.notifier != nullptr && !GUARD("postgres.notify", rows_.empty())) {
    context_.notifier->Request();  // An unknown outcome may be a commit too.
  }
  if (outcome.kind != CommitOutcome::Kind::kCommitted) {
    context_.streak.End();
  } else {
    NoteCommitted();
  }
  open_ = false;
  return outcome;
}

void PostgresTransaction::NoteCommitted() {
  const Tx last_tx = rows_.empty() ? ends_.last_tx : rows_.back().tx;
  if (NamesAStandby(standby_names_)) {
    context_.last_commit.Set(ends_.origin, last_tx);
  }
  context_.lives.NoteLastTx(ends_.origin, last_tx);
  if (!rows_.empty()) {
    context_.streak.Committed({std::move(ends_), std::move(standby_names_)}, rows_, clock_);
  }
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
  if (TakeLock().ok() && Ask({}, nullptr).ok()) {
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

CommitOutcome JudgeCommit(Connection& connection, const RunOutcome& outcome,
                          std::size_t commit_step) {
  if (!outcome.status.ok() && outcome.results.size() > commit_step) {
    connection.Close();  // The session may still have the deadline's cursor.
    return Unknown(MessageOf(outcome.status));
  }
  if (!outcome.status.ok()) {
    // Only an error that left the session sound says for certain that the COMMIT did not happen:
    // a server that goes down can tell so after it wrote it.
    return outcome.failed_cleanly ? Failed(outcome.status) : Unknown(MessageOf(outcome.status));
  }
  const Result& commit = outcome.results[commit_step];
  if (!GUARD("postgres.commit-tag", commit.tag() == "COMMIT")) {
    return Failed(
        absl::AbortedError(absl::StrFormat("the database answered COMMIT with %s", commit.tag())));
  }
  // Waiting for a synchronous standby was cut short: committed here, perhaps nowhere else. Any
  // other warning would be as strange.
  if (!GUARD("postgres.sync-warning", commit.warnings().empty())) {
    connection.Close();
    return Unknown(commit.warnings().front());
  }
  return {CommitOutcome::Kind::kCommitted, absl::OkStatus()};
}

}  // namespace engine::postgres
