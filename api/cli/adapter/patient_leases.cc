#include "api/cli/adapter/patient_leases.h"

#include "engine/base/logging.h"
#include "engine/base/status_message.h"

namespace api::cli::adapter {

absl::StatusOr<engine::LeaseAnswer> PatientLeases::Acquire(const std::string& name,
                                                           const std::string& holder,
                                                           engine::Duration /*ttl*/,
                                                           engine::Deadline deadline) {
  // A renewal follows only the call that has won.
  patient_until_ = engine::Deadline::After(times_.patience, clock_);
  return server_.Acquire(name, holder, times_.ttl, deadline);
}

absl::StatusOr<engine::LeaseAnswer> PatientLeases::Renew(const engine::Fence& term,
                                                         engine::Duration /*ttl*/,
                                                         engine::Deadline deadline) {
  const bool may_fail = !patient_until_.HasPassed();
  if (may_fail) {
    // The term would end together with a call that hangs until the elector's deadline.
    deadline = engine::Deadline::After(deadline.Remaining() * 2 / 3, clock_);
  }
  const auto until = engine::Deadline::After(times_.patience, clock_);
  absl::StatusOr<engine::LeaseAnswer> answer = server_.Renew(term, times_.ttl, deadline);
  if (answer.ok()) {
    patient_until_ = until;
  } else if (may_fail) {
    engine::Log(engine::Severity::kWarning, "could not renew the lease, which has time left",
                {{"lease", term.lease}, {"why", engine::MessageOf(answer.status())}});
    engine::LeaseAnswer granted;
    granted.held = true;
    granted.token = term.token;
    return granted;
  }
  return answer;
}

}  // namespace api::cli::adapter
