#include "api/cli/adapter/subprocess.h"

#include <array>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <sstream>

#include <absl/strings/str_format.h>
#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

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
constexpr std::size_t kKeptErrorBytes = 2000;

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

// The watchdog leads the command's process group, and kills it when the runner's end of the pipe
// closes. PR_SET_PDEATHSIG would miss the command's children. It makes system calls only.
[[noreturn]] void BecomeWatchdog(int lifeline, bool kills) {
  sigset_t all;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, nullptr);
  prctl(PR_SET_NAME, "run-watchdog");
  if (setpgid(0, 0) == 0 && dup2(lifeline, 0) == 0) {
    closefrom(1);
    char byte = 0;
    if (read(0, &byte, 1) <= 0 && kills) {
      kill(0, SIGKILL);
    }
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
    Signal(SIGKILL);
    if (child_ > 0) {
      waitpid(child_, nullptr, 0);
    }
    // A runner that is process 1 also inherits the children of the command.
    while (group_ > 0 && waitpid(-group_, nullptr, 0) > 0) {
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
        return ResultOfExit();
      }
      if (!GUARD("adapter.ends-with-term", invocation_.may_continue())) {
        return Stop("Stopped", "was stopped");
      }
      if (deadline.HasPassed()) {
        const std::chrono::duration<double> seconds = invocation_.timeout;
        return Stop("TimedOut", absl::StrFormat("timed out after %gs", seconds.count()));
      }
    }
  }

 private:
  // Returns zero or an errno.
  int Start() {
    const engine::Fd input(memfd_create("input", MFD_CLOEXEC));
    const std::string& text = invocation_.input;
    if (input.get() < 0 || !lifeline_.Open() || !output_.Open() || !errors_.Open()) {
      return errno;
    }
    if (pwrite(input.get(), text.data(), text.size(), 0) != std::ssize(text)) {
      return ENOMEM;
    }
    const bool kills = GUARD_AGAINST("adapter.watchdog", true);
    group_ = fork();
    if (group_ == 0) {
      BecomeWatchdog(lifeline_.reader.get(), kills);
    }
    if (group_ < 0 || setpgid(group_, group_) != 0) {
      return errno;
    }
    const int error = Spawn(input);
    output_.pipe.writer = engine::Fd();
    errors_.pipe.writer = engine::Fd();
    exit_handle_ = engine::Fd(static_cast<int>(syscall(SYS_pidfd_open, child_, 0)));
    return error;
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
    posix_spawnattr_setflags(
        &attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
    posix_spawnattr_setpgroup(&attributes, group_);
    sigset_t signals;
    sigemptyset(&signals);
    posix_spawnattr_setsigmask(&attributes, &signals);
    sigfillset(&signals);
    posix_spawnattr_setsigdefault(&attributes, &signals);
    std::vector<std::string> variables = EnvironmentOf(invocation_);
    const std::vector<char*> argv = NullTerminated(invocation_.argv);
    const int error = posix_spawnp(&child_, argv[0], &files, &attributes, argv.data(),
                                   NullTerminated(variables).data());
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&files);
    return error;
  }

  // Returns whether the command has ended. It is not reaped, so no other process gets its id.
  bool Poll() {
    std::array<pollfd, 3> events = {{{exit_handle_.get(), POLLIN, 0},
                                     {output_.pipe.reader.get(), POLLIN, 0},
                                     {errors_.pipe.reader.get(), POLLIN, 0}}};
    poll(events.data(), events.size(), 20);
    waitid(P_PID, static_cast<id_t>(child_), &exit_, WEXITED | WNOHANG | WNOWAIT);
    output_.Drain();
    errors_.Drain();
    return exit_.si_pid != 0;
  }

  void Signal(int number) const {
    if (group_ > 0) {
      kill(-group_, number);
    }
    // Programs such as `timeout` move into a group of their own.
    if (child_ > 0) {
      kill(-child_, number);
    }
  }

  RunResult Stop(const char* reason, const std::string& what) {
    Signal(SIGTERM);
    const auto deadline = engine::Deadline::After(invocation_.grace);
    while (!Poll() && !deadline.HasPassed()) {
    }
    return Failure(reason, what);
  }

  RunResult ResultOfExit() const {
    if (exit_.si_code != CLD_EXITED) {
      return Failure("Failed", absl::StrFormat("was killed by signal %d", exit_.si_status));
    }
    return exit_.si_status == 0
               ? RunResult{.output = output_.text}
               : Failure("Failed", absl::StrFormat("exited with %d", exit_.si_status));
  }

  RunResult Failure(const char* reason, const std::string& what) const {
    const std::string said = PrintableLines(engine::Trim(errors_.text, " \t\r\n"));
    return {reason, "the command " + what + (said.empty() ? "" : ": ") + said};
  }

  Invocation invocation_;
  Pipe lifeline_;
  Capture output_{kMaxOutputBytes, kMaxOutputBytes};
  Capture errors_{kMaxErrorBytes, kKeptErrorBytes};
  pid_t group_ = -1;
  pid_t child_ = -1;
  engine::Fd exit_handle_;
  siginfo_t exit_{};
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
