// AppliedGenerations remembers at which generation each real thing is. A store that has gone back
// in time without noticing shows a lower one, and its older state must not be applied unasked.
// Thread-safe; never blocks.

#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>

#include "engine/base/clock.h"
#include "engine/base/mutex.h"

namespace api::cli::adapter {

// A report has this reason while its resource waits because the generation has fallen.
inline constexpr char kGenerationFellReason[] = "GenerationFell";

class AppliedGenerations {
 public:
  // Notes that a runner has worked on this generation. `reported` is the time of the adapter's
  // newest report on the resource.
  void Note(const std::string& id, std::int64_t generation, engine::Timestamp reported);
  // A person has been asked about the resource, so any generation may be applied.
  void Forget(const std::string& id);
  // A restore can bring a removed resource back, so the last 100,000 of them stay known.
  void NoteRemoval(const std::string& id);

  // Returns the higher generation that was applied before `generation`, if the resource must wait.
  // The wait ends when somebody changes the resource, or if `succeeded`, the time of a stored
  // success at this generation, shows that another runner has applied it since.
  std::optional<std::int64_t> HigherThan(const std::string& id, std::int64_t generation,
                                         engine::Timestamp succeeded);

 private:
  struct Applied {
    std::int64_t generation = 0;
    engine::Timestamp reported;
    std::int64_t waits_at = 0;  // The resource was found at this lower generation.
    bool is_removed = false;
  };

  engine::Mutex mutex_;
  std::map<std::string, Applied> applied_ ABSL_GUARDED_BY(mutex_);
  std::deque<std::string> removed_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace api::cli::adapter
