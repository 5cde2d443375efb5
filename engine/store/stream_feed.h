// StreamFeed hands out one stream's records in order, and checks that each continues the history.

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
             std::size_t streams)
      : core_(core),
        view_(view),
        stream_(stream),
        end_(*view.Find(stream.id())),
        streams_(streams),
        after_(after) {}

  // Returns the next record, or null at the end. It blocks if it needs a new page, tries that once,
  // and fails as Subscription::Next does.
  absl::StatusOr<const Record*> Peek(Deadline deadline);
  // Returns that record, and moves past it. REQUIRES: Peek has returned it.
  Record Take();

 private:
  absl::Status TurnPage(Deadline deadline);
  absl::StatusOr<JournalPagePtr> ReadNextPage(Deadline deadline) const;
  absl::Status CheckNext(Deadline deadline) const;
  absl::Status ExplainGap(Deadline deadline) const;
  absl::Status HistoryChangedError() const;

  StoreCore& core_;
  const View& view_;
  const Stream& stream_;
  const StreamView& end_;
  const std::size_t streams_;
  Checkpoint after_;
  JournalPagePtr page_;
  std::span<const Record> rest_;  // The records of `page_` that follow `after_`.
  bool has_taken_ = false;
};

}  // namespace engine::inline libhalo
