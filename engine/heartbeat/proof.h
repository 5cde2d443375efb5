// Proof: whether the server that answers us is still the one that may decide.
//
// No query can tell: a server that was replaced goes on answering for a while. A commit can, where
// commits need a second machine: the replaced server would not acknowledge it. So a security
// decision rests on a flight that was answered by the life of the store that acknowledged a commit
// of ours (a heartbeat, or any append) that was sent within the last second. With a synchronous
// standby, every other read does too. What that bounds: docs/reference/guarantees.md, P2 and P5.
//
// A commit also shows that the standby has the rows that were seen before it was sent
// (docs/internals/commit-outcomes.md#commits-that-wait-for-a-standby).

#pragma once

#include <functional>
#include <optional>
#include <vector>

#include <absl/status/status.h>

#include "engine/backend/journal.h"
#include "engine/base/clock.h"
#include "engine/base/mutex.h"

namespace engine::inline libhalo {

// Thread-safe. Never blocks.
class Proof {
 public:
  // Told once: ok, or why the flight's answer proves nothing. Runs on the thread of whoever tells
  // Acknowledged or Failed, or on that of Ask; must not block.
  using Asker = std::function<void(const absl::Status&)>;

  // A caller asks for the proof of one of these.
  enum class Claim {
    kPrimary,              // The server that answered has not been replaced.
    kPrimaryAndUnopposed,  // There is no objection either.
  };

  // A commit that was sent longer than `bound` ago proves nothing any more.
  explicit Proof(Duration bound = kProofLifetime, const Clock& clock = SystemClock())
      : bound_(bound), clock_(clock) {}
  // Denies whoever still waits.
  ~Proof();

  // This life acknowledged a commit that was sent at `sent`: boot time, read before it was sent,
  // so that a process that was stopped in between does not take an old answer for a new one.
  void Acknowledged(const Origin& origin, Duration sent);
  // A commit that was to prove something was not acknowledged: denies whoever waits for it.
  void Failed(const absl::Status& why);

  // Whether an answer of this life proves something now.
  absl::Status Check(const Origin& origin, Claim claim = Claim::kPrimaryAndUnopposed) const;
  // Calls `asker` with Check, at once if that is ok, else after the next commit: a heartbeat that
  // came late is no reason to deny. For two seconds it also waits past commits that are too old.
  void Ask(const Origin& origin, Asker asker, Claim claim = Claim::kPrimaryAndUnopposed);
  // Asks whether no failover to a synchronous standby can take back the rows that `origin` had at
  // the boot time `seen`. It works as Ask for kPrimary, but the commit must have been sent later.
  // It needs none if the last catch-up has found that `origin` has no such standby.
  void AskReplicated(const Origin& origin, Duration seen, Asker asker);
  void NoteCatchUp(const Origin& origin, bool may_have_standby);
  // Whether a synchronous standby that is away can explain how a commit has ended. Those who wait
  // for such a commit are denied with Reason::kStandbyAway.
  bool MayAwaitStandby(const absl::Status& commit) const;

  // Called when somebody waits for a commit, under a lock: it must not call back. Not called any
  // more once another one was set.
  void SetOnWanted(std::function<void()> on_wanted);

  // While it is not ok, it denies every claim but kPrimary, whoever answers.
  void SetObjection(absl::Status objection);

  // How long ago the newest acknowledged commit was sent; empty before the first.
  std::optional<Duration> Age() const;

 private:
  struct Waiting {
    Origin origin;
    Claim claim;
    Asker asker;
    Duration retry_until;
    Duration seen = Duration::min();
  };

  void AnswerOrQueue(Waiting waiting);
  bool IsOpposed(Claim claim) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status CheckLocked(const Origin& origin, Claim claim, Duration seen = Duration::min()) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const Duration bound_;
  const Clock& clock_;
  mutable Mutex mutex_;
  std::function<void()> on_wanted_ ABSL_GUARDED_BY(mutex_);
  std::optional<Origin> origin_ ABSL_GUARDED_BY(mutex_);
  Duration sent_ ABSL_GUARDED_BY(mutex_) = Duration::zero();
  std::optional<Origin> without_standby_ ABSL_GUARDED_BY(mutex_);
  bool has_standby_ ABSL_GUARDED_BY(mutex_) = false;  // The last catch-up has found one.
  absl::Status objection_ ABSL_GUARDED_BY(mutex_);
  std::vector<Waiting> waiting_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::inline libhalo
