#include "engine/store/jobs/unhandled_events.h"

#include <algorithm>

#include "engine/base/guard.h"
#include "engine/store/call.h"
#include "engine/store/fetch.h"
#include "engine/store/subscription.h"
#include "engine/tables/table_image.h"

namespace engine::inline libhalo {

std::vector<std::uint64_t> HistoriesOf(const std::vector<Stream>& streams, const View& view) {
  std::vector<std::uint64_t> histories;
  histories.reserve(streams.size());
  for (const Stream& stream : streams) {
    histories.push_back(TableImage::In(view, stream).rebuilds);
  }
  return histories;
}

absl::StatusOr<const std::vector<Record>*> UnhandledEvents::After(const JobCursor& cursor,
                                                                  StoreCore& core, const View& view,
                                                                  const StoredCheckpoint& stored) {
  auto next = events_.begin();
  while (next != events_.end() && before_ != cursor) {
    before_.after.Pass(*next++);
  }
  events_.erase(events_.begin(), next);
  const std::vector<std::uint64_t> histories = HistoriesOf(stored.streams, view);
  const bool goes_on = std::exchange(before_, cursor) == cursor;
  if (!GUARD("library.rest-of-history", std::exchange(histories_, histories) == histories) ||
      !goes_on) {
    events_.clear();
    parked_.reset();
  }
  if (events_.empty()) {
    RETURN_IF_ERROR(CatchOutOfMemory([&]() -> absl::Status {
      ASSIGN_OR_RETURN(events_, ReadNext(core, view, stored));
      return absl::OkStatus();
    }));
  }
  return &events_;
}

absl::StatusOr<std::vector<Record>> UnhandledEvents::ReadNext(StoreCore& core, const View& view,
                                                              const StoredCheckpoint& stored) {
  const MergedCheckpoint& after = before_.after;
  const auto has_more = [&](const Stream& stream) {
    return after.Of(stream.id()).position() < view.Find(stream.id())->position;
  };
  if (std::ranges::any_of(stored.streams, has_more)) {
    RETURN_IF_ERROR(AwaitReplication(core, view));
  }
  const Deadline deadline = core.NewDeadline();
  if (!before_.is_retry) {
    return ReadPage(core, view, stored.streams, after, deadline);
  }
  if (!parked_) {
    parked_.emplace(EventMarks(stored).Parked(ViewReader(core.declared(), view)));
  }
  ASSIGN_OR_RETURN(auto page, parked_->ReadAfter(after, core.runtime().journal(), deadline));
  RETURN_IF_ERROR(core.AddMetadata(view, page, deadline));
  return page;
}

}  // namespace engine::inline libhalo
