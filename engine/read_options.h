// The options of the reads of a Store (engine/store.h), in all their forms.

#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <stop_token>

#include "engine/checkpoint.h"
#include "engine/freshness.h"

namespace engine::inline libhalo {

struct ReadOptions {
  Freshness freshness = Freshness::kLatest;
  std::optional<Duration> timeout = {};  // It replaces StoreOptions::timeout.
  // A request to stop ends the call with kCancelled, unless its function has begun.
  std::stop_token stop = {};
};

// Selects a page of one key's records.
struct HistoryOptions {
  std::size_t limit = SIZE_MAX;
  // Whether the newest record comes first. Otherwise a page can cost as much as all the key's later
  // records. So can a first page with `until`. Other descending pages cost the same however long
  // the history is.
  bool descending = false;
  // For the next page, set this to Checkpoint::After the last record of this one.
  std::optional<Checkpoint> after = {};
  // The records were written at `since` or later, and before `until`.
  std::optional<Timestamp> since = {};
  std::optional<Timestamp> until = {};
  std::optional<Duration> timeout = {};
};

}  // namespace engine::inline libhalo
