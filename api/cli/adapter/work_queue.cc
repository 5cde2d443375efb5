#include "api/cli/adapter/work_queue.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "engine/base/backoff.h"
#include "engine/base/guard.h"

namespace api::cli::adapter {
namespace {

constexpr engine::Duration kLongestBackoff = std::chrono::minutes(5);
// A failover can lose a report before the watch shows it, so such a report is read again.
constexpr engine::Duration kConfirmationTime = std::chrono::seconds(2);
// No watch shows that a lost write was dismissed, or that a child has gone which the token may not
// read. A held resource is therefore read again and again.
constexpr engine::Duration kShortestHold = std::chrono::milliseconds(250);
constexpr engine::Duration kLongestHold = std::chrono::seconds(15);

void EraseFrom(std::map<std::string, std::set<std::string>>& index, const std::string& key,
               const std::string& id) {
  if (index[key].erase(id); index[key].empty()) {
    index.erase(key);
  }
}

}  // namespace

void WorkQueue::Observe(const Observation& seen) {
  const engine::MutexLock lock(mutex_);
  const auto [place, is_new] = entries_.try_emplace(seen.id, Entry{seen, {seen.id}});
  Entry& entry = place->second;
  if (is_new) {
    named_[seen.name].insert(seen.id);
  }
  const bool lost_success =
      std::exchange(entry.seen.reported, seen.reported) == Reported::kSuccess &&
      seen.reported != Reported::kSuccess;
  const bool was_paused = std::exchange(entry.seen.is_paused, seen.is_paused);
  entry.seen.is_deleting = seen.is_deleting;
  entry.must_run = entry.must_run || seen.generation < entry.seen.generation;
  if (std::exchange(entry.seen.generation, seen.generation) != seen.generation || is_new) {
    entry.is_torn_down = false;
    Restart(entry);
  } else if (seen.is_paused && !was_paused) {
    Restart(entry);
  } else if (GUARD_AGAINST("adapter.lost-report", lost_success && entry.failures == 0)) {
    Schedule(entry, kFresh);
  }
}

void WorkQueue::ObserveReport(const std::string& id, bool is_own_adapter) {
  const engine::MutexLock lock(mutex_);
  const auto found = dependents_.find(id);
  if (found == dependents_.end()) {
    return;
  }
  for (const std::string& dependent : found->second) {
    Entry& entry = entries_.at(dependent);
    if ((dependent != id || !is_own_adapter) && !std::exchange(entry.has_new_report, true) &&
        entry.due > engine::SystemClock().SinceBoot()) {
      Schedule(entry, entry.failures > 0 ? entry.retry_lane : kRetry);
    }
  }
}

void WorkQueue::Relate(const std::string& id, const std::string& related_id) {
  const engine::MutexLock lock(mutex_);
  if (const auto found = entries_.find(id); found != entries_.end()) {
    found->second.job.related_ids.insert(related_id);
    dependents_[related_id].insert(id);
  }
}

void WorkQueue::Remove(const std::string& id) {
  const engine::MutexLock lock(mutex_);
  if (const auto removed = entries_.extract(id)) {
    Entry& entry = removed.mapped();
    Unschedule(entry);
    SetJob(entry, {id});
    EraseFrom(named_, entry.seen.name, id);
    WakeNamesakes(entry.seen.name, /*was_torn_down=*/false);
  }
}

std::set<std::string> WorkQueue::Ids() const {
  const engine::MutexLock lock(mutex_);
  std::set<std::string> ids;
  for (const auto& entry : entries_) {
    ids.insert(entry.first);
  }
  return ids;
}

bool WorkQueue::IsActiveAfter(const std::string& id, std::int64_t generation) const {
  const engine::MutexLock lock(mutex_);
  const auto found = entries_.find(id);
  return found != entries_.end() && !found->second.seen.is_deleting &&
         found->second.seen.generation > generation;
}

void WorkQueue::Open() {
  const engine::MutexLock lock(mutex_);
  is_open_ = true;
  for (auto& [id, entry] : entries_) {
    SetJob(entry, {id, entry.seen.generation});
    entry.failures = 0;
    const Reported reported = entry.seen.reported;
    // A namesake may wait until a worker has confirmed the teardown.
    const bool is_fresh = reported == Reported::kNothing || entry.seen.is_paused ||
                          (reported == Reported::kSuccess && entry.seen.is_deleting);
    Schedule(entry, is_fresh ? kFresh : reported == Reported::kFailure ? kRetry : kBackground);
  }
}

void WorkQueue::Close() {
  const engine::MutexLock lock(mutex_);
  is_open_ = false;
  changed_.SignalAll();
}

bool WorkQueue::IsOpen() const {
  const engine::MutexLock lock(mutex_);
  return is_open_;
}

void WorkQueue::Stop() {
  const engine::MutexLock lock(mutex_);
  is_stopped_ = true;
  changed_.SignalAll();
}

bool WorkQueue::IsStopped() const {
  const engine::MutexLock lock(mutex_);
  return is_stopped_;
}

std::optional<Job> WorkQueue::Take(engine::Deadline deadline) {
  const engine::MutexLock lock(mutex_);
  while (is_open_ && !is_stopped_) {
    const engine::Duration now = engine::SystemClock().SinceBoot();
    const Choice choice = Choose(now);
    if (choice.tenant != nullptr) {
      choice.tenant->turn = ++turns_;
      Entry& entry = entries_.at(choice.tenant->lanes[choice.lane].begin()->second);
      Unschedule(entry);
      entry.has_changed = entry.has_new_report = false;
      Job& job = entry.job;
      job.generation = entry.must_run ? 0 : job.generation;
      job.is_early = entry.failures > 0 && now < entry.retry_at;
      job.namesake = NamesakeBefore(entry);
      running_[job.id] = {choice.lane, entry.seen.name, job.namesake.empty()};
      return job;
    }
    if (deadline.HasPassed()) {
      break;
    }
    changed_.WaitUntil(mutex_, choice.next_due.EarlierOf(deadline));
  }
  return std::nullopt;
}

void WorkQueue::Finish(const Job& job, JobEnd end) {
  const engine::MutexLock lock(mutex_);
  const auto finished = running_.extract(job.id);
  changed_.SignalAll();
  const auto found = entries_.find(job.id);
  if (found != entries_.end()) {
    Conclude(found->second, job, end);
  }
  if (finished) {
    // The report of a `delete` can remove its resource before the job is back.
    const bool is_deleting = found == entries_.end() || found->second.seen.is_deleting;
    WakeNamesakes(finished.mapped().name, is_deleting && end == JobEnd::kSucceeded);
  }
}

void WorkQueue::Conclude(Entry& entry, const Job& job, JobEnd end) {
  const engine::Duration now = engine::SystemClock().SinceBoot();
  SetJob(entry, job);
  entry.holds = end == JobEnd::kHeld ? entry.holds + 1 : 0;
  if (GUARD_AGAINST("adapter.changed-meanwhile", entry.has_changed)) {
    Schedule(entry, kFresh);
  } else if (end == JobEnd::kHeld) {
    Schedule(entry, kRetry, engine::NthPause(entry.holds, kShortestHold, kLongestHold));
  } else if (end == JobEnd::kSkipped || end == JobEnd::kSucceeded) {
    entry.failures = 0;
    entry.must_run = false;
    entry.is_torn_down = entry.seen.is_deleting;
    const bool is_confirmed = end == JobEnd::kSkipped || entry.seen.reported == Reported::kSuccess;
    const engine::Duration wait = job.resync->Remaining();
    if (entry.has_new_report) {
      Schedule(entry, kRetry);
    } else {
      Schedule(entry, kBackground, is_confirmed ? wait : std::min(wait, kConfirmationTime));
    }
  } else {
    if (end != JobEnd::kUnchanged) {
      entry.retry_lane = end == JobEnd::kTimedOut ? kBackground : kRetry;
      entry.retry_at =
          now + engine::NthPause(++entry.failures, backoff_, std::max(backoff_, kLongestBackoff));
    }
    Schedule(entry, entry.retry_lane,
             entry.has_new_report ? engine::Duration() : entry.retry_at - now);
  }
}

WorkQueue::Choice WorkQueue::Choose(engine::Duration now) {
  const auto in_background = static_cast<std::size_t>(std::ranges::count_if(
      running_, [](const auto& one) { return one.second.lane == kBackground; }));
  const bool has_room = in_background < max_background_;
  const auto rank = [](Lane lane, const Tenant& tenant) {
    return std::tuple(lane == kBackground, tenant.turn, lane);
  };
  Choice choice;
  for (auto& [name, tenant] : tenants_) {
    for (const Lane lane : {kFresh, kRetry, kBackground}) {
      if (tenant.lanes[lane].empty() || (lane == kBackground && !has_room)) {
        continue;
      }
      if (const engine::Duration due = tenant.lanes[lane].begin()->first; due > now) {
        choice.next_due = choice.next_due.EarlierOf(engine::Deadline::After(due - now));
      } else if (choice.tenant == nullptr ||
                 rank(lane, tenant) < rank(choice.lane, *choice.tenant)) {
        choice.tenant = &tenant;
        choice.lane = lane;
      }
    }
  }
  return choice;
}

std::string WorkQueue::NamesakeBefore(const Entry& entry) const {
  for (const std::string& id : named_.at(entry.seen.name)) {
    const Entry& other = entries_.at(id);
    // A teardown waits for that of an older namesake, which may have children. Older ids are lower.
    const bool is_later = !entry.seen.is_deleting || id < entry.seen.id;
    if (is_later && other.seen.is_deleting && !other.is_torn_down) {
      return id;
    }
  }
  // A resource that was removed may still have its command.
  for (const auto& [id, other] : running_) {
    if (other.name == entry.seen.name && other.may_run_command && id != entry.seen.id) {
      return id;
    }
  }
  return "";
}

// A teardown can follow a namesake's success if the store has lost its first report. The namesake
// then runs again.
void WorkQueue::WakeNamesakes(const std::string& name, bool was_torn_down) {
  const auto found = named_.find(name);
  if (found == named_.end()) {
    return;
  }
  for (const std::string& id : found->second) {
    Entry& entry = entries_.at(id);
    if (was_torn_down && !entry.seen.is_deleting) {
      entry.must_run = true;
      Restart(entry);
    } else if (!entry.job.namesake.empty() && NamesakeBefore(entry).empty()) {
      entry.has_changed = true;
      Schedule(entry, kFresh);  // Its backoff goes on.
    }
  }
}

void WorkQueue::SetJob(Entry& entry, Job job) {
  for (const std::string& id : entry.job.related_ids) {
    EraseFrom(dependents_, id, job.id);
  }
  for (const std::string& id : job.related_ids) {
    dependents_[id].insert(job.id);
  }
  entry.job = std::move(job);
}

void WorkQueue::Restart(Entry& entry) {
  entry.has_changed = true;
  entry.failures = 0;
  Schedule(entry, kFresh);
}

// Finish schedules a resource that is running.
void WorkQueue::Schedule(Entry& entry, Lane lane, engine::Duration wait) {
  if (GUARD_AGAINST("adapter.one-at-a-time", running_.contains(entry.job.id))) {
    return;
  }
  Unschedule(entry);
  // Somebody waits for the confirmation of a pause, which runs no command and so delays nobody.
  const bool goes_first = entry.seen.is_paused && lane == kFresh && wait == engine::Duration();
  entry.due = goes_first ? engine::Duration() : engine::SystemClock().SinceBoot() + wait;
  Tenant& tenant = tenants_.try_emplace(entry.seen.tenant, Tenant{++turns_}).first->second;
  tenant.lanes[lane].emplace(entry.due, entry.job.id);
  changed_.SignalAll();
}

void WorkQueue::Unschedule(const Entry& entry) {
  const auto found = tenants_.find(entry.seen.tenant);
  if (found == tenants_.end()) {
    return;
  }
  for (Waiting& lane : found->second.lanes) {
    lane.erase({entry.due, entry.job.id});
  }
  if (std::ranges::all_of(found->second.lanes, [](const Waiting& lane) { return lane.empty(); })) {
    tenants_.erase(found);
  }
}

}  // namespace api::cli::adapter
