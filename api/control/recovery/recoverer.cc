#include "api/control/recovery/recoverer.h"

#include <algorithm>
#include <set>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/control/recovery/audit_facts.h"
#include "api/replica/catch_up.h"
#include "api/replica/store_identity.h"
#include "engine/backend/reader.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/reason.h"
#include "engine/state/history.h"

namespace api::recovery {
namespace {

using projections::Recovery;

// The denials that are submitted together, each as a command with an audit entry of its own.
struct DenialRound {
  // A denial that can be lifted must not be committed if another replica has done that since the
  // comparison, and somebody has lifted it. It then waits for the next comparison.
  bool IsUntouched(const LostWrite& write, const engine::View& view) {
    if (write.row.stream == engine::StreamId::kInvalid) {
      return true;
    }
    const engine::StreamView& now = *view.Find(write.row.stream);
    engine::MutexLock lock(mutex);
    const engine::Position compared = comparison.now->Find(now.stream)->position;
    engine::Position& read = read_through.try_emplace(now.stream, compared).first->second;
    const auto rows = recent.Between(now.stream, read, now.position);
    if (!rows) {
      return false;
    }
    for (const RecentPtr& row : *rows) {
      touched.insert(LostWrite::IdOf(now.stream, KeyOfRow(row->record)));
      read = row->record.position;
    }
    return !touched.contains(write.id);
  }

  const Comparison& comparison;
  const RedoRules& rules;
  const Recent& recent;
  const engine::Deadline deadline = StepDeadline();
  engine::Mutex mutex = {};
  engine::CondVar finished = {};
  std::size_t unfinished ABSL_GUARDED_BY(mutex) = 0;
  std::uint64_t committed ABSL_GUARDED_BY(mutex) = 0;
  std::map<engine::StreamId, engine::Position> read_through ABSL_GUARDED_BY(mutex) = {};
  std::set<std::string> touched ABSL_GUARDED_BY(mutex) = {};  // As ids of lost writes.
  absl::Status failure ABSL_GUARDED_BY(mutex) = {};
};

class DenialCommand final : public engine::Command {
 public:
  DenialCommand(DenialRound& round, const LostWrite& write) : round_(round), write_(write) {}

  engine::Deadline deadline() const override { return round_.deadline; }

  // If it proposes nothing, the next comparison decides.
  engine::Proposal Decide(const engine::DecideContext& context) override {
    engine::Proposal proposal =
        ProposeAgain(write_, round_.rules, kRecoveryActor, context).value_or(engine::Proposal());
    if (!GUARD("recovery.untouched", round_.IsUntouched(write_, context.view))) {
      proposal = {};
    }
    const auto list = engine::ImageIn<Recovery>(context.view);
    if (GUARD_AGAINST("recovery.overridden", !write_.overrides.empty()) && list.ok() &&
        !proposal.records.empty()) {
      const LostWrite lifting{.action = write_.overrides,
                              .target = write_.target,
                              .user = write_.user,
                              .id = write_.id,
                              .lost_at = context.now};
      proposal.records.push_back((*list)->Draft(lifting, context.footprint));
    }
    proposal.handling.outlives_audit = true;
    return proposal;
  }

  void Finish(const engine::CommandOutcome& outcome) override {
    engine::MutexLock lock(round_.mutex);
    round_.failure.Update(outcome.why);
    round_.committed += outcome.kind == engine::CommandOutcome::Kind::kCommitted ? 1 : 0;
    --round_.unfinished;
    round_.finished.SignalAll();
  }

 private:
  DenialRound& round_;
  const LostWrite& write_;
};

// A restore that fills an empty database drops no state, so only the store's id shows it. The
// comparisons with the empty one would take the restored store for a foreign one.
absl::Status CheckStoreIsCompared(const engine::View& view,
                                  std::span<const Comparison> comparisons) {
  RETURN_IF_ERROR(view.refusal);
  const auto has_same_id = [&view](const Comparison& comparison) {
    return projections::StoreIdIn(*comparison.now) == projections::StoreIdIn(view);
  };
  return GUARD("recovery.compared-store", std::ranges::all_of(comparisons, has_same_id))
             ? absl::OkStatus()
             : WithReason(engine::Reason::kRebuilding,
                          absl::AbortedError("another store has taken the database's place"));
}

}  // namespace

Recoverer::Recoverer(Store& store, RedoRules rules)
    : store_(store),
      rules_(std::move(rules)),
      restore_hold_(store),
      waiver_(FindOrder(store.engine(), OrderKind::kWaive)),
      owes_loss_(store.engine().history_changes_at_open() > 0),
      has_work_(owes_loss_ || !waiver_.ok() || waiver_->has_value()),
      thread_("recovery", [this] { RecoverUntilStopped(); }) {
  store.kept().SetRecent(store.recent());
}

Recoverer::~Recoverer() {
  is_stopping_ = true;
  store_.kept().Wake();
  thread_.Join();
}

void Recoverer::RecoverUntilStopped() {
  // Events start each recovery. The short timer is for a store that has failed one, is damaged or
  // is held. The long one notices a new incarnation that has lost nothing.
  constexpr std::chrono::milliseconds kRetryInterval(200);
  constexpr std::chrono::milliseconds kLookInterval(1000);
  std::string last_failure;
  while (!is_stopping_) {
    TakeKept();
    if (has_work_) {
      const absl::Status status = Recover();
      has_work_ = !status.ok();
      const engine::Reason reason = engine::ReasonOf(status);
      if (has_work_ && reason != engine::Reason::kRebuilding &&
          reason != engine::Reason::kOtherStore &&
          std::exchange(last_failure, status.ToString()) != status.ToString()) {
        engine::Log(engine::Severity::kWarning, "the recovery failed, trying again",
                    {{"error", last_failure}});
      }
    }
    if (!has_work_) {
      // The review stays due after a failure, and readiness names what ails the store.
      restore_hold_.ReviewIfDue([this] { return CheckNothingIsLost(); }).IgnoreError();
    }
    // Streams that are withheld cannot be saved.
    if (!has_work_ && !met_damage_ && !restore_hold_.is_withholding() &&
        std::exchange(owes_snapshot_, false)) {
      store_.snapshots()->ReplaceLost();
    }
    tried_.Set(true);
    // Damage that hides the store's id looks like another store.
    if (met_damage_ || !store_.main().Last()->refusal.ok()) {
      has_work_ = ReplayRepairedStreams() || has_work_;
    }
    const bool is_urgent = has_work_ || met_damage_ || restore_hold_.is_withholding();
    store_.kept().WaitUntil(engine::Deadline::After(is_urgent ? kRetryInterval : kLookInterval));
  }
  TakeKept();
}

void Recoverer::TakeKept() {
  store_.identity().KeepLastOwnState();
  const std::vector<KeptState> taken = store_.kept().Take();
  for (const KeptState& state : taken) {
    if (store_.snapshots() != nullptr && !GUARD("recovery.on-disk", state.is_on_disk)) {
      store_.snapshots()->SaveDropped(state.lane(), *state.view);
    }
    state.is_main ? pending_.push_back(state) : audits_.push_back(state.view);
    holds_ += state.is_main ? 1 : 0;
    has_work_ = true;
  }
  std::ranges::stable_sort(pending_, {}, [](const KeptState& state) { return state.view->at; });
}

// Otherwise only a restart would read a stopped stream again, and that can drop the kept states.
bool Recoverer::ReplayRepairedStreams() {
  engine::Follower& follower = store_.main().follower();
  const engine::ViewPtr view = follower.ViewForWriters();
  std::vector<engine::StreamId> repaired;
  for (const engine::StreamView& stream : view->streams) {
    if (!absl::IsDataLoss(stream.health) || pending_.empty()) {
      continue;
    }
    // The row is unchecked, because any change of the damaged row is worth another replay.
    const auto rows = engine::ReadUncheckedRows(store_.journal(), stream.stream,
                                                Next(stream.position), 1, StepDeadline());
    if (!rows.ok()) {
      continue;
    }
    std::string now;
    for (const engine::Record& row : *rows) {
      now = absl::StrFormat("%d %d %d", engine::RowChecksum(row), row.checksum, Raw(row.digest));
    }
    if (damaged_rows_.try_emplace(stream.stream, now).first->second != now) {
      damaged_rows_.erase(stream.stream);
      repaired.push_back(stream.stream);
    }
  }
  if (GUARD("recovery.after-repair", repaired.empty())) {
    return false;
  }
  follower.Withhold();
  ++holds_;
  follower.Rebuild(repaired, absl::UnavailableError("its damaged row has changed"));
  return true;
}

// The catch-ups also tell a lane that has not yet noticed the loss.
absl::Status Recoverer::AwaitRebuild() {
  RETURN_IF_ERROR(CatchUpFollower(store_.journal(), store_.main().follower(), StepDeadline()));
  RETURN_IF_ERROR(CatchUpFollower(store_.journal(), store_.audit().follower(), StepDeadline()));
  TakeKept();
  RETURN_IF_ERROR(store_.main().follower().ViewForWriters()->Whole());
  return store_.audit().follower().ViewForWriters()->Whole();
}

absl::Status Recoverer::CheckNothingIsLost() {
  RETURN_IF_ERROR(AwaitRebuild());
  return has_work_ ? absl::AbortedError("the history has changed") : absl::OkStatus();
}

absl::Status Recoverer::WaiveIfOrdered(std::span<const Comparison> comparisons) {
  if (!waiver_.ok()) {
    waiver_ = FindOrder(store_.engine(), OrderKind::kWaive);
  }
  ASSIGN_OR_RETURN(const std::optional<Order> order, waiver_);
  if (order) {
    RETURN_IF_ERROR(Write(std::bind_front(ProposeWaiver, comparisons, *order)));
    RETURN_IF_ERROR(RemoveOrder(store_.engine(), OrderKind::kWaive));
    waiver_ = std::nullopt;
  }
  return absl::OkStatus();
}

// Staging's nightly refresh replaces one clone by another, and nothing of the first shall return.
void Recoverer::ForgetEarlierClones(std::vector<Comparison>& comparisons) {
  for (std::size_t i = comparisons.size(); i-- > 0;) {
    const engine::Lineage& now = projections::LineageIn(*comparisons[i].now);
    if (now.IsLaterCloneThan(projections::LineageIn(*comparisons[i].kept))) {
      engine::Log(engine::Severity::kInfo, "the store is a new clone, so this replica begins anew");
      comparisons.erase(comparisons.begin() + static_cast<std::ptrdiff_t>(i));
      pending_.erase(pending_.begin() + static_cast<std::ptrdiff_t>(i));
      audits_.clear();
      owes_snapshot_ = store_.snapshots() != nullptr;
    }
  }
}

absl::Status Recoverer::Recover() {
  compared_drops_ = store_.identity().drops();
  RETURN_IF_ERROR(AwaitRebuild());
  met_damage_ = false;
  std::vector<Comparison> comparisons(pending_.size());
  for (std::size_t i = 0; i < pending_.size(); ++i) {
    ASSIGN_OR_RETURN(comparisons[i], Compare(pending_[i], DenialStreams()));
  }
  if (!comparisons.empty()) {
    const Comparison& newest = comparisons.back();
    store_.identity().Decide(compared_drops_, *newest.now, projections::StoreIdIn(*newest.kept),
                             std::ranges::none_of(comparisons, &Comparison::is_foreign));
  }
  RETURN_IF_ERROR(CheckStoreIsCompared(*store_.main().Last(), comparisons));
  ForgetEarlierClones(comparisons);
  RETURN_IF_ERROR(ReadStoreClock());
  RETURN_IF_ERROR(WaiveIfOrdered(comparisons));
  RETURN_IF_ERROR(RecordLosses(comparisons));
  for (std::size_t i = 0; i < pending_.size(); ++i) {
    RETURN_IF_ERROR(Reapply(pending_[i], std::move(comparisons[i])));
  }
  // A patch reads the lost generation from the list, so writes wait for that too.
  for (const KeptState& state : pending_) {
    RETURN_IF_ERROR(List(state));
  }
  // The comparisons may have read a history that the follower has not met yet.
  if (GUARD_AGAINST("recovery.last-catch-up", holds_ > 0)) {
    RETURN_IF_ERROR(CatchUpFollower(store_.journal(), store_.main().follower(), StepDeadline()));
  }
  // If the history is lost again, the state that the follower then keeps has all these denials.
  RETURN_IF_ERROR(CheckSameHistory());
  for (; holds_ > 0; --holds_) {
    store_.main().follower().Release();
    if (!pending_.empty()) {
      engine::Log(engine::Severity::kInfo, "recovered from lost history",
                  {{"lost_tx", Raw(pending_.back().view->tx)}});
    }
  }
  if (met_damage_) {
    engine::Log(engine::Severity::kError,
                "a stream is damaged, so the states of the lost history are kept for a later try");
  } else if (std::exchange(pending_, {}).size() + std::exchange(audits_, {}).size() > 0) {
    owes_snapshot_ = store_.snapshots() != nullptr;
  }
  return absl::OkStatus();
}

absl::Status Recoverer::CheckSameHistory() const {
  return store_.identity().drops() == compared_drops_
             ? absl::OkStatus()
             : WithReason(engine::Reason::kRebuilding,
                          absl::AbortedError("the history has changed again"));
}

// A damaged stream fails its own routes, and must not keep the others withheld.
absl::Status Recoverer::Write(const Proposer& propose) {
  const auto unless_damaged = [&](const auto& context) -> absl::StatusOr<engine::Proposal> {
    RETURN_IF_ERROR(CheckSameHistory());
    clock_ = context.clock;
    absl::StatusOr<engine::Proposal> proposal = propose(context);
    if (absl::IsDataLoss(proposal.status())) {
      met_damage_ = true;
      proposal = engine::Proposal();
    }
    RETURN_IF_ERROR(proposal.status());
    proposal->handling.outlives_audit = true;
    return proposal;
  };
  return is_stopping_ ? absl::CancelledError("the server is stopping")
                      : Commit(store_.committer(), unless_damaged, StepDeadline());
}

absl::StatusOr<Comparison> Recoverer::Compare(const KeptState& state,
                                              std::vector<engine::StreamId> streams) {
  const engine::ViewPtr now = store_.main().follower().ViewForWriters();
  RETURN_IF_ERROR(now->Whole());
  ASSIGN_OR_RETURN(Comparison comparison,
                   CompareHistories(store_.journal(),
                                    {state.view, now, audits_, std::move(streams), state.rows}));
  met_damage_ = met_damage_ || comparison.is_partial;
  return comparison;
}

std::vector<LostWrite> Recoverer::MissingWrites(const Comparison& comparison,
                                                bool or_conflict) const {
  std::vector<LostWrite> writes = FindLostWrites(comparison);
  const projections::LostBranch done = FindRecoveredPart(comparison, *comparison.now);
  std::erase_if(writes, [&](const LostWrite& write) {
    // The earlier recovery would have overridden a lifting before it, so this one is later.
    if (GUARD_AGAINST("recovery.once", !write.overrides.empty() && done.Has(write.row)) ||
        (!or_conflict && (!write.is_denial || write.is_uncertain))) {
      return true;
    }
    engine::Footprint unused;
    const auto proposal = ProposeAgain(write, PrepareRedo(rules_, write, *comparison.now),
                                       kRecoveryActor, {*comparison.now, clock_, unused});
    return proposal.ok() ? proposal->records.empty() : !or_conflict;
  });
  AddFactsFromAudit(audits_, writes);
  return writes;
}

absl::Status Recoverer::RecordLosses(const std::vector<Comparison>& comparisons) {
  engine::ViewPtr lost_audit;
  for (const engine::ViewPtr& audit : audits_) {
    const engine::StreamView& end = *audit->Find(schemas::kAuditStream);
    const absl::Status known =
        CheckHistory(store_.journal(), {{end.stream, end.position, end.digest}}, StepDeadline());
    if (engine::IsHistoryChanged(known)) {
      lost_audit = lost_audit && lost_audit->at > audit->at ? lost_audit : audit;
    } else if (!absl::IsOutOfRange(known) && !absl::IsDataLoss(known)) {
      RETURN_IF_ERROR(known);
    }
  }
  std::deque<const Comparison*> losses;
  for (const Comparison& comparison : comparisons) {
    // Compaction can hide a loss from everything but a missing denial.
    if (comparison.is_lost() || !MissingWrites(comparison, false).empty()) {
      losses.push_front(&comparison);
    }
  }
  if (losses.empty() && (lost_audit || owes_loss_)) {
    losses.push_back(nullptr);
  }
  for (const Comparison* comparison : losses) {
    const LossReport report{comparison, std::exchange(lost_audit, nullptr), store_.audit().Last()};
    RETURN_IF_ERROR(Write(std::bind_front(ProposeLoss, std::cref(report))));
  }
  owes_loss_ = false;
  return absl::OkStatus();
}

// It ends only when a view of the follower's own has every denial.
absl::Status Recoverer::Reapply(const KeptState& state, Comparison comparison) {
  constexpr std::size_t kDenialsAtOnce = 512;
  while (FateOfDenials(comparison, *store_.main().follower().ViewForWriters()) == kReapplied) {
    const std::vector<LostWrite> denials = MissingWrites(comparison, false);
    if (GUARD("recovery.reapplies", denials.empty())) {
      break;
    }
    for (std::size_t i = 0; i < denials.size(); i += kDenialsAtOnce) {
      const std::size_t count = std::min(kDenialsAtOnce, denials.size() - i);
      RETURN_IF_ERROR(CommitDenials(comparison, std::span(denials).subspan(i, count)));
    }
    RETURN_IF_ERROR(ReadStoreClock());
    ASSIGN_OR_RETURN(comparison, Compare(state, DenialStreams()));
  }
  for (bool raises = !comparison.is_foreign; raises;) {
    RETURN_IF_ERROR(Write([&](const engine::DecideContext& context) {
      auto proposal = ProposeKillVersion(*state.view, context);
      raises = !proposal->records.empty();
      return proposal;
    }));
  }
  return absl::OkStatus();
}

absl::Status Recoverer::CommitDenials(const Comparison& comparison,
                                      std::span<const LostWrite> denials) {
  DenialRound round{.comparison = comparison,
                    .rules = rules_,
                    .recent = store_.recent(),
                    .unfinished = denials.size()};
  for (const LostWrite& denial : denials) {
    store_.committer().Submit(std::make_unique<DenialCommand>(round, denial));
  }
  engine::MutexLock lock(round.mutex);
  while (round.unfinished > 0) {
    round.finished.Wait(round.mutex);
  }
  reapplied_ += round.committed;
  return round.failure;
}

absl::Status Recoverer::List(const KeptState& state) {
  constexpr std::size_t kMostWrites = 500;
  std::vector<engine::StreamId> streams = DenialStreams();
  streams.insert(streams.end(),
                 {schemas::kResourcesStream, Recovery::kStream, schemas::kKindsStream});
  ASSIGN_OR_RETURN(const Comparison comparison, Compare(state, streams));
  if (!comparison.is_lost() && MissingWrites(comparison, false).empty()) {
    return absl::OkStatus();
  }
  const std::vector<LostWrite> writes = MissingWrites(comparison, true);
  std::span<const LostWrite> rest = writes;
  // The last part is empty, and completes the list.
  for (bool is_last = false; !is_last;) {
    is_last = rest.empty();
    std::size_t count = 0;
    for (std::size_t bytes = 0;
         count < std::min(rest.size(), kMostWrites) && bytes < engine::kMaxRecordBytes; ++count) {
      bytes += rest[count].payload.size();
    }
    RETURN_IF_ERROR(
        Write(std::bind_front(ProposeListing, std::cref(comparison), rest.first(count))));
    rest = rest.subspan(count);
  }
  return absl::OkStatus();
}

}  // namespace api::recovery
