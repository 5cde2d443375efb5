// Mirror keeps the tables of the schema `halo_mirror` current (docs/fleet/sql-mirror.md), on the
// replica that holds the lease `mirror`. No request, start or readiness check waits for it.

#pragma once

#include <atomic>

#include "api/dispatch/host.h"
#include "api/replica/leader_job.h"
#include "engine/backend/sql_session.h"

namespace api::mirror {

// Thread-safe; never blocks.
class Mirror {
 public:
  explicit Mirror(engine::SqlConnector connect) : connect_(std::move(connect)) {}

  // Campaigns for the lease until the host ends, which the mirror must outlive. Call it once.
  void Start(Host& host);
  // Call it only while the host lives.
  void AddMetrics(Samples& samples) const;

 private:
  class Leadership;

  const engine::SqlConnector connect_;
  std::atomic<const LeaderJob*> job_ = nullptr;
  // The tables have all that was committed before this time (Clock::SinceBoot). It is zero outside
  // of a term.
  std::atomic<engine::Duration> current_at_ = engine::Duration::zero();
  std::atomic<std::uint64_t> errors_ = 0;
  std::atomic<std::uint64_t> refills_ = 0;
};

}  // namespace api::mirror
