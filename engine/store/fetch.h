// Fetch gets a healthy view, and then the records that the caller wants at that view.

#pragma once

#include "engine/store/core.h"

namespace engine::inline libhalo {

struct FetchRequest {
  Lane& lane;
  Deadline deadline;
  Freshness freshness = Freshness::kLatest;
  // Whether the first attempt may take the last view, whatever `freshness` says.
  bool tries_last_view = false;
  // Optional. It reads a page on one of StoreCore::readers, and may outlast the call. Before it
  // returns any record, the call waits as AwaitReplication does.
  std::function<absl::StatusOr<std::vector<Record>>(const View& view)> read_records = {};
  std::stop_token stop = {};
  // Whether `done` gets its view on one of StoreCore::read_threads, where it may block. The call
  // keeps its deadline while it waits for that thread.
  bool needs_thread = false;
};

struct Fetched {
  ViewPtr view;
  std::vector<Record> records = {};
};

// Never blocks. `done` runs once, on any thread, and must not block. It fails as a Call does.
void Fetch(StoreCore& core, FetchRequest request, Store::Callback<absl::StatusOr<Fetched>> done);

absl::StatusOr<Fetched> FetchAndWait(StoreCore& core, FetchRequest request);

// Blocks until no failover to a synchronous standby can take back a record of the view. That takes
// no time without such a standby, and otherwise one commit at most. Fails with kUnavailable.
absl::Status AwaitReplication(StoreCore& core, const View& view);

// Runs `read` on this thread with the latest view, and repeats it and fails as a Call does. So a
// long read takes no thread that subscribers need. `read` must return soon after `has_ended` is
// set, which happens at the deadline and when the store stops.
using LongRead =
    absl::FunctionRef<absl::Status(const View& view, const std::atomic<bool>& has_ended)>;
absl::Status FetchAndRead(StoreCore& core, Deadline deadline, LongRead read);

}  // namespace engine::inline libhalo
