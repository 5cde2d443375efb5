// A Candidate makes the calls by which one process wins, keeps and gives up a lease. Elector waits
// for each on a thread of its own, and the jobs of a Store share theirs through LeaseCalls.

#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "engine/backend/lease.h"
#include "engine/base/mutex.h"
#include "engine/base/random.h"
#include "engine/leader/clock_skew.h"
#include "engine/leader/lease_calls.h"
#include "engine/term.h"

namespace engine::inline libhalo {

// Thread-safe. The calls that take a function `done` log their errors, and then call it. They block
// if `ask` does. The candidate must live until `done` is called.
class Candidate {
 public:
  using OnTerm = std::function<void(const std::shared_ptr<const Term>&)>;

  struct Options {
    std::string lease;
    // It is the same for all who campaign for the lease, which is renewed after a third of it.
    Duration ttl = std::chrono::seconds(15);
    // These two must outlive the candidate.
    const Clock* clock = &SystemClock();
    Random* random = &SystemRandom();
    // Optional. It is told what the store's clock says.
    ClockSkew* skew = nullptr;
    // Optional. It is told of each term before its work begins.
    OnTerm on_term = {};
    // Optional. While it returns false, the lease is neither acquired nor renewed.
    std::function<bool()> may_lead = {};
  };

  // It makes one call to the store with the options' time to live, as LeaseCalls::Ask does.
  using Ask = std::function<void(LeaseCall, Fence, LeaseCalls::Done)>;

  Candidate(Ask ask, Options options) : ask_(std::move(ask)), options_(std::move(options)) {}

  const Options& options() const { return options_; }
  // A call may take this long, and a former leader waits this long for others to win.
  Duration interval() const { return options_.ttl / 3; }
  // Returns how many terms of the lease it has seen begin, whoever's they were.
  std::uint64_t changes() const;

  // Each campaign for one term needs a new holder.
  std::string NewHolder() const;
  // `done` gets a new term, or else null and the time until the next try.
  using OnCampaign = std::function<void(const std::shared_ptr<Term>& won, Duration pause)>;
  void TryToWin(const std::string& holder, OnCampaign done);
  // Call this before the work of a term. It returns when to renew the term first.
  Deadline Begin(const std::shared_ptr<Term>& term) const;
  // Extends or ends the term, and tells `done` when to renew it next.
  void Renew(const std::shared_ptr<Term>& term, std::function<void(Deadline next)> done);
  // REQUIRES: the term and its work have ended.
  void Release(const Term& term, std::function<void()> done);

  // These never block. The second ends a term whose time has passed, and returns when that is.
  static void End(Term& term) { term.End(); }
  Deadline EndIfExpired(Term& term) const;

 private:
  // A moment before a call was sent.
  struct Sent {
    Timestamp at;
    Duration since_boot;
  };

  bool MayLead() const;
  Sent Now() const { return {options_.clock->Now(), options_.clock->SinceBoot()}; }
  // Returns the time until the next try of a campaign that has not won.
  Duration PauseAfter(const absl::StatusOr<LeaseAnswer>& answer) const;
  // Returns when to renew the term next.
  Deadline NoteRenewal(Term& term, const absl::StatusOr<LeaseAnswer>& answer, Sent sent);
  Deadline At(Duration since_boot) const;
  void Observe(const LeaseAnswer& answer, Timestamp sent);

  const Ask ask_;
  const Options options_;
  mutable Mutex mutex_;
  std::uint64_t last_token_ ABSL_GUARDED_BY(mutex_) = 0;
  std::uint64_t changes_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace engine::inline libhalo
