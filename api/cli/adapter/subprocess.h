// Runs an adapter's command. Thread-safe; blocks until the command has ended.

#pragma once

#include <functional>
#include <string>
#include <vector>

#include <absl/status/status.h>

#include "engine/base/clock.h"

namespace api::cli::adapter {

inline constexpr char kTimedOutReason[] = "TimedOut";

struct Invocation {
  std::vector<std::string> argv;
  std::string input;
  std::string action;
  std::string fence;
  engine::Duration timeout;
  engine::Duration grace;              // This much time lies between SIGTERM and SIGKILL.
  std::function<bool()> may_continue;  // It is asked every 20 ms.
};

struct RunResult {
  bool ok() const { return reason.empty(); }

  // These two describe a failure as a condition does.
  std::string reason = {};
  std::string message = {};
  std::string output = {};
};

// Runs the program without a shell and without Halo's credentials, in a new session. The whole
// session is killed when the call returns or this process dies.
RunResult RunCommand(Invocation invocation);

// Fails unless `program` is an executable file, either as a path or in PATH.
absl::Status CheckExecutable(const std::string& program);

}  // namespace api::cli::adapter
