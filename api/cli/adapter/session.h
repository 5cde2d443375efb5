// A command runs in a session of its own, whose leader is a watchdog. These functions reach all
// processes of such a session. They allocate nothing, so a forked child may call them.
//
// REQUIRES: `leader` is this process or its unreaped child, so no other session can have that id.

#pragma once

#include <functional>

#include <sys/types.h>

#include "engine/base/clock.h"

namespace api::cli::adapter {

// Returns whether a process besides the leader still runs.
bool HasLivingMember(pid_t leader);

// Sends SIGTERM to each process once.
void TerminateSession(pid_t leader);

// Blocks until all members have ended. The leader dies last.
void KillSession(pid_t leader);

struct WatchdogSetup {
  // The session ends when the other end of this pipe closes, which the runner's death does.
  int lifeline;
  // The watchdog writes two ints here: the errno of the start, and the command's wait status.
  int results;
  // It keeps the command's two pipes readable, so that the runner's death sends no SIGPIPE.
  int output;
  int errors;
  engine::Duration grace;  // This much time lies between its SIGTERM and its SIGKILL.
  std::function<int(pid_t& command)> spawn;  // It returns zero or an errno.
};

// Leads a new session, and starts the command in it. PR_SET_PDEATHSIG would miss the command's
// children.
[[noreturn]] void BecomeWatchdog(const WatchdogSetup& setup);

}  // namespace api::cli::adapter
