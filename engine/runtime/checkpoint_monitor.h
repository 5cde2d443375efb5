// CheckpointMonitor runs the CheckpointWriter while this replica holds its lease. On every replica
// it looks for the faults that a writer has reported, and replays what a wrong checkpoint touched.

#pragma once

#include "engine/runtime/runtime.h"

namespace engine::inline libhalo {

// Thread-safe. It works on its own threads. While all streams are short and sound, it takes the
// lease only after every 120 intervals, to verify them, and asks the store nothing in between.
class CheckpointMonitor {
 public:
  // Blocks for the first look, so that no wrong state is served. `runtime` must outlive the object.
  CheckpointMonitor(Runtime& runtime, std::vector<StreamId> streams, CheckpointOptions options,
                    Duration lease_ttl);

  // Returns how many streams have a reported fault.
  std::size_t faults() const { return faults_; }
  void RequestStop() { elector_.RequestStop(); }

 private:
  bool HasWork() const;
  void Lead(Term& term);
  absl::Status CheckFaults();

  Runtime& runtime_;
  const std::vector<StreamId> streams_;
  const CheckpointOptions options_;
  std::atomic<std::size_t> faults_ = 0;
  // Counts the ticker's looks since this replica's writer last ran. The start is no such run.
  std::atomic<std::uint64_t> looks_since_run_ = 1;
  Elector elector_;
  std::optional<Ticker> ticker_;
};

}  // namespace engine::inline libhalo
