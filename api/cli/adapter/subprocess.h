// Runs an adapter's command. Thread-safe; blocks until its processes and their output have ended.

#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/base/clock.h"

namespace api::cli::adapter {

inline constexpr char kTimedOutReason[] = "TimedOut";

struct Invocation {
  std::vector<std::string> argv;
  std::string input;
  std::vector<std::string> secrets = {};  // No message may show these.
  std::string action;
  std::string fence;
  engine::Duration timeout;
  // This much time lies between SIGTERM and SIGKILL. The second applies once the lease is lost.
  engine::Duration grace;
  engine::Duration grace_without_lease;
  // These two are asked every 20 ms.
  std::function<bool()> may_continue;
  std::function<bool()> has_lease;
  // These two get what the command writes, as it arrives. They must not block.
  std::function<void(std::string_view)> on_output = {};
  std::function<void(std::string_view)> on_errors = {};
};

struct RunResult {
  bool ok() const { return reason.empty(); }
  // Makes this a failure, whose message is `what` and the end of both outputs.
  void Fail(const char* why, std::string what);

  // These two describe a failure as a condition does. The message has its secrets masked.
  std::string reason = {};
  std::string message = {};
  // These two are not masked. The second is only the end of standard error.
  std::string output = {};
  std::string errors = {};
  std::vector<std::string> secrets = {};  // They are those of the invocation.
};

// Tools from Windows print such a mark before their JSON. Never blocks.
std::string_view WithoutByteOrderMark(std::string_view output);

// Runs the program without a shell and without Halo's credentials, in a new session. The whole
// session ends before the call returns, and also if this process dies.
RunResult RunCommand(Invocation invocation);

}  // namespace api::cli::adapter
