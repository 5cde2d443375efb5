#include "engine/store/jobs/renaming.h"

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/store/jobs/event_marks.h"
#include "engine/store/jobs/job_pause.h"
#include "engine/store/own_streams.h"

namespace engine::inline libhalo {
namespace {

constexpr Duration kRenamedJobPause = std::chrono::seconds(1);

std::string CheckpointKey(const std::string& job, const Stream& stream) {
  return StoredCheckpoint{job, {}}.KeyOf(stream);
}

bool HasMark(const Reader& state, const std::string& job, const Stream& stream) {
  return IsMarkOfRenaming(state.Find(CheckpointTable(), CheckpointKey(job, stream)));
}

bool IsNamePaused(const Reader& state, const std::string& job, const Stream& stream) {
  return state.Find(CheckpointTable(), PauseKeyOf(CheckpointKey(job, stream))) != nullptr;
}

// Returns the name that took the job's checkpoint, or an empty text if no row names one.
std::string SuccessorOf(const Reader& state, const std::string& job, const Stream& stream) {
  const std::string prefix = KeyOfRenaming(CheckpointKey(job, stream), "");
  std::string successor;
  state.ForEach(CheckpointTable(), prefix, [&](std::string_view key, const Checkpoint& /*mark*/) {
    successor = key.substr(prefix.size());
  });
  return successor;
}

// Follows all renamings to the name that has the checkpoint now, or returns an empty text.
std::string HolderOf(const Reader& state, std::string job, const Stream& stream) {
  std::set<std::string> passed;
  while (!job.empty() && HasMark(state, job, stream)) {
    job = passed.insert(job).second ? SuccessorOf(state, job, stream) : "";
  }
  return job;
}

// The mark that is left behind stops the other job, also in a release that still runs it.
void MoveCheckpoint(const Reader& state, const Stream& stream, const std::string& from,
                    const std::string& to, Changes& changes) {
  const StateTable<Checkpoint>& table = CheckpointTable();
  const Checkpoint* moved = state.Find(table, CheckpointKey(from, stream));
  changes.push_back(moved == nullptr ? table.Remove(CheckpointKey(to, stream))
                                     : table.Put(CheckpointKey(to, stream), moved->ToString()));
  for (const std::string& job : {from, to}) {
    changes.push_back(
        table.Remove(KeyOfRenaming(CheckpointKey(job, stream), SuccessorOf(state, job, stream))));
  }
  const std::string left = CheckpointKey(from, stream);
  if (IsNamePaused(state, from, stream)) {
    changes.push_back(table.Remove(PauseKeyOf(left)));
    changes.push_back(table.Put(PauseKeyOf(CheckpointKey(to, stream)), Checkpoint().ToString()));
  }
  for (const std::string& key : {left, KeyOfRenaming(left, to)}) {
    changes.push_back(table.Put(key, MarkOfRenaming().ToString()));
  }
}

// Returns the keys of the rows that name the job as a successor.
std::vector<std::string> RenamingsTo(const Reader& state, const std::string& job,
                                     const Stream& stream) {
  const std::string end = KeyOfRenaming("/" + stream.name(), job);
  std::vector<std::string> keys;
  state.Scan(CheckpointTable(), {}, [&](std::string_view key, const Checkpoint& /*mark*/) {
    if (key.ends_with(end)) {
      keys.emplace_back(key);
    }
    return !IsEventMark(key);
  });
  return keys;
}

}  // namespace

Changes RemoveCheckpoints(const Reader& state, const StoredCheckpoint& stored) {
  Changes marks;
  Changes removals;
  for (const Stream& stream : stored.streams) {
    if (GUARD_AGAINST("library.keeps-mark", HasMark(state, stored.job, stream) &&
                                                !HolderOf(state, stored.job, stream).empty())) {
      continue;
    }
    MoveSomeMarks(state, stored.KeyOf(stream), "", marks);
    removals.push_back(CheckpointTable().Remove(stored.KeyOf(stream)));
    for (std::string& key : RenamingsTo(state, stored.job, stream)) {
      removals.push_back(CheckpointTable().Remove(std::move(key)));
    }
  }
  return marks.empty() ? removals : marks;
}

// A new store has no former job either, so an unknown name cannot be refused.
Renaming::Renaming(StoreCore& core, StoredCheckpoint stored, std::string former_name)
    : core_(&core), stored_(std::move(stored)), former_name_(std::move(former_name)) {
  const ViewPtr view = core.runtime().main().Last();
  const ViewReader seen(core.declared(), *view);
  bool is_renamed = !former_name_.empty();
  for (const Stream& stream : stored_.streams) {
    const Checkpoint* own = seen.Find(CheckpointTable(), stored_.KeyOf(stream));
    is_renamed = is_renamed || !RenamingsTo(seen, stored_.job, stream).empty();
    may_take_back_ = may_take_back_ || IsMarkOfRenaming(own);
    if (!former_name_.empty() && own == nullptr && seen.End(stream) != Checkpoint() &&
        seen.Find(CheckpointTable(), CheckpointKey(former_name_, stream)) == nullptr) {
      Log(Severity::kWarning, "no job with that former_name has a checkpoint",
          {{"job", stored_.job}, {"former_name", former_name_}, {"stream", stream.name()}});
    }
  }
  // A program may have a thousand jobs, so heartbeats leave out those that were never renamed.
  if (is_renamed || may_take_back_) {
    Announce();
  }
}

void Renaming::Announce() {
  if (announcement_ == nullptr) {
    announcement_ = core_->runtime().roster().Announce(WordOfJob(stored_.job));
  }
}

Changes Renaming::TakePlace(const Reader& state) const {
  Changes changes;
  for (const Stream& stream : stored_.streams) {
    const std::size_t before = changes.size();
    TakeFromFormer(state, stream, changes);
    if (changes.size() == before) {
      TakeBack(state, stream, changes);
    }
    if (changes.size() == before && announcement_ != nullptr) {
      TakeEventMarks(state, stream, changes);
    }
  }
  return changes;
}

// The former name may have passed its checkpoint on, for example in a rollback.
std::string Renaming::PredecessorIn(const Reader& state, const Stream& stream) const {
  const Checkpoint* own = state.Find(CheckpointTable(), stored_.KeyOf(stream));
  if (former_name_.empty() || (own != nullptr && !(may_take_back_ && IsMarkOfRenaming(own)))) {
    return "";
  }
  const std::string holder = HolderOf(state, former_name_, stream);
  return holder == stored_.job ? "" : holder;
}

// Two jobs of one program have the same former name, and the other has come first.
bool Renaming::IsSibling(const std::string& predecessor, const Stream& stream) const {
  return predecessor != former_name_ && core_->jobs().IsClaimed(CheckpointKey(predecessor, stream));
}

bool Renaming::TakesPausedPlace(const Reader& state) const {
  return std::ranges::any_of(stored_.streams, [&](const Stream& stream) {
    return IsNamePaused(state, PredecessorIn(state, stream), stream);
  });
}

void Renaming::TakeFromFormer(const Reader& state, const Stream& stream, Changes& changes) const {
  if (const std::string from = PredecessorIn(state, stream);
      !from.empty() && !IsSibling(from, stream)) {
    MoveCheckpoint(state, stream, from, stored_.job, changes);
  }
}

void Renaming::TakeBack(const Reader& state, const Stream& stream, Changes& changes) const {
  const auto mark = marks_.find(stream.id());
  if (mark == marks_.end() ||
      state.Version(CheckpointTable(), stored_.KeyOf(stream)) != mark->second.version) {
    return;
  }
  const std::string holder = HolderOf(state, stored_.job, stream);
  if (GUARD_AGAINST("library.pause-outlasts-rollback", IsNamePaused(state, holder, stream))) {
    return;
  }
  const std::optional<Peers> peers = PeersOf(*core_);
  if (!holder.empty() && peers && peers->HasEnded(WordOfJob(holder), mark->second.at)) {
    MoveCheckpoint(state, stream, holder, stored_.job, changes);
  }
}

// There can be too many for one write, so they follow the checkpoint in writes of their own.
void Renaming::TakeEventMarks(const Reader& state, const Stream& stream, Changes& changes) const {
  for (const std::string& job : JobsWithMarks(state, stream)) {
    if (GUARD_AGAINST("library.parked-follow-name",
                      job != stored_.job && HolderOf(state, job, stream) == stored_.job)) {
      return MoveSomeMarks(state, CheckpointKey(job, stream), stored_.KeyOf(stream), changes);
    }
  }
}

absl::Status Renaming::CheckHasPlace(const Reader& state) {
  std::optional<std::string> holder;
  bool is_holder_paused = false;
  for (const Stream& stream : stored_.streams) {
    if (!HasMark(state, stored_.job, stream)) {
      if (const std::string sibling = PredecessorIn(state, stream); !sibling.empty()) {
        return absl::FailedPreconditionError("the job " + sibling +
                                             " has taken the checkpoint of " + former_name_ +
                                             " already; reset this job to where it shall begin");
      }
      marks_.erase(stream.id());
      continue;
    }
    const std::uint64_t version = state.Version(CheckpointTable(), stored_.KeyOf(stream));
    if (Sighting& mark = marks_[stream.id()]; mark.version != version) {
      mark = {version, SystemClock().SinceBoot()};
    }
    holder = HolderOf(state, stored_.job, stream);
    is_holder_paused = is_holder_paused || IsNamePaused(state, *holder, stream);
  }
  if (!holder) {
    may_take_back_ = false;
    return absl::OkStatus();
  }
  Announce();
  if (holder->empty()) {
    return absl::FailedPreconditionError(
        "a job with another name has taken over; to go back, restart with that one as former_name, "
        "or reset this job");
  }
  const std::string until = is_holder_paused
                                ? ", and is paused; run `halo jobs resume " + *holder + "`"
                                : "; this one goes on once nobody has run that for 20 seconds";
  return RetryAfter(kRenamedJobPause, absl::FailedPreconditionError("the job " + *holder +
                                                                    " has taken over" + until));
}

}  // namespace engine::inline libhalo
