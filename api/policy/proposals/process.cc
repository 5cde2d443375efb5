#include "api/policy/proposals/process.h"

#include <csignal>

#include <absl/strings/str_format.h>
#include <fcntl.h>
#include <poll.h>
#include <re2/re2.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "api/common/quoting.h"
#include "api/policy/fields.h"
#include "api/policy/messages.h"
#include "engine/base/disk.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::proposals {
namespace {

constexpr std::uint64_t kMaxProgramOutput = std::uint64_t{16} << 20;
constexpr std::size_t kMaxProgramMessage = 1000;
constexpr int kNotStarted = 127;

std::vector<std::string> ProgramEnvironment(const ProgramExtras& extras) {
  // These would make git use another repository, open a prompt, or hand our secrets on.
  constexpr char kWithheld[] =
      "GIT_DIR, GIT_WORK_TREE, GIT_INDEX_FILE, GIT_COMMON_DIR, GIT_TERMINAL_PROMPT, "
      "GCM_INTERACTIVE, GH_PROMPT_DISABLED, GH_FORCE_TTY, CLICOLOR_FORCE, SSH_ASKPASS_REQUIRE, "
      "GH_REPO, HALO_FORGE_PASSWORD, HALO_TOKEN, HALO_SESSION, HYPERFLEET_DATABASE_PASSWORD, "
      "PGPASSWORD";
  std::vector<std::string> variables = {"GIT_TERMINAL_PROMPT=0", "GCM_INTERACTIVE=never",
                                        "GH_PROMPT_DISABLED=1", "SSH_ASKPASS_REQUIRE=never"};
  variables.insert(variables.end(), extras.variables.begin(), extras.variables.end());
  for (char** next = environ; *next != nullptr; ++next) {
    const std::string_view variable = *next;
    if (!policy::IsOneOf(variable.substr(0, variable.find('=')), kWithheld)) {
      variables.emplace_back(variable);
    }
  }
  return variables;
}

std::vector<char*> PointersTo(std::vector<std::string>& texts) {
  std::vector<char*> pointers(texts.size() + 1);
  std::ranges::transform(texts, pointers.begin(), [](std::string& text) { return text.data(); });
  return pointers;
}

struct ChildSetup {
  const char* directory;
  std::vector<char*> argv;
  std::vector<char*> variables;
  engine::Fd in{open("/dev/null", O_RDONLY | O_CLOEXEC)};
  engine::Fd out{memfd_create("output", MFD_CLOEXEC)};
  engine::Fd err{memfd_create("errors", MFD_CLOEXEC)};
  pid_t parent = getpid();
};

// The child shares the parent's memory, so this makes system calls only.
[[noreturn, gnu::noinline]] void BecomeProgram(const ChildSetup& setup) {
  for (int number = 1; number < NSIG; ++number) {
    std::signal(number, SIG_DFL);
  }
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  if (setsid() >= 0 && prctl(PR_SET_PDEATHSIG, SIGTERM) == 0 && getppid() == setup.parent &&
      chdir(setup.directory) == 0 && dup2(setup.in.get(), 0) >= 0 &&
      dup2(setup.out.get(), 1) >= 0 && dup2(setup.err.get(), 2) >= 0) {
    closefrom(3);
    execvpe(setup.argv[0], setup.argv.data(), setup.variables.data());
  }
  _exit(kNotStarted);
}

// fork would stall all threads while it copies a large server's page tables, and posix_spawn
// cannot tie the child's life to ours.
[[gnu::noinline]] pid_t StartChild(const ChildSetup& setup) {
  // NOLINTNEXTLINE(clang-analyzer-security.insecureAPI.vfork): see above
  const pid_t child = vfork();  // NOLINT(bugprone-unsafe-functions): see above
  if (child == 0) {
    BecomeProgram(setup);  // NOLINT(clang-analyzer-unix.Vfork): it makes system calls only
  }
  return child;
}

// The child is not reaped, so its process group keeps its id.
bool EndsWithin(pid_t child, int wait_ms) {
  const engine::Fd handle(static_cast<int>(syscall(SYS_pidfd_open, child, 0)));
  pollfd ended{handle.get(), POLLIN, 0};
  poll(&ended, 1, wait_ms);
  siginfo_t info{};
  return waitid(P_PID, static_cast<id_t>(child), &info, WEXITED | WNOHANG | WNOWAIT) != 0 ||
         info.si_pid != 0;
}

std::uint64_t CapturedSize(const engine::Fd& file) {
  return engine::FileSize(file.get()).value_or(0);
}

std::string CapturedText(const engine::Fd& file) {
  std::string text(std::min(CapturedSize(file), kMaxProgramOutput), '\0');
  text.resize(engine::ReadAt(file.get(), text.data(), text.size(), 0).value_or(0));
  return std::string(engine::Trim(text, " \t\r\n"));
}

// Returns the program and its subcommand, such as `git push`.
std::string CommandLabel(const std::vector<std::string>& argv) {
  if (argv.size() > 2 && argv[0] == "gh") {
    return "gh " + argv[1] + " " + argv[2];
  }
  std::size_t word = 1;
  while (word < argv.size() && argv[word] == "-c") {
    word += 2;
  }
  return word < argv.size() ? argv[0] + " " + argv[word] : argv[0];
}

}  // namespace

std::string SafeMessage(std::string text, const std::string& secret) {
  static const RE2 user_info(R"(://\S*@)", RE2::Latin1);
  static const RE2 query(R"((://[^\s?]*\?)[^\s'"]+)", RE2::Latin1);
  static const RE2 blanks(R"(\s+)", RE2::Latin1);
  if (!GUARD("forges.token-hidden", secret.empty())) {
    text = Substitute(text, {{secret, "***"}});
  }
  if (!GUARD("proposals.credentials", text.empty())) {
    RE2::GlobalReplace(&text, user_info, "://***@");
    RE2::GlobalReplace(&text, query, R"(\1***)");
  }
  RE2::GlobalReplace(&text, blanks, " ");
  return policy::Printable(text.substr(0, kMaxProgramMessage));
}

absl::Status Limit::Check() const {
  if (deadline.HasPassed()) {
    return absl::DeadlineExceededError("the time limit has passed");
  }
  return may_continue ? may_continue() : absl::OkStatus();
}

absl::StatusOr<std::string> RunProgram(const std::string& directory, std::vector<std::string> argv,
                                       const Limit& limit, const ProgramExtras& extras) {
  RETURN_IF_ERROR(limit.Check());
  std::vector<std::string> variables = ProgramEnvironment(extras);
  const ChildSetup setup{directory.c_str(), PointersTo(argv), PointersTo(variables)};
  const pid_t child = StartChild(setup);
  if (child < 0) {
    return engine::DiskError("cannot start " + argv[0]);
  }
  absl::Status stopped;
  while (stopped.ok() && !EndsWithin(child, 50)) {
    stopped = CapturedSize(setup.out) + CapturedSize(setup.err) > kMaxProgramOutput
                  ? absl::UnavailableError("it wrote more than 16 MiB")
                  : limit.Check();
  }
  if (!stopped.ok()) {
    // SIGTERM lets git remove its lock files.
    kill(-child, SIGTERM);
    EndsWithin(child, 500);
    kill(-child, SIGKILL);
  }
  int status = -1;
  waitpid(child, &status, 0);
  // A server that is process 1 inherits the children of the program.
  while (waitpid(-child, nullptr, stopped.ok() ? WNOHANG : 0) > 0) {
  }
  if (extras.errors != nullptr) {
    *extras.errors = CapturedText(setup.err);
  }
  if (!stopped.ok()) {
    return absl::Status(stopped.code(),
                        CommandLabel(argv) + " was stopped: " + engine::MessageOf(stopped));
  }
  if (status == 0) {
    return CapturedText(setup.out);
  }
  const std::string said =
      SafeMessage(CapturedText(CapturedSize(setup.err) > 0 ? setup.err : setup.out), extras.secret);
  if (said.empty() && WEXITSTATUS(status) == kNotStarted) {
    return absl::UnavailableError(absl::StrFormat(
        "cannot run %s in %s; check that it is installed and on the PATH", argv[0], directory));
  }
  return absl::UnavailableError(CommandLabel(argv) + " failed" + (said.empty() ? "" : ": ") + said);
}

}  // namespace api::proposals
