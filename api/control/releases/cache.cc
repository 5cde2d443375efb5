#include "api/control/releases/cache.h"

#include <algorithm>

#include "engine/base/backoff.h"
#include "engine/base/guard.h"

namespace api {
namespace {

constexpr engine::Duration kFirstRetryDelay = std::chrono::seconds(1);

RingRelease ReleaseOf(const releases::RingState& state) {
  return {GUARD("releases.unknown", state.ring.pointer || state.ring.error.empty()),
          state.Digests()};
}

bool HasError(const releases::PointerState& state) {
  return !state.error.empty();
}

}  // namespace

ReleaseCache::ReleaseCache(Fetch fetch, engine::Duration ttl, const engine::Clock& clock)
    : fetch_(std::move(fetch)),
      ttl_(ttl),
      clock_(clock),
      thread_("releases", [this] { FetchUntilStopped(); }) {}

ReleaseCache::~ReleaseCache() {
  engine::MutexLock lock(mutex_);
  stopping_ = true;
  changed_.SignalAll();
}

std::optional<RingRelease> ReleaseCache::Peek(std::string_view org, std::string_view ring) {
  engine::MutexLock lock(mutex_);
  const Lookup lookup = Begin(org, ring, kPatience);
  if (!lookup.entry->is_pending) {
    return ReleaseOf(*lookup.entry->state);
  }
  if (!lookup.wait_until.HasPassed()) {
    return std::nullopt;
  }
  return ReleaseOf(Await(lookup, lookup.wait_until));
}

RingRelease ReleaseCache::Get(std::string_view org, std::string_view ring,
                              engine::Deadline deadline) {
  engine::MutexLock lock(mutex_);
  return ReleaseOf(Await(Begin(org, ring, kPatience), deadline));
}

std::vector<releases::RingState> ReleaseCache::List(std::string_view org,
                                                    const std::vector<std::string>& rings,
                                                    engine::Deadline deadline) {
  engine::MutexLock lock(mutex_);
  std::vector<Lookup> lookups;
  lookups.reserve(rings.size());
  for (const std::string& ring : rings) {
    lookups.push_back(Begin(org, ring, kFetchLimit));
  }
  std::vector<releases::RingState> states;
  states.reserve(rings.size());
  for (const Lookup& lookup : lookups) {
    states.push_back(Await(lookup, deadline));
  }
  return states;
}

ReleaseCache::Lookup ReleaseCache::Begin(std::string_view org, std::string_view ring,
                                         engine::Duration own_patience) {
  auto& item = *entries_.try_emplace({std::string(org), std::string(ring)}).first;
  Entry& entry = item.second;
  const engine::Duration now = clock_.SinceBoot();
  engine::Duration wait = entry.queued_at + kPatience - now;
  if (!entry.is_pending && now >= entry.fresh_until) {
    entry.is_pending = true;
    entry.queued_at = now;
    wait = own_patience;
    queue_.push_back(&item);
    changed_.SignalAll();
  }
  const bool may_wait = !entry.failed_slowly;
  return {&entry, engine::Deadline::After(may_wait ? wait : engine::Duration(), clock_)};
}

releases::RingState ReleaseCache::Await(const Lookup& lookup, engine::Deadline deadline) {
  const Entry& entry = *lookup.entry;
  deadline = deadline.EarlierOf(lookup.wait_until);
  while (entry.is_pending && !deadline.HasPassed()) {
    changed_.WaitUntil(mutex_, deadline);
  }
  releases::RingState state = entry.state.value_or(releases::RingState());
  if (entry.is_pending && !HasError(state.ring)) {
    state.ring.error = "the registry has not answered in time";
    state.ring.is_stale = entry.state.has_value();
  }
  return state;
}

ReleaseCache::Entries::value_type* ReleaseCache::NextQueued() {
  engine::MutexLock lock(mutex_);
  while (queue_.empty() && !stopping_) {
    changed_.Wait(mutex_);
  }
  return stopping_ ? nullptr : queue_.front();
}

void ReleaseCache::FetchUntilStopped() {
  while (Entries::value_type* item = NextQueued()) {
    const auto& [org, ring] = item->first;
    releases::RingState state =
        fetch_(org, ring, {engine::Deadline::After(kFetchLimit, clock_), stopping_});
    const bool failed = HasError(state.ring) || std::ranges::any_of(state.channels, HasError);

    engine::MutexLock lock(mutex_);
    queue_.pop_front();
    const engine::Duration now = clock_.SinceBoot();
    Entry& entry = item->second;
    entry.state = std::move(state);
    entry.is_pending = false;
    entry.failed_slowly = failed && now - entry.queued_at >= kPatience;
    entry.retry_delay =
        failed ? engine::NextPause(entry.retry_delay, kFirstRetryDelay, ttl_) : engine::Duration();
    entry.fresh_until = now + (failed ? entry.retry_delay : ttl_);
    changed_.SignalAll();
  }
}

}  // namespace api
