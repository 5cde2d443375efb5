// Lane: a follower with the coalescer that catches it up, and the rebuilder that starts it over.

#pragma once

#include "engine/read/coalescer.h"
#include "engine/state/rebuilder.h"

namespace engine::inline libhalo {

// Thread-safe; never blocks.
class Lane {
 public:
  // `refolded` may be empty. It is called when streams have been read anew, and must not block.
  Lane(Journal& journal, std::unique_ptr<Follower> follower, CoalescerOptions options,
       std::function<void()> refolded = {});

  // Asks for a catch-up that no request waits for. However often it is called, it takes one place
  // in the queue of readers. A failed catch-up is not repeated.
  void Wake();

  // The last view; nobody is asked.
  ViewPtr Last() const { return follower_->view(); }

  // The same, but it fails with BackfillError() while a stream is partial.
  absl::StatusOr<ViewPtr> LastComplete() const {
    return follower_->AwaitBackfill(Deadline::After({}));
  }

  Follower& follower() { return *follower_; }
  Coalescer& coalescer() { return coalescer_; }

 private:
  std::unique_ptr<Follower> follower_;
  // Calls of Wake that no catch-up has answered yet. A refused reader can outlive the lane.
  const std::shared_ptr<std::atomic<int>> wakes_ = std::make_shared<std::atomic<int>>(0);
  Coalescer coalescer_;
  Rebuilder rebuilder_;  // Uses both.
};

}  // namespace engine::inline libhalo
