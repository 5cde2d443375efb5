// Holds the checked flags of `halo adapter run`. All threads of a runner read them.

#pragma once

#include <string>
#include <vector>

#include "api/cli/resources/resource_client.h"

namespace api::cli::adapter {

struct Settings {
  TransferRequest server;  // It has the credential, and its URL is the server's root.
  std::string adapter;
  resources::Kind kind;
  std::string lease;
  std::vector<std::string> command;
  std::size_t parallel = 0;
  engine::Duration timeout = {};
  engine::Duration backoff = {};
  engine::Duration resync = {};
  engine::Duration lease_ttl = {};
};

}  // namespace api::cli::adapter
