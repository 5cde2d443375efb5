#include "engine/store/jobs/job_pace.h"

#include <utility>

#include "engine/base/backoff.h"
#include "engine/base/random.h"
#include "engine/base/status_message.h"

namespace engine::inline libhalo {
namespace {

constexpr Duration kFirstJobPause = std::chrono::milliseconds(500);
constexpr Duration kLongestNamedPause = std::chrono::hours(24);
constexpr char kNamedPauseMark[] = "halo/retry-after";

}  // namespace

absl::Status RetryAfter(Duration pause, absl::Status failure) {
  // A printed status shows its payloads, so this one is text.
  const Duration limited = std::clamp(pause, Duration::zero(), kLongestNamedPause);
  failure.SetPayload(kNamedPauseMark, absl::Cord(std::to_string(limited.count()) + "ns"));
  return failure;
}

bool NamesPause(const absl::Status& failure) {
  return failure.GetPayload(kNamedPauseMark).has_value();
}

absl::Status FailureAt(const std::string& events, const absl::Status& failure) {
  absl::Status named(failure.code(), events + ": " + MessageOf(failure));
  if (const auto pause = failure.GetPayload(kNamedPauseMark)) {
    named.SetPayload(kNamedPauseMark, *pause);
  }
  return named;
}

// Pages grow slowly, because a receiver gets the first events of each failed page again.
void JobPace::NoteProgress() {
  failures_ = 0;
  page_limit_ = std::min(page_limit_ + page_limit_ / 8 + 1, kLargestPage);
}

void JobPace::NoteFailedPage(std::size_t events) {
  page_limit_ = (events + 1) / 2;
  has_halved_ = events > 1;
}

Duration JobPace::PauseAfter(const absl::Status& failure, const JobOptions& options) {
  const bool has_halved = std::exchange(has_halved_, false);
  const auto named = failure.GetPayload(kNamedPauseMark);
  failures_ = named ? 0 : failures_ + (has_halved ? 0 : 1);
  // Jobs that have failed together should not come back together.
  Duration pause = NthPause(failures_, kFirstJobPause, options.longest_pause);
  pause -= Duration(SystemRandom().Below(pause.count() / 4 + 1));
  // A receiver that says "now", or names a time that has just passed, must not be flooded.
  return named ? std::max(pause, Duration(std::stoll(std::string(*named)))) : pause;
}

bool JobPace::should_hand_over() const {
  return failures_ >= kFailuresOfOneLeader;
}

}  // namespace engine::inline libhalo
