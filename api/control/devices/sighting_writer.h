// SightingWriter: stores in batches when devices were last seen, so that no request waits for it.

#pragma once

#include <string>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "api/replica/store.h"
#include "projections/devices/devices.h"

namespace api {

// Thread-safe; never blocks. Sightings of the last second are lost when the server stops.
class SightingWriter {
 public:
  explicit SightingWriter(Store& store);

  void Note(const projections::DeviceEntry& device, engine::Timestamp now);

 private:
  using Batch = std::vector<std::pair<std::string, engine::Timestamp>>;

  Batch TakeBatch();
  void Flush();

  Store& store_;
  engine::Mutex mutex_;
  // When each device, known by the position of its record, was last put in the queue.
  absl::flat_hash_map<engine::Position, engine::Timestamp> noted_ ABSL_GUARDED_BY(mutex_);
  engine::Timestamp pruned_ ABSL_GUARDED_BY(mutex_);
  Batch queue_ ABSL_GUARDED_BY(mutex_);
  Ticker ticker_;
};

}  // namespace api
