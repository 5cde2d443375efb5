// StreamFeed is a subscriber's walk through one stream, over the pages that all subscribers share.

#pragma once

#include "engine/backend/stream_walk.h"
#include "engine/store/core.h"

namespace engine::inline libhalo {

// It is for one thread and one call. The pages that it has not used up stay in the PageCache.
class StreamFeed {
 public:
  // It has the records from `after` to the stream's end in `view`, which must outlive it.
  // `streams` is the number of streams that the subscriber follows.
  StreamFeed(StoreCore& core, const View& view, const Stream& stream, Checkpoint after,
             std::size_t streams);
  StreamFeed(const StreamFeed&) = delete;
  StreamFeed& operator=(const StreamFeed&) = delete;

  // Returns the next record, or null at the end. It blocks if it needs a new page, tries that once,
  // and fails as Subscription::Next does.
  absl::StatusOr<const Record*> Peek(Deadline deadline);
  // Returns that record, and moves past it. REQUIRES: Peek has returned it.
  const Record& Take();

 private:
  absl::StatusOr<std::span<const Record>> ReadPage(Position from, Deadline deadline);
  void UseUpPage() const;
  absl::Status ErrorForSubscriber(const absl::Status& status, Deadline deadline) const;

  StoreCore& core_;
  const View& view_;
  const Stream& stream_;
  const StreamView& end_;
  const std::size_t streams_;
  const Checkpoint after_;
  JournalPagePtr page_;
  StreamWalk walk_;
};

}  // namespace engine::inline libhalo
