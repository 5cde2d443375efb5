#include "engine/heartbeat/heartbeat.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_format.h>

#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/reason.h"
#include "engine/heartbeat/roster.h"

namespace engine::inline libhalo {
namespace {

// Replicas are seldom at one position at the same moment; this many of our own are kept to compare
// with.
constexpr std::size_t kRemembered = 64;
// A replica that was silent for more intervals no longer counts as speaking.
constexpr int kSilentIntervals = 6;

}  // namespace

Heartbeat::Heartbeat(Presence& presence, Proof& proof, std::vector<const Follower*> followers,
                     HeartbeatOptions options)
    : presence_(presence),
      proof_(proof),
      followers_(std::move(followers)),
      options_(std::move(options)) {
  proof_.SetOnWanted([this] {
    {
      MutexLock lock(mutex_);
      wanted_ = true;
    }
    changed_.SignalAll();
  });
  thread_ = Thread("heartbeat", [this] { BeatUntilStopped(); });
}

Heartbeat::~Heartbeat() {
  proof_.SetOnWanted({});
  {
    MutexLock lock(mutex_);
    stopping_ = true;
  }
  changed_.SignalAll();
  thread_.Join();
}

void Heartbeat::WaitForFirst(Deadline deadline) {
  MutexLock lock(mutex_);
  while (counters_.beats + counters_.failed == 0 && changed_.WaitUntil(mutex_, deadline)) {
  }
}

absl::Status Heartbeat::CanWrite(Duration max_age) const {
  MutexLock lock(mutex_);
  const bool fresh =
      acknowledged_.has_value() && SystemClock().SinceBoot() - *acknowledged_ <= max_age;
  if (fresh) {
    return absl::OkStatus();
  }
  const std::string reason(Sentence(ReasonOf(failure_)));
  return WithReasonOf(failure_, absl::UnavailableError("the store acknowledges no writes" +
                                                       (reason.empty() ? reason : ": " + reason)));
}

absl::Status Heartbeat::last_failure() const {
  MutexLock lock(mutex_);
  return failure_;
}

Heartbeat::Counters Heartbeat::counters() const {
  MutexLock lock(mutex_);
  return counters_;
}

void Heartbeat::BeatUntilStopped() {
  while (true) {
    BeatOnce();
    const Deadline next = Deadline::After(options_.interval);
    while (WaitUntilProofIsWanted(next) && ProveWithoutBeat()) {
    }
    MutexLock lock(mutex_);
    if (stopping_) {
      return;
    }
    wanted_ = false;
  }
}

bool Heartbeat::WaitUntilProofIsWanted(Deadline deadline) {
  MutexLock lock(mutex_);
  while (!stopping_ && !wanted_ && changed_.WaitUntil(mutex_, deadline)) {
  }
  return std::exchange(wanted_, false) && !stopping_ && !deadline.HasPassed();
}

// Every beat reads those of the last minute, so one for each page of a subscriber would be too
// many. After a failed beat, only another one can tell that the store fits again.
bool Heartbeat::ProveWithoutBeat() {
  if (!last_failure().ok()) {
    return false;
  }
  const Duration sent = SystemClock().SinceBoot();
  const absl::StatusOr<Origin> origin = presence_.CommitEmpty(Deadline::After(options_.timeout));
  if (!origin.ok()) {
    return false;
  }
  proof_.Acknowledged(*origin, sent);
  MutexLock lock(mutex_);
  acknowledged_ = sent;
  return true;
}

void Heartbeat::BeatOnce() {
  const std::vector<FoldedStream> folded = Folded();
  Replica self{options_.replica, {}, folded, options_.version};
  self.declarations = options_.declarations;
  if (options_.roster != nullptr) {
    options_.roster->Describe(self);
  }
  const Duration sent = SystemClock().SinceBoot();
  const absl::StatusOr<Pulse> pulse = presence_.Beat(self, Deadline::After(options_.timeout));
  LogChange(pulse.status());
  if (pulse.ok()) {
    Remember(folded, pulse->life);
    Compare(*pulse);
    const Duration patience = kSilentIntervals * options_.interval;
    if (options_.roster != nullptr) {
      options_.roster->SetHeard({*pulse, options_.replica, SystemClock().SinceBoot(), patience});
    }
    MutexLock lock(mutex_);
    acknowledged_ = sent;
    failure_ = absl::OkStatus();
    ++counters_.beats;
    counters_.replicas = pulse->replicas.size();
    counters_.names.clear();
    counters_.speaking = 0;
    for (const Replica& replica : pulse->replicas) {
      counters_.names.push_back(replica.name);
      const std::chrono::microseconds silence(pulse->now.micros - replica.at.micros);
      counters_.speaking += silence <= patience ? 1U : 0U;
    }
    counters_.epoch = pulse->life.epoch;
  } else {
    MutexLock lock(mutex_);
    failure_ = pulse.status();
    ++counters_.failed;
  }
  changed_.SignalAll();
  if (pulse.ok()) {
    proof_.Acknowledged(pulse->life.origin, sent);
  } else {
    proof_.Failed(pulse.status());
  }
}

// An outage can end in a store that needs an administrator, such as a restored one that lacks a
// migration. That failure is logged too.
void Heartbeat::LogChange(const absl::Status& status) const {
  const absl::Status last = last_failure();
  if (status.ok() != last.ok() || (absl::IsFailedPrecondition(status) && status != last)) {
    Log(status.ok() ? Severity::kInfo : Severity::kWarning,
        status.ok() ? "heartbeat acknowledged again" : "heartbeat not acknowledged",
        {{"replica", options_.replica}, {"status", status.ToString()}});
  }
}

std::vector<FoldedStream> Heartbeat::Folded() const {
  std::vector<FoldedStream> folded;
  for (const Follower* follower : followers_) {
    const ViewPtr view = follower->view();
    for (const StreamView& stream : view->streams) {
      if (stream.health.ok()) {
        folded.push_back({stream.stream, stream.position, stream.fold_version,
                          stream.image->StateDigest(), stream.digest});
      }
    }
  }
  return folded;
}

// A position names a state only within one history: what starts over is forgotten.
void Heartbeat::Remember(const std::vector<FoldedStream>& folded, const Life& life) {
  if (remembered_of_ != life.origin) {
    remembered_.clear();
    remembered_of_ = life.origin;
  }
  std::map<StreamId, std::deque<FoldedStream>> remembered;
  for (const FoldedStream& stream : folded) {
    std::deque<FoldedStream>& known = remembered[stream.stream];
    known = std::move(remembered_[stream.stream]);
    if (!known.empty() && stream.position < known.back().position) {
      known.clear();
    }
    if (known.empty() || !(known.back() == stream)) {
      known.push_back(stream);
    }
    if (known.size() > kRemembered) {
      known.pop_front();
    }
  }
  remembered_ = std::move(remembered);
}

std::optional<std::uint64_t> Heartbeat::OursAt(const FoldedStream& theirs) const {
  const auto stream = remembered_.find(theirs.stream);
  if (stream == remembered_.end()) {
    return std::nullopt;
  }
  // After a loss, either of us may still have the other history.
  const auto is_comparable = [&theirs](const FoldedStream& ours) {
    return ours.position == theirs.position && ours.fold_version == theirs.fold_version &&
           GUARD("heartbeat.same-history", theirs.history == ours.history);
  };
  const auto same = std::find_if(stream->second.rbegin(), stream->second.rend(), is_comparable);
  return same == stream->second.rend() ? std::nullopt : std::optional(same->state_digest);
}

void Heartbeat::Compare(const Pulse& pulse) {
  for (const Replica& replica : pulse.replicas) {
    if (replica.name != options_.replica) {
      CompareWith(replica);
    }
  }
  std::erase_if(suspicions_, [&](const auto& suspicion) {
    return std::ranges::find(pulse.replicas, suspicion.first.first, &Replica::name) ==
           pulse.replicas.end();
  });
  Object();
}

// The first difference may be a replica that did not notice yet that the history changed.
void Heartbeat::CompareWith(const Replica& replica) {
  for (const FoldedStream& theirs : replica.streams) {
    const std::optional<std::uint64_t> ours = OursAt(theirs);
    if (!ours.has_value()) {
      continue;
    }
    const Key key{replica.name, theirs.stream};
    if (GUARD("heartbeat.digests", *ours == theirs.state_digest)) {
      suspicions_.erase(key);
      continue;
    }
    Suspicion& suspicion = suspicions_.try_emplace(key, Suspicion{replica.at}).first->second;
    if (suspicion.confirmed || suspicion.since == replica.at) {
      continue;
    }
    suspicion.confirmed = true;
    Log(Severity::kError, "replica digest mismatch",
        {{"replica", replica.name},
         {"stream", followers_.front()->StreamName(theirs.stream)},
         {"position", Raw(theirs.position)},
         {"digest", ToHex(*ours)},
         {"their_digest", ToHex(theirs.state_digest)}});
    MutexLock lock(mutex_);
    ++counters_.mismatches;
  }
}

void Heartbeat::Object() {
  std::uint64_t differing = 0;
  absl::Status objection;
  for (const auto& [key, suspicion] : suspicions_) {
    if (suspicion.confirmed) {
      ++differing;
      objection = absl::UnavailableError(
          absl::StrFormat("replica %s has another state of stream %d", key.first, Raw(key.second)));
    }
  }
  {
    MutexLock lock(mutex_);
    counters_.differing = differing;
  }
  proof_.SetObjection(objection);
}

}  // namespace engine::inline libhalo
