// ParkedEvents reads a job's parked events from their streams, for a retry.

#pragma once

#include "engine/store/jobs/event_marks.h"

namespace engine::inline libhalo {

// One thread at a time. It lists the events once, so it serves one retry in one history.
class ParkedEvents {
 public:
  explicit ParkedEvents(std::vector<ParkedRow> rows) : rows_(std::move(rows)) {}

  // Returns the next page. It blocks and fails as ReadPage does. REQUIRES: `after` never goes back.
  absl::StatusOr<std::vector<Record>> ReadAfter(const MergedCheckpoint& after, StoreCore& core,
                                                const View& view);

 private:
  std::vector<ParkedRow> rows_;
  std::size_t next_ = 0;
};

}  // namespace engine::inline libhalo
