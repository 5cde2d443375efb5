// The controller, which judges experiments and rollouts on the replica that holds its lease, and
// the notifications of requests, decisions and budgets.

#pragma once

#include <set>

#include "api/control/controller/options.h"
#include "api/dispatch/host.h"
#include "api/policy/watcher.h"

namespace api {

struct SharedParts;

struct ControllerCapability {
  bool is_enabled = false;
  controller::Options options;
  // These are the events that each channel gets.
  std::set<std::string> slack_topics = {"verdicts"};
  std::set<std::string> webhook_topics = {"verdicts"};

  // Whether a channel gets events that need no controller.
  bool has_notices() const;
  std::vector<Flag> Flags();
  // Refuses a clone's settings before the store is opened. Fails as Options::Apply does.
  absl::Status Check() const;
  absl::Status Install(Host& host, const SharedParts& shared, const policy::Watcher* watcher) const;
};

}  // namespace api
