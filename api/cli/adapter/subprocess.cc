#include "api/cli/adapter/subprocess.h"

#include <array>
#include <charconv>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <optional>
#include <sstream>

#include <absl/strings/str_format.h>
#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "api/cli/resources/masking.h"
#include "api/cli/terminal.h"
#include "engine/base/deadline.h"
#include "engine/base/disk.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"

namespace api::cli::adapter {
namespace {

// A report of 1 MiB has room for this much data and for the messages of a later failure.
constexpr std::size_t kMaxOutputBytes = std::size_t{512} << 10;
constexpr std::size_t kMaxErrorBytes = std::size_t{16} << 20;
constexpr std::size_t kReportedErrorBytes = 2000;
// The text before the reported part shows whether that part begins inside a password.
constexpr std::size_t kKeptErrorBytes = 4 * kReportedErrorBytes;

struct Pipe {
  bool Open() {
    std::array<int, 2> ends = {-1, -1};
    const bool is_open = pipe2(ends.data(), O_CLOEXEC) == 0;
    reader = engine::Fd(ends[0]);
    writer = engine::Fd(ends[1]);
    return is_open;
  }

  engine::Fd reader;
  engine::Fd writer;
};

// Capture keeps the end of what a command writes to one descriptor.
struct Capture {
  bool Open() { return pipe.Open() && fcntl(pipe.reader.get(), F_SETFL, O_NONBLOCK) == 0; }
  bool IsFlooded() const { return total_bytes > max_bytes; }

  void Drain() {
    std::array<char, 65536> buffer;
    ssize_t size = 0;
    while (!IsFlooded() && (size = read(pipe.reader.get(), buffer.data(), buffer.size())) > 0) {
      total_bytes += static_cast<std::size_t>(size);
      text.append(buffer.data(), static_cast<std::size_t>(size));
      text.erase(0, text.size() - std::min(text.size(), kept_bytes));
    }
    if (size == 0 || IsFlooded()) {
      pipe.reader = engine::Fd();
    }
  }

  std::size_t max_bytes;
  std::size_t kept_bytes;
  std::size_t total_bytes = 0;
  std::string text = {};
  Pipe pipe = {};
};

// Calls `visit` with each process of the leader's session but the leader. It allocates nothing.
// REQUIRES: `leader` is this process or its unreaped child, so no other session can have that id.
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

// Repeats until all members have ended, because they may fork meanwhile. The leader dies last.
void KillSession(pid_t leader) {
  for (bool found = true; found; poll(nullptr, 0, found ? 5 : 0)) {
    found = false;
    ForEachMember(leader, [&](pid_t pid) { found = SignalMember(leader, pid, SIGKILL) || found; });
  }
  kill(-leader, SIGKILL);
}

// The watchdog leads a new session, starts the command in it, and kills the session when the
// runner's end of `lifeline` closes. PR_SET_PDEATHSIG would miss the command's children. It writes
// two ints to `results`: the errno of the start, and the wait status. It allocates nothing.
template <typename Spawner>
[[noreturn]] void BecomeWatchdog(int lifeline, int results, bool kills, const Spawner& spawn) {
  sigset_t all;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, nullptr);
  prctl(PR_SET_NAME, "run-watchdog");
  if (setsid() < 0 || dup2(lifeline, 0) < 0 || dup2(results, 1) < 0 ||
      dup2(signalfd(-1, &all, 0), 2) < 0) {
    _exit(1);
  }
  pid_t child = -1;
  const int error = spawn(child);
  closefrom(3);
  std::array<pollfd, 2> events = {{{0, POLLIN, 0}, {2, POLLIN, 0}}};
  bool is_watching = write(1, &error, sizeof(error)) > 0;
  while (is_watching && poll(events.data(), events.size(), -1) > 0 && events[0].revents == 0) {
    signalfd_siginfo received{};
    int status = 0;
    if (read(2, &received, sizeof(received)) > 0 && waitpid(child, &status, WNOHANG) > 0) {
      is_watching = write(1, &status, sizeof(status)) > 0;
    }
  }
  if (kills) {
    KillSession(getpid());
  }
  _exit(1);
}

std::vector<std::string> EnvironmentOf(const Invocation& invocation) {
  std::vector<std::string> variables = {"HALO_ACTION=" + invocation.action,
                                        "HALO_FENCE=" + invocation.fence};
  for (char** next = environ; *next != nullptr; ++next) {
    const std::string_view name(*next, std::strcspn(*next, "="));
    if (GUARD("adapter.no-token", name != "HALO_TOKEN" && name != "HALO_SESSION") &&
        name != "HALO_ACTION" && name != "HALO_FENCE") {
      variables.emplace_back(*next);
    }
  }
  return variables;
}

std::vector<char*> NullTerminated(std::vector<std::string>& texts) {
  std::vector<char*> pointers(texts.size() + 1);
  std::ranges::transform(texts, pointers.begin(), [](std::string& text) { return text.data(); });
  return pointers;
}

class Subprocess {
 public:
  explicit Subprocess(Invocation invocation) : invocation_(std::move(invocation)) {}

  ~Subprocess() {
    if (watchdog_ <= 0) {
      return;
    }
    KillSession(watchdog_);
    siginfo_t ended{};
    waitid(P_PID, static_cast<id_t>(watchdog_), &ended, WEXITED | WNOWAIT);
    // A runner that is process 1 also inherits the children of the command.
    ForEachMember(watchdog_, [](pid_t pid) { waitpid(pid, nullptr, WNOHANG); });
    while (waitpid(-watchdog_, nullptr, 0) > 0) {
    }
  }

  RunResult Run() {
    if (const int error = Start(); error != 0) {
      return Failure("NotStarted", absl::StrFormat("could not start: %s", std::strerror(error)));
    }
    const auto deadline = engine::Deadline::After(invocation_.timeout);
    while (true) {
      const bool has_ended = Poll();
      if (GUARD_AGAINST("adapter.flood", output_.IsFlooded() || errors_.IsFlooded())) {
        return Stop("TooMuchOutput", output_.IsFlooded() ? "wrote over 512 KiB to standard output"
                                                         : "wrote over 16 MiB to standard error");
      }
      if (has_ended) {
        return ResultOfExit(*wait_status_);
      }
      if (!GUARD("adapter.ends-with-term", invocation_.may_continue())) {
        return Stop("Stopped", "was stopped");
      }
      if (deadline.HasPassed()) {
        const std::chrono::duration<double> seconds = invocation_.timeout;
        return Stop(kTimedOutReason, absl::StrFormat("timed out after %gs", seconds.count()));
      }
    }
  }

 private:
  // Returns zero or an errno.
  int Start() {
    const engine::Fd input(memfd_create("input", MFD_CLOEXEC));
    const std::string& text = invocation_.input;
    if (input.get() < 0 || !lifeline_.Open() || !results_.Open() || !output_.Open() ||
        !errors_.Open()) {
      return errno;
    }
    if (pwrite(input.get(), text.data(), text.size(), 0) != std::ssize(text)) {
      return ENOMEM;
    }
    const int error = Spawn(input);
    output_.pipe.writer = engine::Fd();
    errors_.pipe.writer = engine::Fd();
    results_.writer = engine::Fd();
    return error != 0 ? error : ReadResult().value_or(ECHILD);
  }

  // Returns nothing if the watchdog has died.
  std::optional<int> ReadResult() const {
    int result = 0;
    return read(results_.reader.get(), &result, sizeof(result)) > 0 ? std::optional(result)
                                                                    : std::nullopt;
  }

  int Spawn(const engine::Fd& input) {
    posix_spawn_file_actions_t files;
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_adddup2(&files, input.get(), 0);
    posix_spawn_file_actions_adddup2(&files, output_.pipe.writer.get(), 1);
    posix_spawn_file_actions_adddup2(&files, errors_.pipe.writer.get(), 2);
    posix_spawn_file_actions_addclosefrom_np(&files, 3);
    posix_spawnattr_t attributes;
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
    sigset_t signals;
    sigemptyset(&signals);
    posix_spawnattr_setsigmask(&attributes, &signals);
    sigfillset(&signals);
    posix_spawnattr_setsigdefault(&attributes, &signals);
    std::vector<std::string> variables = EnvironmentOf(invocation_);
    const std::vector<char*> argv = NullTerminated(invocation_.argv);
    const std::vector<char*> envp = NullTerminated(variables);
    const bool kills = GUARD_AGAINST("adapter.watchdog", true);
    watchdog_ = fork();
    if (watchdog_ == 0) {
      BecomeWatchdog(lifeline_.reader.get(), results_.writer.get(), kills, [&](pid_t& child) {
        return posix_spawnp(&child, argv[0], &files, &attributes, argv.data(), envp.data());
      });
    }
    const int error = watchdog_ < 0 ? errno : 0;
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&files);
    return error;
  }

  // Returns whether the command has ended.
  bool Poll() {
    std::array<pollfd, 3> events = {{{results_.reader.get(), POLLIN, 0},
                                     {output_.pipe.reader.get(), POLLIN, 0},
                                     {errors_.pipe.reader.get(), POLLIN, 0}}};
    poll(events.data(), events.size(), 20);
    if (!wait_status_ && events[0].revents != 0) {
      wait_status_ = ReadResult().value_or(SIGKILL);
    }
    output_.Drain();
    errors_.Drain();
    return wait_status_.has_value();
  }

  RunResult Stop(const char* reason, const std::string& what) {
    kill(-watchdog_, SIGTERM);
    // Programs such as `timeout` move into a group of their own.
    ForEachMember(watchdog_, [this](pid_t pid) {
      if (getpgid(pid) != watchdog_) {
        SignalMember(watchdog_, pid, SIGTERM);
      }
    });
    const auto deadline = engine::Deadline::After(invocation_.grace);
    while (!Poll() && !deadline.HasPassed()) {
    }
    return Failure(reason, what);
  }

  RunResult ResultOfExit(int status) const {
    if (WIFSIGNALED(status)) {
      return Failure("Failed", absl::StrFormat("was killed by signal %d", WTERMSIG(status)));
    }
    return status == 0 ? RunResult{.output = output_.text}
                       : Failure("Failed", absl::StrFormat("exited with %d", WEXITSTATUS(status)));
  }

  RunResult Failure(const char* reason, const std::string& what) const {
    std::string_view end = errors_.text;
    const std::size_t cut = end.size() - std::min(end.size(), kReportedErrorBytes);
    end.remove_prefix(GUARD("adapter.cut-password", cut == 0)
                          ? cut
                          : resources::MoveCutPastPassword(errors_.text, cut));
    const std::string said = PrintableLines(engine::Trim(end, " \t\r\n"));
    return {reason, "the command " + what + (said.empty() ? "" : ": ") + said};
  }

  Invocation invocation_;
  Pipe lifeline_;
  Pipe results_;
  Capture output_{kMaxOutputBytes, kMaxOutputBytes};
  Capture errors_{kMaxErrorBytes, kKeptErrorBytes};
  pid_t watchdog_ = -1;
  std::optional<int> wait_status_;
};

}  // namespace

RunResult RunCommand(Invocation invocation) {
  return Subprocess(std::move(invocation)).Run();
}

absl::Status CheckExecutable(const std::string& program) {
  const bool is_path = program.find('/') != std::string::npos;
  const char* variable = std::getenv("PATH");
  std::istringstream folders(is_path ? "." : variable == nullptr ? "/bin:/usr/bin" : variable);
  for (std::string folder; std::getline(folders, folder, ':');) {
    const std::filesystem::path file = std::filesystem::path(folder) / program;
    std::error_code ignored;
    if (std::filesystem::is_regular_file(file, ignored) && access(file.c_str(), X_OK) == 0) {
      return absl::OkStatus();
    }
  }
  return absl::NotFoundError(
      absl::StrFormat("%s is not an executable file%s", program, is_path ? "" : " in PATH"));
}

}  // namespace api::cli::adapter
