// JobPace slows a failing job down. It chooses the pause before the next attempt and the size of an
// outbox's pages, and says when another process should try.

#pragma once

#include <cstddef>
#include <cstdint>

#include "engine/job.h"

namespace engine::inline libhalo {

// After so many failures in a row, a leader lets another process try.
inline constexpr int kFailuresOfOneLeader = 5;

// One thread at a time; never blocks. It outlasts a term, so that a new one does not begin afresh.
class JobPace {
 public:
  // Call these when events have been handled, and when a function has failed a page of that size.
  void NoteProgress();
  void NoteFailedPage(std::size_t events);
  std::size_t page_limit() const { return page_limit_; }

  // Returns how long to wait. It counts the failure, unless the receiver has named its pause or the
  // next page will be smaller.
  Duration PauseAfter(const absl::Status& failure, const JobOptions& options);
  bool should_hand_over() const;

 private:
  static constexpr std::size_t kLargestPage = 1000;

  std::int64_t failures_ = 0;  // These have come in a row, without progress.
  std::size_t page_limit_ = kLargestPage;
  bool has_halved_ = false;  // The last failure has made the pages smaller.
};

bool NamesPause(const absl::Status& failure);

// Returns the failure of a job's function, with `events` before its message.
absl::Status FailureAt(const std::string& events, const absl::Status& failure);

}  // namespace engine::inline libhalo
