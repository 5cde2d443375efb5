// UnhandledEvents has the events that a leader has read and not yet committed, because a commit may
// take only a few of a page.

#pragma once

#include "engine/store/jobs/parked_events.h"

namespace engine::inline libhalo {

// Returns numbers that change whenever one of the streams is rebuilt.
std::vector<std::uint64_t> HistoriesOf(const std::vector<Stream>& streams, const View& view);

// One thread at a time.
class UnhandledEvents {
 public:
  // Returns the events that follow the cursor in the history of `view`. It blocks and fails as
  // ReadPage and AwaitReplication do.
  absl::StatusOr<const std::vector<Record>*> After(const JobCursor& cursor, StoreCore& core,
                                                   const View& view,
                                                   const StoredCheckpoint& stored);

 private:
  absl::StatusOr<std::vector<Record>> ReadNext(StoreCore& core, const View& view,
                                               const StoredCheckpoint& stored);

  JobCursor before_;
  std::vector<std::uint64_t> histories_;
  std::vector<Record> events_;
  std::optional<ParkedEvents> parked_;
};

}  // namespace engine::inline libhalo
