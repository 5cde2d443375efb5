// A term is the time for which one process holds a lease. A write that carries the term's fence
// commits only while that term lasts, whatever the process believes.

#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include <absl/status/status.h>

#include "engine/base/clock.h"
#include "engine/base/deadline.h"
#include "engine/base/mutex.h"

namespace engine::inline libhalo {

struct Fence {
  std::string lease;        // Its name.
  std::string holder;       // Of the term: random, one a campaign.
  std::uint64_t token = 0;  // Of the term; never falls, whoever holds the lease.
  friend bool operator==(const Fence&, const Fence&) = default;
};

// Whether a write has failed because its fence's term had ended. Such a write has written nothing.
bool IsFenced(const absl::Status& status);

// Thread-safe.
class Term {
 public:
  // Removes its signal on destruction, and waits for it if it is being called just then: not to
  // be destroyed by the signal itself.
  class Signal {
   public:
    Signal(Term& term, std::uint64_t id) : term_(&term), id_(id) {}
    Signal(Signal&& other) noexcept : term_(std::exchange(other.term_, nullptr)), id_(other.id_) {}
    Signal& operator=(Signal&&) = delete;
    ~Signal();

   private:
    Term* term_;
    const std::uint64_t id_;
  };

  // Only electors make terms. `until`: on the boot clock.
  Term(Fence fence, Duration until, const Clock& clock);
  Term(const Term&) = delete;
  Term& operator=(const Term&) = delete;

  // What writes of this term carry.
  const Fence& fence() const { return fence_; }

  // Whether the term lasts. Once false, false for ever. Never blocks; right also at the moment
  // when a suspended machine wakes up.
  bool valid() const;

  // Blocks until the term has ended (true) or `deadline` has passed.
  bool WaitUntilEnded(Deadline deadline);

  // The cancel signal: calls `stop` once when the term ends; at once when it has ended. From
  // another thread, which it must not block. Keep the result for as long as `stop` may be called.
  [[nodiscard]] Signal OnEnd(std::function<void()> stop);

 private:
  friend class Candidate;
  friend class Elector;

  // A renewal succeeded; the term now lasts until then, unless it is over already.
  void Extend(Duration until);
  void End();
  // Ends the term when its time has come; returns when it has ended.
  void RunTimer();
  Duration until() const;

  const Fence fence_;
  const Clock& clock_;
  mutable Mutex mutex_;
  CondVar changed_;
  Duration until_ ABSL_GUARDED_BY(mutex_);
  bool ended_ ABSL_GUARDED_BY(mutex_) = false;
  std::uint64_t next_signal_ ABSL_GUARDED_BY(mutex_) = 1;
  std::set<std::uint64_t> calling_ ABSL_GUARDED_BY(mutex_);
  std::map<std::uint64_t, std::function<void()>> signals_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::inline libhalo
