// PatientLeases carries an elector's term through an outage of the server or of its database.
//
// It asks for a longer lease than the elector does. While enough of that is left, nobody else can
// have the lease, so a renewal that fails counts as granted. It serves one elector, which makes one
// call at a time. Blocks.

#pragma once

#include <string>

#include "api/cli/adapter/lease_times.h"
#include "engine/backend/lease.h"

namespace api::cli::adapter {

class PatientLeases : public engine::Leases {
 public:
  // `server` and `clock` must outlive it.
  PatientLeases(engine::Leases& server, const LeaseTimes& times,
                const engine::Clock& clock = engine::SystemClock())
      : server_(server), times_(times), clock_(clock) {}

  absl::StatusOr<engine::LeaseAnswer> Acquire(const std::string& name, const std::string& holder,
                                              engine::Duration ttl,
                                              engine::Deadline deadline) override;
  absl::StatusOr<engine::LeaseAnswer> Renew(const engine::Fence& term, engine::Duration ttl,
                                            engine::Deadline deadline) override;
  absl::Status Release(const engine::Fence& term, engine::Deadline deadline) override {
    return server_.Release(term, deadline);
  }

 private:
  engine::Leases& server_;
  const LeaseTimes times_;
  const engine::Clock& clock_;
  engine::Deadline patient_until_ = engine::Deadline::After({}, clock_);
};

}  // namespace api::cli::adapter
