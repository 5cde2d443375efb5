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

absl::StatusOr<const std::vector<Record>*> UnhandledEvents::After(
    const MergedCheckpoint& after, StoreCore& core, const View& view,
    const std::vector<Stream>& streams) {
  auto next = events_.begin();
  while (next != events_.end() && before_ != after) {
    before_.Pass(*next++);
  }
  events_.erase(events_.begin(), next);
  before_ = after;
  const std::vector<std::uint64_t> histories = HistoriesOf(streams, view);
  if (!GUARD("library.rest-of-history", std::exchange(histories_, histories) == histories)) {
    events_.clear();
  }
  if (events_.empty()) {
    const auto has_more = [&](const Stream& stream) {
      return after.Of(stream.id()).position() < view.Find(stream.id())->position;
    };
    if (std::ranges::any_of(streams, has_more)) {
      RETURN_IF_ERROR(AwaitReplication(core, view));
    }
    RETURN_IF_ERROR(CatchOutOfMemory([&]() -> absl::Status {
      ASSIGN_OR_RETURN(events_, ReadPage(core, view, streams, after, core.NewDeadline()));
      return absl::OkStatus();
    }));
  }
  return &events_;
}

}  // namespace engine::inline libhalo
