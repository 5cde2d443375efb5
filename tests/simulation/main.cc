// The program behind `./dev simulate`. Each seed runs in a forked process.

#include <cstring>
#include <filesystem>
#include <fstream>
#include <iostream>

#include <absl/strings/str_format.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "api/common/flag.h"
#include "engine/base/check.h"
#include "engine/base/guard.h"
#include "tests/simulation/world.h"
#include "tests/support/private_directory.h"

namespace simulation {
namespace {

constexpr char kUsage[] = R"(usage: ./dev simulate [FLAG...]
Runs three replicas through disasters on virtual time (docs/internals/simulation.md).

  --seed S         the first seed (HALO_SEED, or a random one)
  --seeds N        how many seeds to run (100, or 1 if the seed is given)
  --jobs N         how many seeds run at once (one for each core)
  --without GUARD  take out a guard of tests/mutation/guards.tsv
  --script WORDS   follow these steps instead of random ones
  --keep-going     do not stop at the first seed that fails
  --verbose        print each step, answer and log line
)";

struct Options {
  std::int64_t seed = -1;
  std::int64_t seeds = 0;
  std::int64_t jobs = sysconf(_SC_NPROCESSORS_ONLN);
  std::string guard;
  std::string script;
  bool keeps_going = false;
  bool is_verbose = false;
};

absl::Status SetOption(const std::string& flag, const std::string& value, Options& options) {
  if (flag == "--seed") {
    ASSIGN_OR_RETURN(options.seed, api::ParseInteger(value, 0, INT64_MAX / 2));
  } else if (flag == "--seeds") {
    ASSIGN_OR_RETURN(options.seeds, api::ParseInteger(value, 1, 1'000'000'000));
  } else if (flag == "--jobs") {
    ASSIGN_OR_RETURN(options.jobs, api::ParseInteger(value, 1, 1024));
  } else if (flag == "--script") {
    options.script = value;
    return value.empty() ? absl::InvalidArgumentError("needs words") : absl::OkStatus();
  } else if (flag == "--without") {
    std::ifstream table(SIMULATION_GUARDS);
    const std::string rows(std::istreambuf_iterator<char>(table), {});
    if (rows.find("\n" + value + "\t") == std::string::npos) {
      return absl::InvalidArgumentError("must name a guard of tests/mutation/guards.tsv");
    }
    options.guard = value;
  } else {
    return absl::InvalidArgumentError("is not a flag; see --help");
  }
  return absl::OkStatus();
}

std::optional<Options> ParseOptions(std::deque<std::string> words) {
  Options options;
  options.keeps_going = std::erase(words, "--keep-going") > 0;
  options.is_verbose = std::erase(words, "--verbose") > 0;
  if (const char* seed = std::getenv("HALO_SEED")) {
    words.insert(words.begin(), {"--seed", seed});
  }
  for (std::size_t i = 0; i < words.size(); i += 2) {
    const absl::Status set = SetOption(words[i], i + 1 < words.size() ? words[i + 1] : "", options);
    if (!set.ok()) {
      std::cerr << "simulate: " << words[i] << " " << set.message() << "\n";
      return std::nullopt;
    }
  }
  if (options.seeds == 0) {
    options.seeds = options.seed < 0 ? 100 : 1;
  }
  if (options.seed < 0) {
    std::uint32_t random = 0;
    ENGINE_CHECK(getentropy(&random, sizeof(random)) == 0);
    options.seed = random;
  }
  options.jobs = options.is_verbose ? 1 : options.jobs;
  return options;
}

class Runner {
 public:
  Runner(const Options& options, const std::string& folder)
      : options_(options), folder_(folder), world_(folder) {}

  // Returns whether all seeds are clean.
  bool Run() {
    for (std::int64_t i = 0; i < options_.seeds && (failed_ == 0 || options_.keeps_going); ++i) {
      Begin(options_.seed + i);
      if (std::ssize(children_) == options_.jobs) {
        AwaitOne();
      }
    }
    while (!children_.empty()) {
      AwaitOne();
    }
    PrintSummary();
    return failed_ == 0;
  }

 private:
  std::string FolderOf(std::int64_t seed) const { return folder_ + "/" + std::to_string(seed); }

  void Begin(std::int64_t seed) {
    void* const shared =
        mmap(nullptr, sizeof(Story), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    ENGINE_CHECK(shared != MAP_FAILED);
    auto* const story = new (shared) Story;
    story->is_verbose = options_.is_verbose;
    std::filesystem::create_directory(FolderOf(seed));
    std::cout.flush();
    const pid_t child = fork();
    ENGINE_CHECK(child >= 0);
    if (child == 0) {
      // This ends a loop that never waits.
      const rlimit cpu_seconds{20, 21};
      setrlimit(RLIMIT_CPU, &cpu_seconds);
      std::filesystem::current_path(FolderOf(seed));
      world_.Run(static_cast<std::uint64_t>(seed), options_.script, *story);
      std::_Exit(0);
    }
    children_[child] = {seed, story};
  }

  void AwaitOne() {
    int status = 0;
    const pid_t child = wait(&status);
    const auto [seed, story] = children_.at(child);
    children_.erase(child);
    ++(status == 0 ? clean_ : failed_);
    if (status != 0) {
      std::cout << "seed " << seed << " fails:\n"
                << std::string_view(story->text.data(), story->size);
      if (WIFSIGNALED(status)) {
        std::cout << "  VIOLATION: the process ended: " << strsignal(WTERMSIG(status)) << "\n";
      }
      std::cout << "repeat it: ./dev simulate --seed " << seed
                << (options_.guard.empty() ? "" : " --without " + options_.guard)
                << (options_.script.empty() ? "" : " --script '" + options_.script + "'") << "\n";
    }
    digest_ += story->digest;
    totals_.suspended_days += story->totals.suspended_days;
    totals_.running_seconds += story->totals.running_seconds;
    for (const auto count :
         {&Totals::disasters, &Totals::commits, &Totals::checked_losses, &Totals::checked_denials,
          &Totals::excused_denials, &Totals::delayed_deletions, &Totals::checkpoints}) {
      totals_.*count += story->totals.*count;
    }
    munmap(story, sizeof(Story));
    std::filesystem::remove_all(FolderOf(seed));
  }

  void PrintSummary() const {
    rusage used{};
    getrusage(RUSAGE_CHILDREN, &used);
    const double cpu = static_cast<double>(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
                       static_cast<double>(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6;
    std::cout << absl::StrFormat(
        "seeds from %d: %d clean, %d failed; digest %016x\n"
        "%d disasters, %d commits, %d loaded checkpoints, %d recoveries, %d lost denials (%d under "
        "a stated limit), %d delayed deletions\n"
        "CPU time: %.1f s; a minute of it simulates %.0f days suspended and %.0f minutes running\n",
        options_.seed, clean_, failed_, digest_, totals_.disasters, totals_.commits,
        totals_.checkpoints, totals_.checked_losses, totals_.checked_denials,
        totals_.excused_denials, totals_.delayed_deletions, cpu, totals_.suspended_days * 60 / cpu,
        totals_.running_seconds / cpu);
  }

  const Options& options_;
  const std::string folder_;
  World world_;
  std::map<pid_t, std::pair<std::int64_t, Story*>> children_;
  Totals totals_;
  std::uint64_t digest_ = 0;
  int clean_ = 0;
  int failed_ = 0;
};

}  // namespace
}  // namespace simulation

// NOLINTNEXTLINE(bugprone-exception-escape): a failure of the temporary folder may end the program.
int main(int argc, char** argv) {
  const std::deque<std::string> words(argv + 1, argv + argc);
  if (std::ranges::count(words, "--help") > 0) {
    std::cout << simulation::kUsage;
    return 0;
  }
  const auto options = simulation::ParseOptions(words);
  if (!options) {
    return 2;
  }
  // Guards read the environment before `main`, so the program starts again.
  if (!options->guard.empty() && !engine::GuardRemoved(options->guard.c_str())) {
    if (std::getenv("HALO_MUTANT") == nullptr) {
      setenv("HALO_MUTANT", options->guard.c_str(), 1);
      execv(std::filesystem::read_symlink("/proc/self/exe").c_str(), argv);
    }
    std::cerr << "simulate: --without needs a build with mutants, and no other HALO_MUTANT\n";
    return 2;
  }
  const auto folder = support::PrivateDirectory::Make().value();
  return simulation::Runner(*options, folder->path()).Run() ? 0 : 1;
}
