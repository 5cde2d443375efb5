// Relay passes HTTP between `halo` and a server of the test, and lets the test interfere.

#pragma once

#include <atomic>
#include <functional>
#include <string>

#include "engine/base/thread.h"

namespace resource_cli {

class Relay {
 public:
  struct Exchange {
    bool IsWrite(const char* method) const {
      return request.starts_with(method) && request.find("?dryRun=") == std::string::npos;
    }

    std::string request;  // The hook may change it.
    std::string server;   // The hook may name another URL for a new connection.
    std::string answer;   // If it is set, the client gets it instead, and the connection ends.
    bool loses_answer = false;
  };
  // The hook runs on the relay's thread, before each request is passed on.
  using Hook = std::function<void(Exchange&)>;

  Relay(std::string server_url, Hook hook);
  ~Relay();

  std::string url() const { return "http://127.0.0.1:" + std::to_string(port_); }
  int connections() const { return connections_; }

 private:
  struct Link;

  void Run();
  bool PassRequest(Link& link);

  const std::string server_url_;
  const Hook hook_;
  const int listener_;
  int port_ = 0;
  std::atomic<int> connections_ = 0;
  std::atomic<bool> is_ending_ = false;
  engine::Thread thread_;
};

}  // namespace resource_cli
