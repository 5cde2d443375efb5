// Ends the sessions, devices, enrollment tokens and requests of users. One thread; never blocks.

#pragma once

#include <string>
#include <vector>

#include "engine/write/command.h"

namespace api {

struct Deprovisioning {
  std::vector<engine::RecordDraft> records;
  int devices = 0;
  int requests = 0;
  // It is false if the users have more of these than one transaction should carry.
  bool is_complete = true;
};

// Fails if the stream of sessions, devices or enrollments is damaged.
absl::StatusOr<Deprovisioning> DraftDeprovisioning(const std::vector<std::string>& canonical_users,
                                                   const std::string& by,
                                                   const engine::DecideContext& context);

}  // namespace api
