// A Candidate makes the calls by which one process wins, keeps and gives up a lease. Elector makes
// them on threads of its own, and the jobs of a Store on shared ones.

#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "engine/backend/lease.h"
#include "engine/base/mutex.h"
#include "engine/base/random.h"
#include "engine/leader/clock_skew.h"
#include "engine/term.h"

namespace engine::inline libhalo {

// Thread-safe. The calls that take a deadline block, and log their errors.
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

  // `leases` must outlive it.
  Candidate(Leases& leases, Options options) : leases_(leases), options_(std::move(options)) {}

  const Options& options() const { return options_; }
  // A call may take this long, and a former leader waits this long for others to win.
  Duration interval() const { return options_.ttl / 3; }
  // Returns how many terms of the lease it has seen begin, whoever's they were.
  std::uint64_t changes() const;

  // Each campaign for one term needs a new holder.
  std::string NewHolder() const;
  // Returns a new term. Otherwise it returns null, and sets `pause` to the time until the next try.
  std::shared_ptr<Term> TryToWin(const std::string& holder, Deadline deadline, Duration& pause);
  // Call this before the work of a term. It returns when to renew the term first.
  Deadline Begin(const std::shared_ptr<Term>& term) const;
  // Extends or ends the term, and returns when to renew it next.
  Deadline Renew(Term& term, Deadline deadline);
  // REQUIRES: the term and its work have ended.
  void Release(const Term& term, Deadline deadline);

  // These never block. The second ends a term whose time has passed, and returns when that is.
  static void End(Term& term) { term.End(); }
  Deadline EndIfExpired(Term& term) const;

 private:
  bool MayLead() const;
  Deadline At(Duration since_boot) const;
  void Observe(const LeaseAnswer& answer, Timestamp sent);

  Leases& leases_;
  const Options options_;
  mutable Mutex mutex_;
  std::uint64_t last_token_ ABSL_GUARDED_BY(mutex_) = 0;
  std::uint64_t changes_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace engine::inline libhalo
