// Enrollment turns a single-use token into a device, in one transaction with its audit entry.

#pragma once

#include "api/control/devices/handlers.h"

namespace api {

// Refuses unknown tokens before they cost a turn at the journal's lock.
class EnrollmentGate final : public Gate {
 public:
  explicit EnrollmentGate(Limiter& limiter) : limiter_(limiter) {}

  bool Claims(Access access, const Request& /*request*/) const override {
    return access == Access::kEnrollment;
  }
  Verdict Admit(Access access, Call& call) override;
  std::optional<Denial> Confirm(Access access, Call& call, const ProvenView& view) override;

 private:
  Limiter& limiter_;
};

Prepared PrepareEnrollment(const Fleet& fleet, const Call& call);

}  // namespace api
