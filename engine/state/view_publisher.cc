#include "engine/state/view_publisher.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "engine/backend/stream_name.h"
#include "engine/base/check.h"
#include "engine/base/guard.h"

namespace engine::inline libhalo {

void ViewPublisher::Publish(View folded) {
  const auto view = std::make_shared<View>(std::move(folded));
  view->is_recovering = holds_ > 0;
  if (check_store_) {
    view->refusal = check_store_(*view);
  }
  const ViewPtr shown = ForReaders(view);
  {
    const MutexLock lock(mutex_);
    for_readers_ = shown;
    for_writers_ = view;
    view_changed_.SignalAll();
  }
  if (observer_) {
    observer_(shown);
  }
}

ViewPtr ViewPublisher::ForReaders(const ViewPtr& view) const {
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

void ViewPublisher::SetObserver(Observer observer) {
  observer_ = std::move(observer);
}

void ViewPublisher::SetStoreCheck(StoreCheck check) {
  check_store_ = std::move(check);
}

void ViewPublisher::SetStreamsToWithhold(std::vector<StreamId> streams) {
  withheld_ = std::move(streams);
}

void ViewPublisher::Withhold() {
  ++holds_;
}

void ViewPublisher::Release() {
  ENGINE_CHECK(holds_ > 0);
  --holds_;
}

void ViewPublisher::WithholdForLostHistory(const View& dropped) {
  if (!withheld_.empty() && dropped.refusal.ok()) {
    Withhold();
  }
}

ViewPtr ViewPublisher::view() const {
  const MutexLock lock(mutex_);
  return for_readers_;
}

ViewPtr ViewPublisher::ViewForWriters() const {
  const MutexLock lock(mutex_);
  return for_writers_;
}

absl::StatusOr<ViewPtr> ViewPublisher::AwaitBackfill(Deadline deadline) const {
  const MutexLock lock(mutex_);
  while (std::ranges::any_of(for_readers_->streams, &StreamView::is_partial)) {
    if (deadline.HasPassed()) {
      return BackfillError();
    }
    view_changed_.WaitUntil(mutex_, deadline);
  }
  return for_readers_;
}

void ViewPublisher::SetCatalogue(const Catalogue& catalogue) {
  const MutexLock lock(mutex_);
  catalogue_ = catalogue;
}

std::string ViewPublisher::StreamName(StreamId stream) const {
  const MutexLock lock(mutex_);
  return NameInCatalogue(catalogue_, stream);
}

}  // namespace engine::inline libhalo
