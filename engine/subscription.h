// Store::Subscribe (engine/store.h) returns these. Each is for one thread, and keeps its store
// open.

#pragma once

#include <memory>
#include <utility>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/base/deadline.h"
#include "engine/checkpoint.h"
#include "engine/table.h"

namespace engine::inline libhalo {

class Store;
class StoreCore;

// Whether a subscription has failed because the store no longer has the history that it delivered.
bool IsHistoryChanged(const absl::Status& status);

// Delivers the records of several streams in the order of their commits, without gaps. Those of one
// write come in the order of their streams' numbers, and a page can end between them.
class MergedSubscription {
 public:
  // Works as Subscription::Next. Record::stream says where each record is from.
  absl::StatusOr<std::vector<Record>> Next(Duration wait = Duration::zero());

  // Lies after the last record that Next returned.
  const MergedCheckpoint& checkpoint() const { return checkpoint_; }

 private:
  friend class Store;
  MergedSubscription(std::shared_ptr<StoreCore> core, std::vector<Stream> streams,
                     MergedCheckpoint after)
      : core_(std::move(core)), streams_(std::move(streams)), checkpoint_(std::move(after)) {}

  std::shared_ptr<StoreCore> core_;
  std::vector<Stream> streams_;
  MergedCheckpoint checkpoint_;
  Deadline outage_deadline_ = Deadline::Infinite();
};

// Delivers one stream's records in order, without gaps.
class Subscription {
 public:
  // Returns the next records, at most 1,000. It returns none if none arrives within `wait`.
  //
  // A call with a `wait` takes at most a second longer, also while the database is away. Such calls
  // return none until the outage has lasted for StoreOptions::timeout, and then fail. So only an
  // empty result of a call without a `wait` proves that you have all records.
  //
  // Fails with kAborted and IsHistoryChanged if the checkpoint is not in the store's history, as
  // after a restore, and with kOutOfRange if compaction has passed it. Subscribe anew then. No
  // failure moves the checkpoint, so call it again after any other.
  absl::StatusOr<std::vector<Record>> Next(Duration wait = Duration::zero());

  // Lies after the last record that Next returned.
  const Checkpoint& checkpoint() const { return checkpoint_; }

 private:
  friend class Store;
  Subscription(MergedSubscription of_one, Checkpoint after)
      : of_one_(std::move(of_one)), checkpoint_(after) {}

  MergedSubscription of_one_;
  Checkpoint checkpoint_;
};

}  // namespace engine::inline libhalo
