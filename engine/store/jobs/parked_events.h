// ParkedEvents reads a job's parked events from their streams.

#pragma once

#include <map>

#include "engine/store/jobs/event_marks.h"

namespace engine::inline libhalo {

// One thread at a time. It lists the events once, so it serves one retry in one history.
class ParkedEvents {
 public:
  explicit ParkedEvents(std::vector<ParkedRow> rows);

  // Returns the next page, without metadata. It blocks and fails as a StreamWalk does.
  // REQUIRES: `after` never goes back.
  absl::StatusOr<std::vector<Record>> ReadAfter(const MergedCheckpoint& after, Journal& journal,
                                                Deadline deadline);

 private:
  std::vector<ParkedRow> rows_;
  std::map<StreamId, Position> last_;
  std::size_t next_ = 0;
};

}  // namespace engine::inline libhalo
