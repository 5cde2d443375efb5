// Notifier plans and delivers the notices of one channel, while this replica holds the lease
// `notify-<channel>`. It needs neither the controller's ticks nor its evidence.

#pragma once

#include <atomic>
#include <set>

#include "api/control/controller/seams.h"
#include "api/policy/source.h"
#include "api/replica/leader_job.h"

namespace api::controller {

// Thread-safe. `store` and the policy must outlive it. Destruction cancels a delivery.
class Notifier {
 public:
  struct Settings {
    std::string channel;
    Channel send;
    std::set<std::string> topics;  // It acts on `requests`, `decisions` and `budgets`.
    const policy::Source* policy = nullptr;
    engine::Duration lease_ttl = engine::kDefaultLeaseTtl;
  };

  Notifier(Store& store, Settings settings);

  void AddMetrics(Samples& samples) const;

 private:
  class Leadership;

  void Lead(engine::Term& term);

  Store& store_;
  const Settings settings_;
  // The stream `requests` ended here when the server started.
  const engine::Position start_;
  std::atomic<std::uint64_t> rounds_ = 0;
  std::atomic<std::uint64_t> errors_ = 0;
  LeaderJob job_;  // It is last because its thread uses the other members.
};

}  // namespace api::controller
