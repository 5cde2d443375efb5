// Holds the checked flags of `halo adapter run`. All threads of a runner read them.

#pragma once

#include <memory>
#include <string>
#include <vector>

#include "api/cli/adapter/connection.h"
#include "api/cli/adapter/lease_times.h"
#include "api/cli/adapter/run_counts.h"
#include "api/cli/resources/resource_client.h"

namespace api::cli::adapter {

struct Settings {
  ServerAccess server;
  std::string adapter;
  resources::Kind kind;
  std::string lease;
  std::vector<std::string> command;
  std::size_t parallel = 0;
  engine::Duration timeout = {};
  engine::Duration backoff = {};
  engine::Duration resync = {};
  LeaseTimes lease_times;
  bool ignores_children = false;
  std::shared_ptr<RunCounts> counts = std::make_shared<RunCounts>();
};

}  // namespace api::cli::adapter
