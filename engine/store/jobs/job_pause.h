// An operator's pause is a row of CheckpointTable(), which every process folds anyway. A paused job
// ends its term, and no process campaigns for its lease.

#pragma once

#include <atomic>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/state/view.h"

namespace engine::inline libhalo {

// A subscriber is paused by the keys of its checkpoints, so that it stays paused if a release gives
// it another stream. Any other job is paused by its lease. The first function returns the row's
// key for such a name, and the second the name, unless the row is a checkpoint.
std::string PauseKeyOf(const std::string& name);
std::optional<std::string> PausedNameIn(std::string_view key);

// Whether one of the names is paused.
bool HasPause(const View& view, const std::vector<std::string>& names);

// Watches the pause of one job. Thread-safe; never blocks.
class JobPause {
 public:
  JobPause(std::string lease, const std::vector<std::string>& further_names);

  bool HoldsIn(const View& view) const;
  // Does the same for the newest view, and logs a change. While the store's table is being rebuilt,
  // it repeats its last answer.
  bool Look(const View& view);

 private:
  const std::string lease_;
  std::vector<std::string> keys_;
  std::atomic<bool> holds_ = false;
};

}  // namespace engine::inline libhalo
