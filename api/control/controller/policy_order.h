// PolicyOrder keeps a new leader from acting on a policy that its predecessor had already replaced.
// Going back would forget halts and actions, and going forward again would repeat them. One thread.

#pragma once

#include "api/control/controller/records.h"
#include "api/policy/policy.h"

namespace api::controller {

class PolicyOrder {
 public:
  // Records that a tick uses `policy`, or fails if the tick should wait for a newer one.
  absl::Status Admit(Records& records, const policy::Policy& policy, const engine::Clock& clock);

 private:
  // It is set while this leader waits.
  std::optional<engine::Deadline> patience_;
};

}  // namespace api::controller
