// ViewPublisher holds a follower's newest view, and decides which of its streams may be read.
//
// The follower builds a view of what it has folded, and passes it to Publish. Readers get that
// view, except that a stream which is *withheld* has an error as its health. There are two reasons
// to withhold a stream:
//
// - A recovery is under way. If a restore has lost a revocation, for example, nobody may read the
//   credentials until it has been committed again. This concerns only the streams that
//   SetStreamsToWithhold names, and their error is RecoveringError().
// - The store check refuses the view, because the store may be another one. This concerns all
//   streams, and their error is the one that the check returned.
//
// The recovery itself has to read those streams, so ViewForWriters withholds nothing.

#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "engine/backend/journal.h"
#include "engine/base/deadline.h"
#include "engine/base/mutex.h"
#include "engine/state/view.h"

namespace engine::inline libhalo {

// The functions of the first group are not thread-safe: their caller holds the follower's lock,
// `Follower::door_`. Any thread may call those of the second group, with or without that lock.
//
// The publisher's own mutex is taken after the follower's lock, and no callback runs under it.
// Only AwaitBackfill blocks.
class ViewPublisher {
 public:
  // Both callbacks run inside Publish, so they must not block or call the first group.
  // The check returns the view's refusal, or Ok. It runs before any reader can see the view.
  using StoreCheck = std::function<absl::Status(const View& view)>;
  // The observer gets the readers' view, which view() already returns.
  using Observer = std::function<void(const ViewPtr&)>;

  // The first group needs the follower's lock. Its settings take effect with the next Publish.

  // Sets `is_recovering` and `refusal` in `folded`, and makes it the newest view.
  void Publish(View folded);

  void SetObserver(Observer observer);
  void SetStoreCheck(StoreCheck check);
  void SetStreamsToWithhold(std::vector<StreamId> streams);

  // A recovery is under way until each Withhold has had its Release. A Release too many ends the
  // process.
  void Withhold();
  void Release();
  // Calls Withhold because the state in `dropped` belongs to a history that the store has lost.
  // It does nothing if there are no streams to withhold, or if `dropped` has a refusal.
  void WithholdForLostHistory(const View& dropped);

  // The second group is thread-safe. There is no view before the first Publish.

  // Returns the newest view for readers.
  ViewPtr view() const;
  // Returns the same view with no stream withheld. Its user has to obey `is_recovering` and
  // `refusal`.
  ViewPtr ViewForWriters() const;
  // Blocks until view() has no partial stream, and returns it. Fails with BackfillError() when the
  // deadline passes. REQUIRES: a view was published, and the caller does not hold the follower's
  // lock.
  absl::StatusOr<ViewPtr> AwaitBackfill(Deadline deadline) const;

  // The streams' names are published too, so that a thread can log them while another one folds.
  void SetCatalogue(const Catalogue& catalogue);
  // Returns a stream's name, or its number before SetCatalogue.
  std::string StreamName(StreamId stream) const;

 private:
  // Returns `view` itself if nothing is withheld, and otherwise a copy with those streams marked.
  ViewPtr ForReaders(const ViewPtr& view) const;

  // The follower's lock guards these four.
  Observer observer_;
  StoreCheck check_store_;
  std::vector<StreamId> withheld_;
  std::uint64_t holds_ = 0;  // The calls of Withhold that have had no Release yet.

  mutable Mutex mutex_;
  mutable CondVar view_changed_;
  ViewPtr for_readers_ ABSL_GUARDED_BY(mutex_);
  ViewPtr for_writers_ ABSL_GUARDED_BY(mutex_);
  Catalogue catalogue_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::inline libhalo
