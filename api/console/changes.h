// ChangeFeed: tells open pages which lists have changed, as server-sent events.
//
// While anybody listens, it asks for a proven view a few times a second, which also works behind a
// pooler.

#pragma once

#include <memory>

#include "api/console/changed_lists.h"
#include "api/control/releases/cache.h"
#include "api/dispatch/event_feed.h"
#include "api/dispatch/host.h"

namespace api {

// Thread-safe; never blocks. It must be owned by a shared_ptr.
class ChangeFeed : public EventFeed, public std::enable_shared_from_this<ChangeFeed> {
 public:
  ChangeFeed(const Host& host, policy::Source* policy, ReleaseCache* releases);

  // Returns a stream of the changes after `view`, or the refusal if the caller gets no place.
  Response Listen(const Call& call, const ProvenView& view);
  // Takes a sample if one is due. Only one thread may call it.
  void Tick();

 private:
  class Listener;
  struct Sample {
    std::uint64_t number = 0;
    ListSources sources = {};
    bool is_store_away = false;
  };

  ListSources SourcesBesideView() const;
  void CheckReleases();
  void Publish(Sample sample, const absl::StatusOr<engine::ViewPtr>& view);
  Sample latest() const;

  Store& store_;
  policy::Source* const policy_;  // These two are null unless they are configured.
  ReleaseCache* const releases_;
  std::atomic<std::uint64_t> releases_version_ = 0;
  engine::Deadline releases_due_ = engine::Deadline::After({});

  std::uint64_t begun_ ABSL_GUARDED_BY(mutex_) = 0;  // The number of the last sample asked for.
  Sample latest_ ABSL_GUARDED_BY(mutex_);
  engine::Deadline due_ ABSL_GUARDED_BY(mutex_) = engine::Deadline::After({});
  // The store counts as away if no sample succeeds by then.
  engine::Deadline give_up_ ABSL_GUARDED_BY(mutex_) = engine::Deadline::Infinite();
};

}  // namespace api
