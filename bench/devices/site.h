// Site: two server processes on one Postgres database, with enrolled devices.
// Every function blocks, and ends the program on an error.

#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "bench/support/clients.h"
#include "tests/support/halo_server.h"

namespace bench {

struct EnrolledDevice {
  std::string id;
  std::string token;
};

EnrolledDevice EnrollDevice(support::HttpClient& client);
void RevokeDevice(support::HttpClient& client, const EnrolledDevice& device);
void AskForRing(support::HttpClient& client, const EnrolledDevice& device);
void SendHostReport(support::HttpClient& client, const EnrolledDevice& device);

struct Site {
  // With a `session_key`, the servers accept the sessions that it seals.
  explicit Site(std::size_t device_count, const std::string& session_key = "",
                std::vector<std::string> flags = {});

  // Calls `step` with each number below `count`, on 64 connections to both replicas.
  void InParallel(std::size_t count,
                  const std::function<void(support::HttpClient&, std::size_t)>& step) const;

  std::unique_ptr<support::TestStore> store;
  std::vector<std::unique_ptr<support::HaloServer>> replicas;
  std::vector<EnrolledDevice> devices;
};

// The policy of the demo.
std::string SitePolicy();

}  // namespace bench
