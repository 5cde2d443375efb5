// The libFuzzer program. HALO_FUZZ_TARGET chooses the target; without it the program lists them.

#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>

#include <re2/re2.h>
#include <sys/time.h>
#include <unistd.h>

#include "engine/base/logging.h"
#include "tests/fuzz/target.h"

namespace {

// libFuzzer's own limit is in wall time, which a busy machine exceeds with any input.
constexpr int kProcessorSecondsPerInput = 5;
// RE2 needs seconds for the largest patterns that a schema may have, and a target compiles them up
// to four times.
constexpr int kProcessorSecondsForLargePatterns = 120;

const fuzz::Target* chosen_target = nullptr;

void ReportSlowInput(int /*signal*/) {
  constexpr std::string_view kMessage = "ERROR: the input takes too much processor time\n";
  [[maybe_unused]] const auto written = write(STDERR_FILENO, kMessage.data(), kMessage.size());
  std::abort();
}

void LimitProcessorTime(int seconds) {
  const itimerval limit{.it_interval = {}, .it_value = {.tv_sec = seconds, .tv_usec = 0}};
  setitimer(ITIMER_PROF, &limit, nullptr);
}

int ProcessorSecondsFor(std::string_view input) {
  static const RE2 repetition_or_unicode_class(R"(\{[\d,]+\}|\\[pP])");
  const bool may_have_large_pattern =
      chosen_target->compiles_schema_patterns &&
      RE2::PartialMatch({input.data(), input.size()}, repetition_or_unicode_class);
  return may_have_large_pattern ? kProcessorSecondsForLargePatterns : kProcessorSecondsPerInput;
}

}  // namespace

extern "C" int LLVMFuzzerInitialize(int* /*argc*/, char*** /*argv*/) {
  const char* const name = std::getenv("HALO_FUZZ_TARGET");
  for (const fuzz::Target& target : fuzz::Targets()) {
    if (name == nullptr) {
      std::puts(target.name);
    } else if (std::string_view(name) == target.name) {
      chosen_target = &target;
    }
  }
  if (name == nullptr) {
    std::exit(0);
  }
  if (chosen_target == nullptr) {
    std::fprintf(stderr, "there is no fuzz target '%s'\n", name);
    std::exit(2);
  }
  engine::SetLogLevel(engine::Severity::kError);
  std::signal(SIGPROF, ReportSlowInput);
  return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  LimitProcessorTime(ProcessorSecondsFor(input));
  chosen_target->run(input);
  LimitProcessorTime(0);
  return 0;
}
