#include "engine/store/jobs/job_pause.h"

#include <algorithm>

#include "engine/base/logging.h"
#include "engine/store/own_streams.h"
#include "engine/tables/table_image.h"

namespace engine::inline libhalo {
namespace {

// No name of a job or a stream has a blank.
constexpr std::string_view kPauseSuffix = " paused";

bool HasCheckpointRow(const View& view, const std::string& key) {
  return FindRowIn(TableImage::In(view, CheckpointTable()).rows_in_memory(), key) != nullptr;
}

}  // namespace

std::string PauseKeyOf(const std::string& name) {
  return name + std::string(kPauseSuffix);
}

std::optional<std::string> PausedNameIn(std::string_view key) {
  if (!key.ends_with(kPauseSuffix)) {
    return std::nullopt;
  }
  return std::string(key.substr(0, key.size() - kPauseSuffix.size()));
}

bool HasPause(const View& view, const std::vector<std::string>& names) {
  return std::ranges::any_of(
      names, [&](const std::string& name) { return HasCheckpointRow(view, PauseKeyOf(name)); });
}

JobPause::JobPause(std::string lease, const std::vector<std::string>& further_names)
    : lease_(std::move(lease)), keys_{PauseKeyOf(lease_)} {
  for (const std::string& name : further_names) {
    if (name != lease_) {
      keys_.push_back(PauseKeyOf(name));
    }
  }
}

bool JobPause::HoldsIn(const View& view) const {
  return std::ranges::any_of(keys_,
                             [&](const std::string& key) { return HasCheckpointRow(view, key); });
}

bool JobPause::Look(const View& view) {
  if (!view.Find(CheckpointTable().id())->health.ok()) {
    return holds_;
  }
  const bool holds = HoldsIn(view);
  if (holds_.exchange(holds) != holds) {
    Log(holds ? Severity::kWarning : Severity::kInfo,
        holds ? "a job is paused; `halo jobs` shows the name to resume" : "a job is resumed",
        {{"lease", lease_}});
  }
  return holds;
}

}  // namespace engine::inline libhalo
