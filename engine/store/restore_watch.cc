#include "engine/store/restore_watch.h"

#include "engine/base/guard.h"
#include "engine/store/call.h"
#include "engine/store/core.h"
#include "engine/store/fetch.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

// Another process can record a loss at any time, for example when it starts with its snapshots.
constexpr Duration kReviewInterval = std::chrono::seconds(5);
constexpr Duration kWatchStepTimeout = std::chrono::seconds(5);

}  // namespace

RestoreWatch::RestoreWatch(StoreCore& core)
    : core_(core), vouching_(core.runtime(), StoreUser::kProgram) {
  if (const Snapshots* snapshots = core.runtime().snapshots()) {
    RememberSavedLoss(*snapshots->directory());
  }
}

// The files of a lost history stay, so one that a person has accepted is no news at later starts.
void RestoreWatch::RememberSavedLoss(const SnapshotDirectory& directory) {
  Runtime& runtime = core_.runtime();
  std::vector<View> ends = core_.erasures().known_keys().Load(directory);
  for (const std::string& name : directory.ListLost("main").value_or(std::vector<std::string>())) {
    if (const absl::StatusOr<View> end = ReadEndOfHistory(directory, name); end.ok()) {
      ends.push_back(*end);
    }
  }
  const ViewPtr present = runtime.main().Last();
  const Timestamp confirmed_at = vouching_.verdict().confirmed_at;
  std::erase_if(ends, [&](const View& end) {
    return !HasLost(*present, end) || (end.at <= confirmed_at && runtime.history_changes() == 0);
  });
  if (!GUARD("library.saved-loss", ends.empty())) {
    // A file of key ids and a snapshot can end at the same time. The stable sort leaves the
    // snapshot last, because only that names all streams.
    std::ranges::stable_sort(ends, {}, &View::at);
    core_.lost_histories().Remember(ends.back());
  }
}

Timestamp RestoreWatch::OwnLossUntil() const {
  Timestamp until;
  for (const LostWrites& lost :
       core_.lost_histories().Compare(*core_.runtime().main().Last(), core_.streams())) {
    until = std::max(until, lost.last_at);
  }
  const Timestamp seen = vouching_.seen_lost_until();
  return GUARD_AGAINST("library.keeps-loss", seen > until) ? seen : until;
}

absl::Status RestoreWatch::RecordOwnLoss() {
  const Timestamp until = OwnLossUntil();
  return until == Timestamp()
             ? absl::OkStatus()
             : RecordLoss(core_.runtime().engine(), until, Deadline::After(kWatchStepTimeout));
}

// The loss is recorded before the hold ends, so that no other process takes the store for whole.
absl::Status RestoreWatch::Review() {
  if (OwnLossUntil() > vouching_.verdict().lost_until) {
    RETURN_IF_ERROR(RecordOwnLoss());
  }
  RETURN_IF_ERROR(vouching_.Review([this]() -> absl::Status {
    const Deadline deadline = Deadline::After(kWatchStepTimeout);
    RETURN_IF_ERROR(FetchAndWait(core_, {core_.runtime().main(), deadline}).status());
    return RecordOwnLoss();
  }));
  next_review_ = Deadline::After(kReviewInterval);
  vouching_.Tell(Health().state);
  return absl::OkStatus();
}

void RestoreWatch::Look() {
  const MutexLock lock(reviewing_);
  if ((vouching_.IsDue() || next_review_.HasPassed() ||
       OwnLossUntil() > vouching_.verdict().lost_until) &&
      IsWholeOwnHistory(*core_.runtime().main().Last())) {
    Review().IgnoreError();
  }
}

// The catch-up lets the confirmation cover a loss that this process has not noticed yet.
absl::Status RestoreWatch::Confirm() {
  RETURN_IF_ERROR(FetchAndWait(core_, {core_.runtime().main(), core_.NewDeadline()}).status());
  const MutexLock lock(reviewing_);
  RETURN_IF_ERROR(Review());
  Engine& engine = core_.runtime().engine();
  ASSIGN_OR_RETURN(const Timestamp now, ClockStore::Of(engine).now(core_.NewDeadline()));
  RETURN_IF_ERROR(ConfirmHistoryByHand(engine, now, core_.NewDeadline()).status());
  return Review();
}

HistoryHealth RestoreWatch::Health() const {
  Verdict verdict = vouching_.verdict();
  verdict.lost_until = std::max(verdict.lost_until, OwnLossUntil());
  return {verdict.state(), DescribeHistory(verdict.state(), verdict.witness, StoreUser::kProgram)};
}

std::optional<Timestamp> RestoreWatch::WholeSince() const {
  return Health().state == HistoryState::kWhole ? std::optional(vouching_.verdict().confirmed_at)
                                                : std::nullopt;
}

absl::Status RestoreWatch::CheckJobMayRun(bool fires_timers) const {
  const HistoryHealth health = Health();
  const bool is_held = GUARD_AGAINST("library.jobs-wait", health.state == HistoryState::kUnknown) ||
                       GUARD_AGAINST("library.timers-wait",
                                     health.state == HistoryState::kKnownLoss && fires_timers);
  return is_held ? absl::FailedPreconditionError(health.sentence) : absl::OkStatus();
}

absl::Status Store::ConfirmRestore() {
  return core_->watch().Run("ConfirmRestore", [&]() -> absl::Status {
    RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kAll));
    return core_->restore_watch().Confirm();
  });
}

}  // namespace engine::inline libhalo
