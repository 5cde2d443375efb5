// A ClientCrowd is many clients that each send the same request once, and then keep their
// connections. Unlike HttpLoad, it sends without blocking, and lets the server refuse or close at
// any time.

#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "bench/load/http_load.h"
#include "engine/base/thread.h"

namespace bench {

// One thread. It ends the program if it cannot connect.
class ClientCrowd {
 public:
  enum class Reading { kEverything, kNothing };

  // Connects to the target's first server, and sends nothing yet.
  ClientCrowd(const LoadTarget& target, std::size_t count, const support::HttpRequest& request,
              Reading reading = Reading::kEverything);
  ~ClientCrowd();
  ClientCrowd(const ClientCrowd&) = delete;
  ClientCrowd& operator=(const ClientCrowd&) = delete;

  // Sends and reads on a thread of its own. The clients begin evenly over `ramp`.
  void Start(engine::Duration ramp = {});
  // Ends that thread, and returns how many clients got each status, such as `7 × 200, 1 × 503`.
  std::string Stop();

 private:
  class Client;

  void Run(engine::Duration ramp);

  const std::string request_;
  const Reading reading_;
  std::vector<std::unique_ptr<Client>> clients_;
  std::atomic<bool> is_stopped_ = false;
  engine::Thread thread_;
};

}  // namespace bench
