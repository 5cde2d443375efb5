#include "api/cli/adapter/session.h"

#include <array>
#include <charconv>
#include <csignal>
#include <cstring>

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "engine/base/deadline.h"
#include "engine/base/disk.h"

namespace api::cli::adapter {
namespace {

// The watchdog keeps only these descriptors.
enum WatchdogDescriptor { kLifeline, kResults, kSignals, kOutput, kErrors, kFirstUnused };

// Calls `visit` with each process of the leader's session but the leader.
template <typename Visitor>
void ForEachMember(pid_t leader, const Visitor& visit) {
  const engine::Fd folder(open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  std::array<char, 8192> entries;
  ssize_t size = 0;
  while ((size = getdents64(folder.get(), entries.data(), entries.size())) > 0) {
    decltype(dirent64::d_reclen) length = 0;
    for (const char* entry = entries.data(); entry < entries.data() + size; entry += length) {
      std::memcpy(&length, entry + offsetof(dirent64, d_reclen), sizeof(length));
      pid_t pid = 0;
      std::from_chars(entry + offsetof(dirent64, d_name), entry + length, pid);
      if (pid > 0 && pid != leader && getsid(pid) == leader) {
        visit(pid);
      }
    }
  }
}

// Returns whether a living member got the signal. The session is checked after the handle is
// opened, so a process that reuses the id gets nothing.
bool SignalMember(pid_t leader, pid_t pid, int number) {
  const engine::Fd handle(static_cast<int>(syscall(SYS_pidfd_open, pid, 0)));
  pollfd ended = {handle.get(), POLLIN, 0};
  return getsid(pid) == leader && poll(&ended, 1, 0) <= 0 &&
         syscall(SYS_pidfd_send_signal, handle.get(), number, nullptr, 0) == 0;
}

// Returns whether a living member got the signal.
bool SignalMembers(pid_t leader, int number) {
  bool found = false;
  ForEachMember(leader, [&](pid_t pid) { found = SignalMember(leader, pid, number) || found; });
  return found;
}

// Blocks until the runner has died, or has closed the lifeline.
void RelayExit(pid_t command) {
  std::array<pollfd, 2> events = {{{kLifeline, POLLIN, 0}, {kSignals, POLLIN, 0}}};
  bool is_heard = true;
  while (is_heard && poll(events.data(), events.size(), -1) > 0 && events[0].revents == 0) {
    signalfd_siginfo received{};
    int status = 0;
    if (read(kSignals, &received, sizeof(received)) > 0 && waitpid(command, &status, WNOHANG) > 0) {
      is_heard = write(kResults, &status, sizeof(status)) > 0;
    }
  }
}

void EndOwnSession(engine::Duration grace) {
  TerminateSession(getpid());
  const auto deadline = engine::Deadline::After(grace);
  while (HasLivingMember(getpid()) && !deadline.HasPassed()) {
    std::array<char, 65536> discarded;
    const bool has_output = read(kOutput, discarded.data(), discarded.size()) > 0;
    const bool has_errors = read(kErrors, discarded.data(), discarded.size()) > 0;
    poll(nullptr, 0, has_output || has_errors ? 0 : 20);
  }
  KillSession(getpid());
}

}  // namespace

bool HasLivingMember(pid_t leader) {
  return SignalMembers(leader, 0);
}

void TerminateSession(pid_t leader) {
  kill(-leader, SIGTERM);
  // Programs such as `timeout` move into a group of their own.
  ForEachMember(leader, [leader](pid_t pid) {
    if (getpgid(pid) != leader) {
      SignalMember(leader, pid, SIGTERM);
    }
  });
}

// It repeats, because the members may fork meanwhile.
void KillSession(pid_t leader) {
  while (SignalMembers(leader, SIGKILL)) {
    poll(nullptr, 0, 5);
  }
  kill(-leader, SIGKILL);
}

void BecomeWatchdog(const WatchdogSetup& setup) {
  sigset_t all;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, nullptr);
  prctl(PR_SET_NAME, "run-watchdog");
  // The copies lie above their places, so that moving one overwrites no other.
  std::array kept = {setup.lifeline, setup.results, signalfd(-1, &all, 0), setup.output,
                     setup.errors};
  for (int& descriptor : kept) {
    descriptor = fcntl(descriptor, F_DUPFD, kFirstUnused);
    if (descriptor < 0) {
      _exit(1);
    }
  }
  pid_t command = -1;
  const int error = setsid() < 0 ? errno : setup.spawn(command);
  for (int place = 0; const int descriptor : kept) {
    dup2(descriptor, place++);
  }
  closefrom(kFirstUnused);
  if (write(kResults, &error, sizeof(error)) > 0) {
    RelayExit(command);
  }
  EndOwnSession(setup.grace);
  _exit(1);
}

}  // namespace api::cli::adapter
