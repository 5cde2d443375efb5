#include "engine/postgres/pool/lives.h"

#include <algorithm>
#include <cstdlib>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace engine::postgres::inline libhalo {
namespace {

// An origin is the server's start time, a dot and the journal's oid.
bool AreOneServer(const Origin& a, const Origin& b) {
  return a.id.substr(0, a.id.find('.')) == b.id.substr(0, b.id.find('.'));
}

std::int32_t JournalOidOf(const Origin& origin) {
  return static_cast<std::int32_t>(std::strtoul(&origin.id[origin.id.find('.') + 1], nullptr, 10));
}

absl::Status EarlierIncarnation() {
  return absl::UnavailableError("an earlier incarnation of the database answered");
}

}  // namespace

absl::Status Lives::Admit(const Incarnation& incarnation,
                          const std::function<absl::StatusOr<Tx>()>& read_last_tx) {
  bool is_behind = false;
  {
    MutexLock lock(mutex_);
    is_behind = IsBehind(incarnation);
  }
  std::optional<Tx> last_tx;
  if (is_behind) {
    ASSIGN_OR_RETURN(last_tx, read_last_tx());
  }
  MutexLock lock(mutex_);
  if (!GUARD("postgres.former-life", !WasReplaced(incarnation.origin) ||
                                         AreOneServer(incarnation.origin, present_->origin) ||
                                         clock_.SinceBoot() - heard_at_ > kSuccessorSilence)) {
    return EarlierIncarnation();
  }
  if (IsBehind(incarnation)) {
    Timelines& timelines = TimelinesOf(incarnation);
    const auto seen = timelines.find(incarnation.timeline);
    if (!GUARD("postgres.lower-timeline",
               last_tx.has_value() && seen != timelines.end() && *last_tx < seen->second)) {
      return absl::UnavailableError(absl::StrFormat(
          "the server is on timeline %d, but timeline %d has answered: it is a former primary and "
          "may lack acknowledged writes; stop it, or restart this replica if you mean to go back",
          incarnation.timeline, timelines.rbegin()->first));
    }
    timelines.erase(timelines.lower_bound(incarnation.timeline), timelines.end());
  }
  MakePresent(incarnation);
  return absl::OkStatus();
}

absl::Status Lives::Judge(const Origin& origin) {
  MutexLock lock(mutex_);
  if (present_.has_value() && present_->origin == origin) {
    heard_at_ = clock_.SinceBoot();
    return absl::OkStatus();
  }
  // The table can be replaced under an open connection.
  if (!GUARD("postgres.present-life", present_.has_value() &&
                                          AreOneServer(origin, present_->origin) &&
                                          !WasReplaced(origin))) {
    return EarlierIncarnation();
  }
  MakePresent({origin, present_->system_identifier, JournalOidOf(origin), present_->timeline,
               present_->has_standby});
  return absl::OkStatus();
}

bool Lives::IsPresent(const Origin& origin) {
  MutexLock lock(mutex_);
  return present_.has_value() && present_->origin == origin;
}

void Lives::NoteStandby(const Origin& origin, bool has_standby) {
  MutexLock lock(mutex_);
  if (present_.has_value() && present_->origin == origin) {
    present_->has_standby = has_standby;
  }
}

bool Lives::MayHaveStandby(const Origin& origin) {
  MutexLock lock(mutex_);
  return !present_.has_value() || present_->origin != origin || present_->has_standby;
}

void Lives::NoteLastTx(const Origin& origin, Tx tx) {
  MutexLock lock(mutex_);
  if (present_.has_value() && present_->origin == origin) {
    TimelinesOf(*present_)[present_->timeline] = tx;
  }
}

Lives::Timelines& Lives::TimelinesOf(const Incarnation& incarnation) {
  return timelines_[{incarnation.system_identifier, incarnation.journal_oid}];
}

bool Lives::IsBehind(const Incarnation& incarnation) {
  const Timelines& timelines = TimelinesOf(incarnation);
  return incarnation.timeline != 0 && !timelines.empty() &&
         incarnation.timeline < timelines.rbegin()->first;
}

bool Lives::WasReplaced(const Origin& origin) const {
  return std::ranges::count(replaced_, origin) > 0;
}

void Lives::MakePresent(const Incarnation& incarnation) {
  if (present_.has_value() && present_->origin != incarnation.origin) {
    replaced_.push_back(present_->origin);
  }
  std::erase(replaced_, incarnation.origin);
  present_ = incarnation;
  heard_at_ = clock_.SinceBoot();
  TimelinesOf(incarnation).try_emplace(incarnation.timeline);
}

}  // namespace engine::postgres::inline libhalo
