// Monitor serves a runner's /healthz, /readyz and /metrics on a thread of its own. It never calls
// the server, so it also answers while that is away. Thread-safe.

#pragma once

#include <functional>
#include <memory>
#include <string>

#include <absl/status/status.h>

#include "api/cli/adapter/run_counts.h"
#include "api/common/samples.h"
#include "api/http/transport.h"

namespace api::cli::adapter {

struct RunnerState {
  std::string why_not_ready = "the runner is starting";  // It is empty while the runner is ready.
  bool is_leading = false;
};

class Monitor {
 public:
  explicit Monitor(std::shared_ptr<const RunCounts> counts);

  // Call it at most once. Fails as Transport::Listen does. The thread takes no signal to stop.
  absl::Status Listen(const std::string& host_and_port);

  // From now on `source` tells the state. It must not block.
  void Follow(std::function<RunnerState()> source);

 private:
  RunnerState State();
  Samples Collect();

  const std::shared_ptr<const RunCounts> counts_;
  engine::Mutex mutex_;
  std::function<RunnerState()> source_ ABSL_GUARDED_BY(mutex_);
  Router router_;
  std::unique_ptr<Transport> transport_;
};

}  // namespace api::cli::adapter
