#include "engine/write/committer.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "engine/base/commit_times.h"
#include "engine/base/guard.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/state/history.h"
#include "engine/write/command_queue.h"
#include "engine/write/commit_estimate.h"
#include "engine/write/commit_resolution.h"
#include "engine/write/lineage_writer.h"
#include "engine/write/rounds.h"
#include "engine/write/writers_view.h"

namespace engine::inline libhalo {
namespace {

using Stage = PendingCommand::Stage;

constexpr int kMaxDeferrals = 2;

// A transaction looks at more commands than it takes, because some conflict. It does not look at
// all, or a long queue would slow every commit.
std::size_t WindowFor(const BatchLimits& limits) {
  return 2 * std::clamp<std::size_t>(limits.commands, 256, SIZE_MAX / 2);
}

const Question& NoQuestion() {
  static const auto& question = *new Question;
  return question;
}

// Whether another try of the same commands may well succeed.
bool IsTheStoresFault(const absl::Status& why) {
  return absl::IsUnavailable(why) || absl::IsDeadlineExceeded(why) || absl::IsAborted(why);
}

}  // namespace

Committer::Committer(Journal& journal, Follower& follower, Follower* audit,
                     CommitterOptions options)
    : journal_(journal),
      follower_(follower),
      audit_(audit),
      options_(options),
      queue_(std::make_unique<CommandQueue>(options.max_queue, WindowFor(options.limits))),
      estimate_(std::make_unique<CommitEstimate>()) {
  follower_.Doubt();
  thread_ = Thread("committer", [this] { CommitUntilStopped(); });
}

Committer::~Committer() {
  queue_->Stop();
  thread_.Join();
  queue_->FailAll(absl::UnavailableError("shutting down"));
}

void Committer::Submit(std::unique_ptr<Command> command) {
  SubmitFor({}, std::move(command));
}

void Committer::SubmitFor(std::string tenant, std::unique_ptr<Command> command) {
  const bool has_key = command->retry_key() != nullptr;
  queue_->Add({.command = std::move(command),
               .tenant = std::move(tenant),
               .arrived = options_.clock->SinceBoot(),
               .is_key_unchecked = has_key});
}

bool Committer::HasPlaceFor(std::string_view tenant) const {
  return queue_->HasPlaceFor(tenant);
}

Committer::Counters Committer::counters() const {
  MutexLock lock(mutex_);
  return counters_;
}

void Committer::CommitUntilStopped() {
  while (const std::optional<Deadline> patience = queue_->WaitForCommands()) {
    Leftovers left;
    if (!RunOptimistic(left)) {
      RunTransaction(*patience);
      continue;
    }
    while (RunOptimistic(left)) {
    }
    FinishAll(left);
    if (options_.lingers) {
      queue_->Linger();
    }
  }
}

std::optional<bool> Committer::RunPlaced(Leftovers& left) {
  const Duration began = options_.clock->SinceBoot();
  pin_ = policy_.Choose(follower_.ViewForWriters()->tx, began);
  if (pin_ != Pin::kNone) {
    return std::nullopt;
  }
  FinishAll(left);
  Commands commands = queue_->TakeNextForGuess();
  if (commands.empty()) {
    pin_ = Pin::kConflict;  // If any command waits, it needs the lock.
    return false;
  }
  const auto transaction = journal_.BeginPlaced();
  const ViewPtr view = follower_.ViewForWriters();
  const LockedState state =
      ProvisionalState(journal_.catalogue(), *view, transaction ? transaction->origin() : Origin());
  if (!transaction || view->cursors().size() < view->streams.size() || !view->Whole().ok() ||
      !follower_.Deliver(state.news)) {
    pin_ = Pin::kOther;
    queue_->PutBack(std::move(commands));
    return std::nullopt;
  }
  Batch batch = NewBatch(NoQuestion(), absl::OkStatus());
  batch.MakeOptimistic(nullptr);
  JudgeAll(commands, *view, state, batch);
  pin_ = batch.FinalPin(commands);
  if (pin_ == Pin::kConflict) {
    policy_.NoteConflicts(began);
  }
  queue_->PutBack(std::move(commands));
  if (pin_ != Pin::kNone) {
    std::vector<PendingCommand> taken = batch.TakeBackAll();
    queue_->PutBack({std::make_move_iterator(taken.begin()), std::make_move_iterator(taken.end())});
    MutexLock lock(mutex_);
    counters_.commands -= taken.size();  // They are judged again.
    return std::nullopt;
  }
  if (!batch.empty() || batch.holds_answers()) {
    CommitPlaced(*transaction, std::move(batch), *view, began);
  }
  return true;
}

void Committer::CommitPlaced(PlacedTransaction& transaction, Batch batch, const View& view,
                             Duration began) {
  Question assumed{.after = view.cursors()};
  batch.AddTermsTo(assumed);
  const Duration sent = options_.clock->SinceBoot();
  const auto [outcome, found] =
      transaction.Commit({batch.rows(), batch.answers(), assumed, view.tx, *batch.dependencies()},
                         batch.EarliestDeadline());
  if (outcome.kind == CommitOutcome::Kind::kFailed) {
    return Missed(batch, assumed, found);
  }
  std::optional<Tx> last_tx;
  if (found) {
    last_tx = found->last_tx;
    batch.NoteCheckedReads(found->last_tx);
    NoteCommit(transaction.origin(), began, sent);
  }
  EndHeldAnswers(batch, outcome);
  const auto resolve = [&](Deadline deadline) -> absl::StatusOr<bool> {
    ASSIGN_OR_RETURN(last_tx, transaction.Resolve(deadline));
    return last_tx.has_value();
  };
  if (!found && (batch.empty() || !AwaitOutcome(batch, resolve).value_or(false))) {
    return Missed(batch, assumed, std::nullopt);  // The plain way finds the cause.
  }
  // The writes are durable, so they are answered even if this process cannot fold them yet.
  if (!(found && follower_.Deliver(found->news) && found->news.complete) && !batch.empty()) {
    CatchUpFully(journal_, follower_, batch.EarliestDeadline()).IgnoreError();
  }
  if (last_tx && !batch.empty()) {
    policy_.NotePlaced(*last_tx, batch.size(), options_.clock->SinceBoot());
    batch.NotePlace(*last_tx);
    // A call costs the database far more than a row, so the writers that come back share the next.
    const std::size_t expected = queue_->waiting() + batch.size();
    Answer(batch);
    queue_->Linger(options_.lingers ? expected : 0);
  }
}

bool Committer::RunOptimistic(Leftovers& left) {
  if (const std::optional<bool> ran = options_.describe ? RunPlaced(left) : std::nullopt) {
    return *ran;
  }
  const Duration began = options_.clock->SinceBoot();
  // The commands are taken first, so that the transaction's clock is not before their arrival.
  Commands commands = queue_->TakeNextForGuess();
  // A command that conflicts with every batch would wait for as long as one is not yet folded.
  const bool is_starving = std::ranges::any_of(
      commands, [](const auto& pending) { return pending.deferrals >= kMaxDeferrals; });
  if (GUARD_AGAINST("committer.starvation", is_starving)) {
    AnswerLast(left);
  }
  const auto transaction = commands.empty() ? nullptr : journal_.BeginOptimistic();
  const ViewPtr view = follower_.ViewForWriters();
  if (transaction == nullptr || !MayGuess(transaction->expected(), *view, left.last.get())) {
    queue_->PutBack(std::move(commands));
    return AnswerLast(left);
  }
  Batch batch = NewBatch(NoQuestion(), absl::OkStatus());
  batch.MakeOptimistic(left.last ? &left.last->batch : nullptr);
  JudgeAll(commands, *view, transaction->expected(), batch);
  queue_->PutBack(std::move(commands));
  if (batch.empty() && !batch.holds_answers()) {
    AnswerLast(left);
  } else {
    CommitOptimistic(*transaction, std::move(batch), began, left);
  }
  return true;
}

// The view must be the expected state, or lack exactly the rows of the last batch.
bool Committer::MayGuess(const LockedState& expected, const View& view, const Unanswered* last) {
  const bool lacks_last = last != nullptr && last->state.news.origin == expected.news.origin &&
                          last->batch.rows().back().tx == expected.last_tx &&
                          CheckTails(view, last->state).ok();
  const bool owes = options_.debts != nullptr && !options_.debts->Oldest(view, 1).empty();
  return !owes && AuditHealth(expected).ok() && follower_.Deliver(expected.news) &&
         GUARD("committer.expected-view", lacks_last || CheckTails(view, expected).ok());
}

void Committer::CommitOptimistic(OptimisticTransaction& transaction, Batch batch, Duration began,
                                 Leftovers& left) {
  Question assumed{.after = follower_.cursors()};
  batch.AddTermsTo(assumed);
  const Duration sent = options_.clock->SinceBoot();
  const auto [outcome, found] = transaction.CommitIf(
      assumed, batch.rows(), batch.answers(), batch.EarliestDeadline(), [&] { FinishAll(left); });
  FinishAll(left);
  if (outcome.kind == CommitOutcome::Kind::kFailed) {
    return Missed(batch, assumed, found);
  }
  EndHeldAnswers(batch, outcome);
  if (batch.empty()) {
    return;
  }
  if (outcome.kind == CommitOutcome::Kind::kUnknown) {
    return Settle(std::move(batch), transaction.expected(), transaction.expires());
  }
  NoteCommit(transaction.expected().news.origin, began, sent);
  NoteRows(batch);
  left.last = std::make_unique<Unanswered>(std::move(batch), transaction.expected());
  MutexLock lock(mutex_);
  ++counters_.optimistic;
}

void Committer::Missed(Batch& batch, const Question& assumed,
                       const std::optional<LockedState>& found) {
  std::vector<PendingCommand> taken = batch.TakeBackAll();
  const bool is_caught_up = found && follower_.Deliver(found->news) && found->news.complete;
  Commands again;
  Commands retries;
  for (PendingCommand& pending : taken) {
    const RetryKey* key = pending.command->retry_key();
    const bool is_retry = is_caught_up && !found->may_lack_standby && key != nullptr &&
                          std::ranges::count(found->answers, key->key, &KeptAnswer::key) > 0;
    // The second miss takes the lock, so that no other replica can starve the command.
    const bool may_guess = is_caught_up && GUARD("committer.misses", pending.stage == Stage::kNew);
    pending.Advance(may_guess ? Stage::kMissed : Stage::kLocked);
    if (batch.is_to_be_placed() && !may_guess && !is_retry) {
      policy_.NoteConflicts(options_.clock->SinceBoot());
    }
    (is_retry ? retries : again).push_back(std::move(pending));
  }
  {
    MutexLock lock(mutex_);
    counters_.missed += again.empty() ? 0 : 1;
    counters_.commands -= taken.size();  // They are judged again.
  }
  queue_->PutBack(std::move(again));
  if (!retries.empty()) {
    Batch answered = NewBatch(assumed, absl::OkStatus());
    answered.SetPlacing(Pin::kOther, nullptr);
    JudgeAll(retries, *follower_.ViewForWriters(), *found, answered);
    queue_->PutBack(std::move(retries));
  }
}

bool Committer::AnswerLast(Leftovers& left) {
  const std::unique_ptr<Unanswered> last = std::move(left.last);
  if (last == nullptr) {
    return false;
  }
  follower_.Deliver(left.audit.emplace_back(OwnNews(last->batch.rows(), last->state)));
  Answer(last->batch);
  return true;
}

void Committer::FinishAll(Leftovers& left) {
  AnswerLast(left);
  for (const News& own : std::exchange(left.audit, {})) {
    if (audit_ != nullptr) {
      audit_->Deliver(own);
    }
  }
}

void Committer::NoteRows(const Batch& batch) {
  policy_.NoteCommit(batch.rows().front().tx, batch.rows().back().tx, options_.clock->SinceBoot());
  if (options_.lineage != nullptr) {
    options_.lineage->NoteCommit(batch.rows());
  }
}

void Committer::NoteCommit(const Origin& origin, Duration began, Duration sent) const {
  const Duration ended = options_.clock->SinceBoot();
  estimate_->Note(ended - sent, ended);
  if (options_.times != nullptr) {
    options_.times->Add(ended - began, ended);
  }
  if (options_.proof != nullptr) {
    options_.proof->Acknowledged(origin, sent);
  }
}

void Committer::RunTransaction(Deadline patience) {
  const Duration began = options_.clock->SinceBoot();
  Session session;
  auto transaction = BeginCaughtUp(patience, session);
  if (!transaction.ok()) {
    queue_->PutBack(std::move(session.commands));
    // A store may give up a little before the deadline, or at one of its own: to ask it again at
    // once for what time is left would be in vain, again and again.
    return absl::IsDeadlineExceeded(transaction.status())
               ? queue_->GiveUp(patience, transaction.status())
               : queue_->FailAll(transaction.status());
  }
  if (session.commands.empty()) {
    return;  // All have left meanwhile.
  }
  const ViewPtr view = follower_.ViewForWriters();
  if (const absl::Status fits = CheckTails(*view, session.state); !fits.ok()) {
    transaction->reset();
    queue_->PutBack(std::move(session.commands));
    queue_->FailAll(fits);
    return ConfirmAnew(journal_, follower_, patience);
  }
  Batch batch = NewBatch(session.question, AuditHealth(session.state));
  JudgeAll(session.commands, *view, session.state, batch);
  queue_->PutBack(std::move(session.commands));
  if (batch.empty() && !batch.holds_answers()) {
    return;  // This rolls the transaction back.
  }
  const Duration sent = options_.clock->SinceBoot();
  CommitOutcome outcome;
  if (!batch.empty()) {
    if (const Dependencies* changes = batch.dependencies(); changes && changes->declarations != 0) {
      (*transaction)->NoteChanges(*changes);
    }
    outcome.why = (*transaction)->Append(batch.rows(), batch.answers());
  }
  if (outcome.why.ok()) {
    outcome = (*transaction)->Commit(batch.EarliestDeadline());
  }
  transaction->reset();
  EndHeldAnswers(batch, outcome);
  if (batch.empty()) {
    return;
  }
  switch (outcome.kind) {
    case CommitOutcome::Kind::kCommitted:
      NoteCommit(session.state.news.origin, began, sent);
      return Committed(batch, session.state);
    case CommitOutcome::Kind::kFailed:
      return Failed(batch, outcome.why);
    case CommitOutcome::Kind::kUnknown:
      return Settle(std::move(batch), session.state);
  }
}

// After a commit that was not acknowledged, each command is judged again, at most twice.
void Committer::EndHeldAnswers(Batch& batch, const CommitOutcome& outcome) {
  if (outcome.kind == CommitOutcome::Kind::kCommitted) {
    // A later round's answer may show the batch's rows, so Answer gives it once they are folded.
    return GUARD("rounds.answer-after-fold", !batch.has_later_rounds()) ? batch.ReleaseAnswers()
                                                                        : void();
  }
  const absl::Status why = WithReasonOf(
      outcome.why, absl::UnavailableError("no standby confirmed what the answer rests on"));
  Commands again;
  for (PendingCommand& pending : batch.TakeBackHeld()) {
    if (pending.stage == Stage::kAlone) {
      pending.command->Finish({.kind = CommandOutcome::Kind::kFailed, .why = why});
    } else {
      pending.AdvanceAfterFailure();
      again.push_back(std::move(pending));
    }
  }
  queue_->PutBack(std::move(again));
}

// Opens a transaction for the commands that wait when the lock is granted, and folds its news.
// It reads a backlog of more than a page without the lock, so that nobody waits for a replica that
// was far behind.
absl::StatusOr<std::unique_ptr<Transaction>> Committer::BeginCaughtUp(Deadline patience,
                                                                      Session& session) {
  while (true) {
    Question asked{.after = follower_.cursors()};
    queue_->AddTermsOfNext(asked);
    ASSIGN_OR_RETURN(std::unique_ptr<Transaction> transaction,
                     journal_.BeginAsking(asked, patience));
    session.commands = queue_->TakeNext();
    if (session.commands.empty()) {
      return transaction;
    }
    session.question = QuestionOf(session.commands, follower_.cursors());
    ASSIGN_OR_RETURN(session.state, transaction->Read(session.question));
    for (PendingCommand& pending : session.commands) {
      pending.is_key_unchecked &= session.state.lacks_optional_answers;
    }
    const bool delivered = follower_.Deliver(session.state.news);
    const bool believed = GUARD("committer.origin", delivered);
    if (believed && session.state.news.complete) {
      PutBackLate(session);
      return transaction;
    }
    transaction.reset();
    queue_->PutBack(std::move(session.commands));
    session.commands.clear();
    if (!believed) {
      RETURN_IF_ERROR(ConfirmHistory(journal_, follower_, patience));
      continue;
    }
    RETURN_IF_ERROR(CatchUpFully(journal_, follower_, patience));
  }
}

// No command may be judged at a time before its arrival: a revocation would miss what was issued
// in between.
void Committer::PutBackLate(Session& session) {
  const Duration read_after = session.state.read_after.value_or(Duration::max());
  const auto late = std::ranges::stable_partition(session.commands, [&](const auto& pending) {
    return GUARD("committer.clock-after-arrival", pending.arrived <= read_after);
  });
  queue_->PutBack({std::make_move_iterator(late.begin()), std::make_move_iterator(late.end())});
  session.commands.erase(late.begin(), late.end());
}

void Committer::SetAuditDamage(absl::Status damage) {
  MutexLock lock(mutex_);
  audit_damage_ = std::move(damage);
}

absl::Status Committer::AuditHealth(const LockedState& state) const {
  if (audit_ == nullptr) {
    return absl::OkStatus();
  }
  const ViewPtr view = audit_->view();
  const StreamView& audit = *view->Find(options_.audit_stream);
  absl::Status health = audit.health;
  if (health.ok() && options_.check_audit_tail != nullptr) {
    health = options_.check_audit_tail(
        audit, *std::ranges::find(state.tails, audit.stream, &StreamTail::stream));
  }
  MutexLock lock(mutex_);
  health.Update(audit_damage_);
  return absl::IsDataLoss(health) ? WithReason(Reason::kAuditUnavailable, health) : health;
}

Batch Committer::NewBatch(const Question& question, absl::Status audit_health) const {
  Batch batch(journal_.catalogue(), question, options_.audit_stream, std::move(audit_health),
              options_.limits, options_.debts);
  batch.SetLineage(options_.lineage);
  batch.SetPlacing(pin_, pin_ == Pin::kAlone ? nullptr : &options_.describe);
  return batch;
}

bool Committer::IsTooLate(const PendingCommand& pending, Duration now) const {
  const Duration left = pending.command->deadline().Remaining();
  const Duration needed = estimate_->Needed(now - pending.arrived, now);
  return GUARD_AGAINST("committer.too-late", left > Duration::zero() && left < needed);
}

// Leaves in `commands` what belongs to a later batch.
void Committer::JudgeAll(Commands& commands, const View& view, const LockedState& state,
                         Batch& batch) {
  const Deadline end =
      GUARD("committer.batch-time", !options_.batch_time)
          ? Deadline::Infinite()
          : Deadline::After(options_.batch_time.value_or(Duration()), *options_.clock);
  const Duration began = options_.clock->SinceBoot();
  Commands later;
  Counters seen;
  for (bool is_open = true; is_open && !commands.empty();) {
    PendingCommand pending = std::move(commands.front());
    commands.pop_front();
    const bool alone = pending.stage == Stage::kAlone;
    if (IsTooLate(pending, began)) {
      ++seen.too_late;
      pending.command->Finish(
          {.why = absl::DeadlineExceededError("the write has too little time left to commit")});
    } else if (alone && !batch.empty()) {
      later.push_back(std::move(pending));
    } else {
      const bool is_deferred = batch.Judge(pending, view, state) == Batch::Verdict::kDeferred;
      ++(is_deferred ? seen.deferred : seen.commands);
      if (is_deferred) {
        ++pending.deferrals;
        later.push_back(std::move(pending));
      }
      is_open = batch.empty() || (!alone && !batch.IsFull());
      is_open =
          is_open && !end.HasPassed() && batch.is_to_be_placed() == (batch.pin() == Pin::kNone);
    }
  }
  const std::size_t shared =
      batch.is_to_be_placed() ? 0 : JudgeLaterRounds(later, view, state, end, batch);
  for (; !later.empty(); later.pop_back()) {
    commands.push_front(std::move(later.back()));
  }
  MutexLock lock(mutex_);
  counters_.commands += seen.commands + shared;
  counters_.deferred += seen.deferred - shared;
  counters_.too_late += seen.too_late;
  counters_.timed_batches += !commands.empty() && end.HasPassed() ? 1 : 0;
  counters_.repeated += batch.repeated();
  counters_.key_reused += batch.key_reused();
  counters_.audit_errors += batch.audit_errors();
}

void Committer::Committed(Batch& batch, const LockedState& state) {
  NoteRows(batch);
  const News own = OwnNews(batch.rows(), state);
  follower_.Deliver(own);
  if (audit_ != nullptr) {
    audit_->Deliver(own);
  }
  Answer(batch);
}

void Committer::Answer(Batch& batch) {
  {
    MutexLock lock(mutex_);
    ++counters_.batches;
    counters_.records += batch.rows().size();
    counters_.writes[static_cast<std::size_t>(batch.pin())] += batch.size();
  }
  batch.Finish(CommandOutcome::Kind::kCommitted, absl::OkStatus());
  batch.ReleaseAnswers();
}

void Committer::Failed(Batch& batch, const absl::Status& why) {
  const bool is_key_kept =
      GUARD_AGAINST("committer.late-retry", absl::IsAborted(why) && batch.has_unchecked_keys());
  {
    MutexLock lock(mutex_);
    ++(is_key_kept ? counters_.missed : counters_.failed);
    counters_.commands -= is_key_kept ? batch.size() : 0;
  }
  // The command with the earliest deadline leaves, so the others cannot fail by it again.
  const bool is_timeout = GUARD_AGAINST("committer.others-timeout", batch.size() > 1) &&
                          IsTheStoresFault(why) &&
                          batch.EarliestDeadline().Remaining() <
                              estimate_->Needed(Duration::max(), options_.clock->SinceBoot());
  if (is_key_kept || is_timeout) {
    Commands again;
    for (PendingCommand& pending : batch.TakeBack()) {
      pending.Advance(is_key_kept ? Stage::kAllKeysRead : Stage::kLocked);
      again.push_back(std::move(pending));
    }
    return queue_->PutBack(std::move(again));
  }
  // A command whose own audit entry was refused is judged once more: it may outlive the audit.
  const bool is_entry_refused = batch.size() == 1 && ReasonOf(why) == Reason::kAuditUnavailable &&
                                batch.rows().back().stream == options_.audit_stream;
  if (batch.size() == 1 && !is_entry_refused) {
    batch.Finish(CommandOutcome::Kind::kFailed, why);
    return;
  }
  Commands again;
  for (PendingCommand& pending : batch.TakeBack()) {
    pending.AdvanceAfterFailure();
    pending.audit_refusal = is_entry_refused ? why : absl::OkStatus();
    if (is_entry_refused || !IsTheStoresFault(why)) {
      pending.Advance(Stage::kAlone);
    }
    again.push_back(std::move(pending));
  }
  queue_->PutBack(std::move(again));
}

void Committer::Settle(Batch batch, const LockedState& state, std::optional<Timestamp> expires) {
  const auto has_committed = [&](Deadline deadline) {
    return HasCommitted(journal_, {batch.rows(), batch.answers()}, expires, deadline);
  };
  if (const std::optional<bool> present = AwaitOutcome(batch, has_committed)) {
    *present ? Committed(batch, state) : Failed(batch, absl::UnavailableError("the commit failed"));
  }
}

std::optional<bool> Committer::AwaitOutcome(
    Batch& batch, absl::FunctionRef<absl::StatusOr<bool>(Deadline)> has_committed) {
  {
    MutexLock lock(mutex_);
    ++counters_.unknown;
  }
  return AskUntilResolved(batch, *queue_, has_committed);
}

}  // namespace engine::inline libhalo
