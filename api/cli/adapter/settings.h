// Holds the checked flags of `halo adapter run`. All threads of a runner read them.

#pragma once

#include <memory>
#include <string>
#include <vector>

#include "api/cli/adapter/connection.h"
#include "api/cli/adapter/run_counts.h"
#include "api/cli/resources/resource_client.h"

namespace api::cli::adapter {

struct Settings {
  // A term ends a third of the ttl before another can begin, and a command gets half of that.
  engine::Duration time_after_term() const { return lease_ttl / 6; }

  ServerAccess server;
  std::string adapter;
  resources::Kind kind;
  std::string lease;
  std::vector<std::string> command;
  std::size_t parallel = 0;
  engine::Duration timeout = {};
  engine::Duration backoff = {};
  engine::Duration resync = {};
  engine::Duration lease_ttl = {};
  engine::Duration grace_period = {};
  bool ignores_children = false;
  std::shared_ptr<RunCounts> counts = std::make_shared<RunCounts>();
};

}  // namespace api::cli::adapter
