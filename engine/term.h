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

// It names one term.
struct Fence {
  std::string lease;
  std::string holder;       // A random name, which the process has chosen for its campaign.
  std::uint64_t token = 0;  // It never falls from one term of the lease to the next.
  friend bool operator==(const Fence&, const Fence&) = default;
};

// Whether a write has failed because its fence's term had ended. Such a write has written nothing.
bool IsFenced(const absl::Status& status);

// Thread-safe.
class Term {
 public:
  // OnEnd returns this. Its destruction removes the function, and waits for it if it is running. So
  // that function must not destroy it.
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

  // Private to Halo: an elector makes a term, which lasts to `until` on the boot clock.
  Term(Fence fence, Duration until, const Clock& clock);
  Term(const Term&) = delete;
  Term& operator=(const Term&) = delete;

  // Pass it as WriteOptions::fence.
  const Fence& fence() const { return fence_; }

  // Returns whether the term still lasts, also right after a suspended machine has woken up. A term
  // that has ended never begins again. It never blocks.
  bool valid() const;

  // Blocks until the term has ended or `deadline` has passed, and returns whether it has ended.
  bool WaitUntilEnded(Deadline deadline);

  // Calls `stop` once when the term ends, or at once if it has ended. It may run on another thread,
  // and must not block. Keep the result for as long as `stop` may be called.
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
