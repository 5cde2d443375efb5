// People: who they are and what they may do.

#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "api/dispatch/host.h"

namespace api {

class Sessions;
struct SharedParts;

struct SessionLimits {
  std::chrono::seconds ttl = std::chrono::hours(12);
  std::chrono::seconds idle_timeout = std::chrono::hours(1);  // Zero is no limit.
};

struct PeopleCapability {
  SessionLimits session_limits;
  // If `dev_user` is not empty, every request without a token acts as that user.
  std::string dev_user;
  std::vector<std::string> dev_groups;
  std::vector<std::string> dev_roles;
  bool dev_admin = false;

  std::vector<Flag> Flags();
  const Sessions& Install(Host& host, const SharedParts& shared,
                          const policy::Source* policy) const;
};

}  // namespace api
