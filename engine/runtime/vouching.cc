#include "engine/runtime/vouching.h"

#include <algorithm>
#include <utility>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/state/history.h"

namespace engine::inline libhalo {
namespace {

constexpr Duration kReviewTimeout = std::chrono::seconds(5);
constexpr Duration kInTouchBeatAge = std::chrono::seconds(3);

// A copy of the database can answer as the same incarnation, so a catch-up alone may not tell.
absl::Status CompareWithStore(Runtime& runtime) {
  const Deadline deadline = Deadline::After(kReviewTimeout);
  Follower* const followers[] = {&runtime.main().follower(), &runtime.audit().follower()};
  RETURN_IF_ERROR(CheckHeads(runtime.journal(), followers, deadline));
  return ConfirmHistory(runtime.journal(), runtime.main().follower(), deadline);
}

}  // namespace

Vouching::Vouching(Runtime& runtime, StoreUser user)
    : runtime_(runtime), user_(user), changes_at_start_(runtime.history_changes()) {
  Adopt(ReadVerdict(runtime.engine(), Deadline::After(kReviewTimeout)).value_or(Verdict()));
}

Verdict Vouching::verdict() const {
  const MutexLock lock(mutex_);
  return verdict_;
}

Timestamp Vouching::seen_lost_until() const {
  const MutexLock lock(mutex_);
  return seen_lost_until_;
}

void Vouching::Adopt(const Verdict& verdict) {
  // The verdict on a refused store says nothing about the one that this process has served.
  if (runtime_.main().Last()->refusal.ok()) {
    const bool is_vouched = verdict.witness != Witness::kNobody && !verdict.has_new_timeline;
    served_id_ = is_vouched ? std::optional(runtime_.store_id()) : std::nullopt;
  }
  const MutexLock lock(mutex_);
  verdict_ = verdict;
  seen_lost_until_ = std::max(seen_lost_until_, verdict.lost_until);
}

// A process that has seen only an empty database knows nothing of a backup that fills it.
bool Vouching::IsWitness() const {
  return GUARD("vouching.has-served", served_id_.has_value()) &&
         (served_id_.value_or(runtime_.store_id()) == runtime_.store_id() ||
          (served_id_->empty() && runtime_.history_changes() != changes_at_start_));
}

bool Vouching::IsDue() {
  const bool is_in_touch = runtime_.heartbeat().CanWrite(kInTouchBeatAge).ok();
  const std::pair now(runtime_.heartbeat().counters().epoch, runtime_.history_changes());
  if (reviewed_ == now && is_in_touch) {
    in_touch_at_ = SystemClock().SinceBoot();
  }
  return reviewed_ != now || verdict().state() != HistoryState::kWhole ||
         served_id_ != runtime_.store_id();
}

absl::Status Vouching::Review(absl::FunctionRef<absl::Status()> recover) {
  const std::pair now(runtime_.heartbeat().counters().epoch, runtime_.history_changes());
  ASSIGN_OR_RETURN(Verdict found, ReadVerdict(runtime_.engine(), Deadline::After(kReviewTimeout)));
  const bool has_changed = found.witness == Witness::kNobody || found.has_new_timeline;
  // This follows the reading, so the process has all that another has committed to end a hold.
  if (served_id_ ? has_changed : found.witness != Witness::kNobody) {
    RETURN_IF_ERROR(CompareWithStore(runtime_));
    RETURN_IF_ERROR(recover());
  }
  RETURN_IF_ERROR(runtime_.main().Last()->refusal);
  if (has_changed && !found.is_moved) {
    const bool vouches = IsWitness();
    found.witness = vouches ? Witness::kProcess : found.witness;
    // Others may have written for a long time while this process was cut off.
    const bool was_in_touch = SystemClock().SinceBoot() - in_touch_at_ <= kPresenceTime;
    if (!GUARD("vouching.doubt", vouches && was_in_touch)) {
      found = WithNewDoubt(found);
    }
  }
  if (found.witness != Witness::kNobody && !found.is_recorded) {
    RETURN_IF_ERROR(RecordVerdict(runtime_.engine(), found, Deadline::After(kReviewTimeout)));
    found.has_new_timeline = false;
  }
  Adopt(found);
  reviewed_ = now;
  return absl::OkStatus();
}

void Vouching::Tell(HistoryState state) {
  const std::string sentence = DescribeHistory(state, verdict().witness, user_);
  if (std::exchange(told_, sentence) == sentence) {
    return;
  }
  const bool is_held = state == HistoryState::kUnknown && user_ == StoreUser::kServer;
  const Severity unless_held = state == HistoryState::kWhole ? Severity::kInfo : Severity::kWarning;
  Log(is_held ? Severity::kError : unless_held, sentence);
}

}  // namespace engine::inline libhalo
