#include "api/cli/adapter/reaper.h"

#include <csignal>

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace api::cli::adapter {
namespace {

[[noreturn]] void ReapUntilExitOf(pid_t runner, const sigset_t& signals) {
  while (true) {
    siginfo_t received{};
    const int number = sigwaitinfo(&signals, &received);
    // The terminal sends Ctrl-C to both processes, but a hangup only to this one.
    if (number == SIGHUP || (number > 0 && number != SIGCHLD && received.si_code != SI_KERNEL)) {
      kill(runner, number);
    }
    int status = 0;
    for (pid_t ended = 0; (ended = waitpid(-1, &status, WNOHANG)) > 0;) {
      if (ended == runner) {
        _exit(WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
      }
    }
  }
}

}  // namespace

void LeaveOrphansToReaper() {
  std::signal(SIGCHLD, SIG_DFL);  // If the parent ignored it, exit codes would be lost.
  int is_subreaper = 0;
  prctl(PR_GET_CHILD_SUBREAPER, &is_subreaper);
  if (getpid() != 1 && is_subreaper == 0) {
    return;
  }
  sigset_t signals;
  sigset_t before;
  sigemptyset(&signals);
  for (const int number : {SIGTERM, SIGINT, SIGHUP, SIGCHLD}) {
    sigaddset(&signals, number);
  }
  sigprocmask(SIG_BLOCK, &signals, &before);
  const pid_t runner = fork();
  if (runner > 0) {
    ReapUntilExitOf(runner, signals);
  }
  if (runner == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
  }
  sigprocmask(SIG_SETMASK, &before, nullptr);
}

}  // namespace api::cli::adapter
