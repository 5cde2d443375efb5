// Elector campaigns for a lease and runs a function for as long as it holds it: one term after
// another, never two at once in the world.
//
//   Elector elector(engine.leases(), {.lease = "compactor"}, [&](Term& term) {
//     while (term.valid() && CompactOneStep(term.fence())) {
//     }
//   });
//
// A term ends by the elector's own boot-time clock, without asking anyone: at the latest two
// thirds of the time to live after the last renewal that succeeded was sent, so a third before the
// store lets anybody else in. Whoever works under a term checks `valid` before each effect, writes
// under its fence, and lets its cancel signal stop what takes long.
//
// The rules behind this: docs/coordination.md.

#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "engine/base/mutex.h"
#include "engine/base/thread.h"
#include "engine/leader/candidate.h"

namespace engine::inline libhalo {

// Thread-safe. One thread of its own, two more during a term.
class Elector {
 public:
  using Options = Candidate::Options;

  // Runs for each term, on the elector's thread. Returns soon after the term has ended; when it
  // returns earlier the lease is given up and campaigned for again after a while.
  using Lead = std::function<void(Term& term)>;

  // Starts to campaign. `leases` and what `lead` uses must outlive the elector.
  Elector(Leases& leases, Options options, Lead lead);
  // As Stop.
  ~Elector();

  // Ends the term, waits until `lead` has returned, and only then gives the lease up, so that a
  // peer wins at its next attempt and never overlaps with our last step. Blocks for as long as
  // `lead` does.
  void Stop();
  // Begins the same, but waits for nothing. `lead` may call it.
  void RequestStop();

  struct State {
    bool leading = false;
    // How many terms of the lease were seen to begin here, whoever's they were.
    std::uint64_t changes = 0;
  };
  State state() const;
  // Whether Stop or RequestStop was called.
  bool stopping() const;
  const std::string& lease() const { return candidate_.options().lease; }

 private:
  // A term that was won; empty when the elector is to stop.
  std::shared_ptr<Term> Campaign();
  void Serve(const std::shared_ptr<Term>& term);
  void Run();
  bool PauseFor(Duration pause);
  void AskAndWait(Leases& leases, LeaseCall call, const Fence& term,
                  const LeaseCalls::Done& done) const;

  Candidate candidate_;
  const Lead lead_;
  mutable Mutex mutex_;
  CondVar wake_;
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  std::shared_ptr<Term> term_ ABSL_GUARDED_BY(mutex_);  // The present one, or null.
  Thread thread_;
};

}  // namespace engine::inline libhalo
