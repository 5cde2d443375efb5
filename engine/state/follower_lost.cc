// What a follower does for whoever recovers from a lost history: it hands over the state that it
// drops, and withholds streams until that has been compared with the new history.

#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/guard.h"
#include "engine/state/follower.h"

namespace engine::inline libhalo {

void Follower::KeepLostHistory(Keeper keep, std::vector<StreamId> withheld) {
  MutexLock lock(door_);
  keep_ = std::move(keep);
  withheld_ = std::move(withheld);
}

void Follower::Withhold() {
  MutexLock lock(door_);
  ++holds_;
  Publish();
}

void Follower::Release() {
  MutexLock lock(door_);
  ENGINE_CHECK(holds_ > 0);
  --holds_;
  Publish();
}

void Follower::SetStoreCheck(StoreCheck check) {
  MutexLock lock(door_);
  check_store_ = std::move(check);
  Publish();
}

void Follower::CheckStoreAgain() {
  MutexLock lock(door_);
  Publish();
}

ViewPtr Follower::ViewForWriters() const {
  MutexLock lock(published_mutex_);
  return for_writers_;
}

void Follower::RebuildDiverged(std::span<const StreamId> streams) {
  std::function<void()> on_rebuild;
  {
    MutexLock lock(door_);
    ForgetDiverged(streams);
    on_rebuild = on_rebuild_;
  }
  if (on_rebuild) {
    on_rebuild();
  }
}

void Follower::ForgetDiverged(std::span<const StreamId> streams) {
  if (!GUARD("follower.keeps-lost", keep_ == nullptr)) {
    Publish();  // Rows of a backlog may be folded and in no view yet.
    const ViewPtr dropped = ViewForWriters();
    holds_ += withheld_.empty() || !dropped->refusal.ok() ? 0 : 1;
    keep_(dropped);
  }
  Forget(streams, absl::UnavailableError("the history in the store has diverged"));
}

ViewPtr Follower::WithoutWithheld(const ViewPtr& view) const {
  const bool is_refused = !view->refusal.ok();
  if (GUARD("follower.withholds", !view->is_recovering) && !is_refused) {
    return view;
  }
  auto shown = std::make_shared<View>(*view);
  for (StreamView& stream : shown->streams) {
    if (stream.health.ok() && (is_refused || std::ranges::count(withheld_, stream.stream) > 0)) {
      stream.health = is_refused ? view->refusal : RecoveringError();
      stream.rebuilding = Rebuilding::kWithheld;
    }
  }
  return shown;
}

}  // namespace engine::inline libhalo
