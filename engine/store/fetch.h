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
  // Optional. It may block, and may still run after the call has ended.
  std::function<absl::StatusOr<std::vector<Record>>(const View& view)> read_records = {};
};

struct Fetched {
  ViewPtr view;
  std::vector<Record> records = {};
};

// Never blocks. `done` runs once, on any thread, and must not block. It fails as a Call does.
void Fetch(StoreCore& core, FetchRequest request, Store::Callback<absl::StatusOr<Fetched>> done);

absl::StatusOr<Fetched> FetchAndWait(StoreCore& core, FetchRequest request);

}  // namespace engine::inline libhalo
