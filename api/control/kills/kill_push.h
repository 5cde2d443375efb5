// KillPush sends the signed kill list to its watchers as server-sent events.
//
// While anybody watches, one thread asks for a stamped view after each change and once a second.
// All watchers share the newest list and have no queues, so a slow one skips to the newest.

#pragma once

#include <memory>
#include <optional>

#include "api/control/kills/kill_signer.h"
#include "api/dispatch/event_feed.h"
#include "api/dispatch/host.h"

namespace api {

// Thread-safe; never blocks. It must be owned by a shared_ptr.
class KillPush : public EventFeed, public std::enable_shared_from_this<KillPush> {
 public:
  KillPush(Host& host, KillSigner& signer);
  ~KillPush() override;

  // Returns a stream that begins with `first`, or the refusal if the caller gets no place.
  Response Watch(const Call& call, SignedKillListPtr first);

 private:
  class Watcher;
  struct Latest {
    SignedKillListPtr list;
    engine::ViewPtr view;  // Credentials are checked on the view that the list came from.
    std::uint64_t outages = 0;
    // Watches end if the catch-up under way takes longer.
    engine::Deadline answer_by = engine::Deadline::Infinite();
  };

  void OnLastStreamClosed() override ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool IsOutdated() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void OnNewView();
  // Returns false once the server stops.
  bool WaitUntilDue();
  void Publish(const absl::StatusOr<engine::ViewPtr>& view);

  Store& store_;
  KillSigner& signer_;
  engine::CondVar changed_;
  std::uint64_t subscription_ ABSL_GUARDED_BY(mutex_) = 0;
  Latest latest_ ABSL_GUARDED_BY(mutex_);
  engine::Deadline due_ ABSL_GUARDED_BY(mutex_) = engine::Deadline::After({});
  std::optional<engine::Deadline> give_up_ ABSL_GUARDED_BY(mutex_);  // Set while catch-ups fail.
  bool is_asking_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_stopping_ ABSL_GUARDED_BY(mutex_) = false;
  engine::Thread thread_;
};

}  // namespace api
