// UnhandledEvents has the events that a leader has read and not yet committed, because a commit may
// take only a few of a page.

#pragma once

#include "engine/store/core.h"

namespace engine::inline libhalo {

// Returns numbers that change whenever one of the streams is rebuilt.
std::vector<std::uint64_t> HistoriesOf(const std::vector<Stream>& streams, const View& view);

// One thread at a time.
class UnhandledEvents {
 public:
  // Returns the events that follow `after` in the history of `view`. It blocks and fails as
  // ReadPage and AwaitReplication do.
  absl::StatusOr<const std::vector<Record>*> After(const MergedCheckpoint& after, StoreCore& core,
                                                   const View& view,
                                                   const std::vector<Stream>& streams);

 private:
  MergedCheckpoint before_;
  std::vector<std::uint64_t> histories_;
  std::vector<Record> events_;
};

}  // namespace engine::inline libhalo
