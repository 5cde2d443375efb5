// CompactionLagMonitor measures how far compaction is behind. It asks the store and not the
// compactor, so it also notices one that is stuck, paused or running nowhere.

#pragma once

#include "api/common/samples.h"
#include "engine/base/ticker.h"
#include "engine/compaction/retention_record.h"

namespace api {

// Returns for how many seconds the oldest record above the floor has been due, or 0. Blocks.
absl::StatusOr<double> MeasureCompactionLag(engine::Journal& journal,
                                            const engine::StreamTail& tail,
                                            engine::Duration retention, engine::Timestamp now);

// It measures once a minute, and keeps its last values while the store is away. Thread-safe.
class CompactionLagMonitor {
 public:
  // Both must outlive it.
  CompactionLagMonitor(engine::Journal& journal, const engine::RetentionRecord& retentions);

  void AddSamples(Samples& samples) const;

 private:
  absl::Status Measure();

  engine::Journal& journal_;
  const engine::RetentionRecord& retentions_;
  mutable engine::Mutex mutex_;
  std::map<engine::StreamId, double> seconds_ ABSL_GUARDED_BY(mutex_);
  engine::Ticker ticker_;
};

}  // namespace api
