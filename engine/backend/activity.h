// A tool sees through ActivityReader who works on a store, without a heartbeat of its own.

#pragma once

#include <string>
#include <vector>

#include "engine/backend/presence.h"

namespace engine::inline libhalo {

struct LeaseRow {
  std::string name;
  std::string holder;    // It holds the lease, or was the last to hold it.
  Timestamp expires_at;  // A release sets it to its own time.
};

struct Activity {
  Pulse pulse;  // It has no `life`. A data directory tells only the time.
  std::vector<LeaseRow> leases;
};

// The engines of Postgres and of a data directory implement it. Thread-safe.
class ActivityReader {
 public:
  virtual ~ActivityReader() = default;

  // Writes nothing. Blocks, and fails as a read does.
  virtual absl::StatusOr<Activity> ReadActivity(Deadline deadline) = 0;
};

}  // namespace engine::inline libhalo
