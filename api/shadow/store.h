// ShadowStore keeps the budget, the accepted jobs and the pairs of halo-shadow
// (docs/reference/halo-shadow.md).
//
// A job is queued, then started, and ends as a pair or as lost. Only a queued job can pass to
// another worker, so one reservation never pays for two runs. Amounts are billionths of a dollar.
//
// Thread-safe. Every call blocks; on a database it ends by the deadline.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/base/deadline.h"

namespace api::shadow {

// No amount, cap or total spend is larger, so that the sum of three cannot overflow.
inline constexpr std::int64_t kMaxShadowAmount = 2'000'000'000'000'000'000;

struct ShadowJob {
  std::string id;
  std::string experiment;
  std::int64_t reserved = 0;
  std::string payload = {};  // One line. The store keeps it only while the job is queued.
};

struct ShadowPair {
  std::string id;
  engine::Timestamp time;
  std::string row;  // One line.
  std::int64_t cost = 0;
};

struct ShadowTotals {
  std::int64_t spent = 0;
  std::int64_t reserved = 0;

  bool Admits(std::int64_t amount, std::int64_t cap) const {
    return spent + reserved + amount <= cap;
  }
};

class ShadowStore {
 public:
  using MaybeJob = absl::StatusOr<std::optional<ShadowJob>>;
  enum class Settlement { kCharged, kAlreadyCharged };

  virtual ~ShadowStore() = default;

  virtual absl::StatusOr<ShadowTotals> Totals(engine::Deadline deadline) = 0;
  // Stores the job with its reservation. Returns false, and changes nothing, if it passes the cap.
  virtual absl::StatusOr<bool> Reserve(const ShadowJob& job, std::int64_t cap,
                                       engine::Deadline deadline) = 0;
  // Returns false if this worker no longer holds the job. It may be repeated after an error.
  virtual absl::StatusOr<bool> Start(const std::string& id, engine::Deadline deadline) = 0;
  // Atomically stores the pair, frees the reservation and charges the cost. For a job that was
  // charged as lost, the cost replaces that charge. It may be repeated after an error.
  virtual absl::StatusOr<Settlement> Settle(const ShadowPair& pair, engine::Deadline deadline) = 0;

  // Renews this worker's hold on the jobs. A job that is not renewed becomes abandoned.
  virtual absl::Status Heartbeat(const std::vector<std::string>& ids,
                                 engine::Deadline deadline) = 0;
  // Abandons all jobs of this worker now.
  virtual absl::Status HandOver(engine::Deadline deadline) = 0;
  // Takes over one abandoned job that is still queued.
  virtual MaybeJob Adopt(engine::Deadline deadline) = 0;
  // Records a job as lost, and charges its reservation if it was started; `reserved` of the result
  // is the charge. It takes this worker's job `id`, or if `id` is empty, one abandoned job that
  // nobody will run.
  virtual MaybeJob ChargeLost(const std::string& id, engine::Deadline deadline) = 0;

  // Removes older pairs and records of lost jobs. Returns the number of pairs.
  virtual absl::StatusOr<std::int64_t> Prune(engine::Timestamp before) = 0;

  // These let the caller check the clock before it prunes. A missing checkpoint is an empty text.
  virtual absl::StatusOr<engine::Timestamp> Now(engine::Deadline deadline) = 0;
  virtual absl::StatusOr<std::string> LoadClockCheckpoint(engine::Deadline deadline) = 0;
  virtual absl::Status SaveClockCheckpoint(const std::string& text, engine::Deadline deadline) = 0;
};

}  // namespace api::shadow
