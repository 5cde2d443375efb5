// Lane: a follower with the coalescer that catches it up, and the rebuilder that starts it over.

#pragma once

#include "engine/backend/wake_up.h"
#include "engine/read/coalescer.h"
#include "engine/state/rebuilder.h"

namespace engine::inline libhalo {

// Thread-safe; never blocks.
class Lane {
 public:
  // `refolded` may be empty. It is called when streams have been read anew, and must not block.
  Lane(Journal& journal, std::unique_ptr<Follower> follower, CoalescerOptions options,
       std::function<void()> refolded = {});

  // Asks for a catch-up that no request waits for, unless the view has what `news` names. However
  // often it is called, it takes one place in the queue of readers. A failed catch-up is not
  // repeated.
  void Wake(const WakeUp& news = {});

  // Returns whether the view moved far between the last two calls, and has stood still since. The
  // journal is then likely to be busy, and the next request would have to fold a backlog. One
  // thread calls it, at regular times.
  bool IsFallingBehind();

  // The last view; nobody is asked.
  ViewPtr Last() const { return follower_->view(); }

  // The same, but it fails with BackfillError() while a stream is partial.
  absl::StatusOr<ViewPtr> LastComplete() const {
    return follower_->AwaitBackfill(Deadline::After({}));
  }

  Follower& follower() { return *follower_; }
  Coalescer& coalescer() { return coalescer_; }

 private:
  struct Wakes {
    Mutex mutex;
    bool is_asking ABSL_GUARDED_BY(mutex) = false;
    std::optional<WakeUp> meanwhile ABSL_GUARDED_BY(mutex);
  };

  std::unique_ptr<Follower> follower_;
  const std::shared_ptr<Wakes> wakes_ =
      std::make_shared<Wakes>();  // A reader can outlive the lane.
  Tx last_seen_ = follower_->view()->tx;
  bool was_moving_ = false;
  Coalescer coalescer_;
  Rebuilder rebuilder_;  // Uses both.
};

}  // namespace engine::inline libhalo
