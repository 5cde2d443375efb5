#include "api/cli/adapter/subprocess.h"

#include <array>
#include <csignal>
#include <cstring>
#include <optional>

#include <absl/strings/str_format.h>
#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#include "api/cli/adapter/program.h"
#include "api/cli/adapter/run_secrets.h"
#include "api/cli/adapter/session.h"
#include "api/cli/core/terminal.h"
#include "api/common/json.h"
#include "api/common/text_file.h"
#include "engine/base/deadline.h"
#include "engine/base/disk.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"
#include "projections/statuses/not_yet.h"

namespace api::cli::adapter {
namespace {

// A report of 1 MiB has room for this much data and for the messages of a later failure.
constexpr std::size_t kMaxOutputBytes = std::size_t{512} << 10;
constexpr std::size_t kMaxErrorBytes = std::size_t{16} << 20;
constexpr std::size_t kReportedBytes = 2000;
// The text before the reported part shows whether that part begins inside a password.
constexpr std::size_t kKeptErrorBytes = std::size_t{64} << 10;
// A filter can still be writing when the command has exited, but a daemon never closes its pipe.
constexpr std::chrono::seconds kOutputTime(2);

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
  bool HasEnded() const { return pipe.reader.get() < 0; }

  void Drain() {
    std::array<char, 65536> buffer;
    ssize_t size = 0;
    while (!IsFlooded() && (size = read(pipe.reader.get(), buffer.data(), buffer.size())) > 0) {
      total_bytes += static_cast<std::size_t>(size);
      const std::string_view bytes(buffer.data(), static_cast<std::size_t>(size));
      on_read(bytes);
      text.append(bytes);
      text.erase(0, text.size() - std::min(text.size(), kept_bytes));
    }
    if (size == 0 || IsFlooded()) {
      pipe.reader = engine::Fd();
    }
  }

  std::size_t max_bytes;
  std::size_t kept_bytes;
  std::function<void(std::string_view)> on_read;
  std::size_t total_bytes = 0;
  std::string text = {};
  Pipe pipe = {};
};

// Returns the last whole lines that a message has room for, or else the end of the last line.
std::string LastLinesOf(const std::string& written) {
  const std::string_view text = engine::Trim(written, " \t\r\n");
  if (text.size() <= kReportedBytes) {
    return std::string(text);
  }
  const std::string_view end = text.substr(text.size() - kReportedBytes - 1);
  const std::size_t line_feed = end.find('\n');
  return std::string(end.substr(line_feed == std::string_view::npos ? 1 : line_feed + 1));
}

// Returns the end of what a command wrote, for a message.
std::string MaskedEndOf(const std::string& written, const std::vector<std::string>& secrets) {
  const std::string masked = MaskedOutput(written, secrets);
  return PrintableLines(LastLinesOf(masked));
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
    waitpid(watchdog_, nullptr, 0);
  }

  RunResult Run() {
    if (const int error = Start(); error != 0) {
      return NotStarted(std::strerror(error));
    }
    auto deadline = engine::Deadline::After(invocation_.timeout);
    while (true) {
      if (Poll()) {
        deadline = engine::Deadline::After(kOutputTime);
        output_bytes_at_exit_ = output_.text.size();
      }
      if (GUARD_AGAINST("adapter.flood", output_.IsFlooded() || errors_.IsFlooded())) {
        return Stop("TooMuchOutput", output_.IsFlooded() ? "wrote over 512 KiB to standard output"
                                                         : "wrote over 16 MiB to standard error");
      }
      if (wait_status_ && (deadline.HasPassed() || (output_.HasEnded() && errors_.HasEnded()))) {
        RunResult result = ResultOfExit(*wait_status_);
        EndSession();
        return result;
      }
      if (!GUARD("adapter.ends-with-term", invocation_.may_continue())) {
        return Stop("Stopped", "was stopped");
      }
      if (!wait_status_ && deadline.HasPassed()) {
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
    const WatchdogSetup setup{.lifeline = lifeline_.reader.get(),
                              .results = results_.writer.get(),
                              .output = output_.pipe.reader.get(),
                              .errors = errors_.pipe.reader.get(),
                              .grace = invocation_.grace_without_lease,
                              .spawn = [&](pid_t& command) {
                                return posix_spawnp(&command, argv[0], &files, &attributes,
                                                    argv.data(), envp.data());
                              }};
    watchdog_ = fork();
    if (watchdog_ == 0) {
      BecomeWatchdog(setup);
    }
    const int error = watchdog_ < 0 ? errno : 0;
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&files);
    return error;
  }

  // Returns whether the command has exited just now.
  bool Poll() {
    std::array<pollfd, 3> events = {{{wait_status_ ? -1 : results_.reader.get(), POLLIN, 0},
                                     {output_.pipe.reader.get(), POLLIN, 0},
                                     {errors_.pipe.reader.get(), POLLIN, 0}}};
    poll(events.data(), events.size(), 20);
    const bool has_exited = events[0].revents != 0;
    if (has_exited) {
      wait_status_ = ReadResult().value_or(SIGKILL);
    }
    output_.Drain();
    errors_.Drain();
    return has_exited;
  }

  // A shell dies at once, while the tool that it has called may still have a lock to release. The
  // destructor kills what outlasts the grace period.
  void EndSession() {
    TerminateSession(watchdog_);
    auto deadline = engine::Deadline::After(invocation_.grace);
    while ((!wait_status_ || HasLivingMember(watchdog_)) && !deadline.HasPassed()) {
      Poll();
      if (!invocation_.has_lease()) {
        deadline = deadline.EarlierOf(engine::Deadline::After(invocation_.grace_without_lease));
      }
    }
    errors_.Drain();
  }

  RunResult Stop(const char* reason, const std::string& what) {
    EndSession();
    return Failure(reason, "the command " + what);
  }

  RunResult NotStarted(const std::string& error) const {
    const std::string flaw = FlawOfFirstLine(invocation_.argv[0]);
    return Failure("NotStarted", "the command could not start: " + (flaw.empty() ? error : flaw));
  }

  RunResult ResultOfExit(int status) const {
    constexpr int kNotFoundByEnv = 127;
    if (WIFSIGNALED(status)) {
      return Failure("Failed",
                     absl::StrFormat("the command was killed by signal %d", WTERMSIG(status)));
    }
    const int code = WEXITSTATUS(status);
    if (code == EX_TEMPFAIL) {
      return Failure(projections::kNotYetReason, "not yet");
    }
    if (code == kNotFoundByEnv && !FlawOfFirstLine(invocation_.argv[0]).empty()) {
      return NotStarted("");
    }
    if (code != 0) {
      return Failure("Failed", absl::StrFormat("the command exited with %d", code));
    }
    // A filter completes the output after the exit, whereas a background job would spoil it.
    const bool is_whole = ParseJson(WithoutByteOrderMark(output_.text), JsonNumbers::kExact).ok();
    const std::string output =
        is_whole ? output_.text : output_.text.substr(0, output_bytes_at_exit_);
    return {.output = std::string(WithoutByteOrderMark(output)),
            .errors = errors_.text,
            .secrets = invocation_.secrets};
  }

  RunResult Failure(const char* reason, std::string message) const {
    RunResult result{
        .output = output_.text, .errors = errors_.text, .secrets = invocation_.secrets};
    result.Fail(reason, std::move(message));
    return result;
  }

  Invocation invocation_;
  Pipe lifeline_;
  Pipe results_;
  Capture output_{kMaxOutputBytes, kMaxOutputBytes, invocation_.on_output};
  Capture errors_{kMaxErrorBytes, kKeptErrorBytes, invocation_.on_errors};
  pid_t watchdog_ = -1;
  std::optional<int> wait_status_;
  std::size_t output_bytes_at_exit_ = 0;
};

}  // namespace

void RunResult::Fail(const char* why, std::string what) {
  reason = why;
  message = std::move(what);
  const std::string end_of_errors = MaskedEndOf(errors, secrets);
  const std::string end_of_output = MaskedEndOf(output, secrets);
  if (!end_of_output.empty()) {
    message += ": " + end_of_output;
  }
  // Summaries show the last line that says something.
  if (!end_of_errors.empty()) {
    message += (end_of_output.empty() ? ": " : "\nstandard error: ") + end_of_errors;
  }
}

std::string_view WithoutByteOrderMark(std::string_view output) {
  return output.substr(output.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
}

RunResult RunCommand(Invocation invocation) {
  return Subprocess(std::move(invocation)).Run();
}

}  // namespace api::cli::adapter
