// People: who they are and what they may do.

#pragma once

#include <string>
#include <vector>

#include "api/dispatch/host.h"

namespace api {

struct PeopleCapability {
  // If `dev_user` is not empty, every request without a token acts as that user.
  std::string dev_user;
  std::vector<std::string> dev_groups;
  std::vector<std::string> dev_roles;
  bool dev_admin = false;

  std::vector<Flag> Flags();
  absl::Status Install(Host& host) const;
};

}  // namespace api
