// The flags of a feature that this version does not have: the controller with its policy writer.
// Their values are checked, so that a deployment learns of a mistake early. The server then warns,
// or flag_rules.cc refuses the start.

#pragma once

#include <string>
#include <vector>

#include "api/capability/flag.h"

namespace api {

struct ReservedFlags {
  bool controller = false;
  engine::Duration interval = std::chrono::minutes(5);
  std::string policy_repo_dir;

  // The setters read files. Their errors never quote a secret or a URL.
  std::vector<Flag> Flags();
};

}  // namespace api
