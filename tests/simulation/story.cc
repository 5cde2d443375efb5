#include "tests/simulation/story.h"

#include <cstdlib>
#include <iostream>

#include "absl/strings/str_format.h"
#include "tests/simulation/scheduler.h"

namespace simulation {

void Story::Tell(const std::string& line) {
  constexpr std::chrono::days kDay(1);
  const std::string dated =
      absl::StrFormat("  day %3d %7.3fs  %s\n", Elapsed() / kDay,
                      std::chrono::duration<double>(Elapsed() % kDay).count(), line);
  if (is_verbose) {
    std::cout << dated << std::flush;
    return;
  }
  // The end of an overlong story matters most.
  size = size + dated.size() > text.size() ? 0 : size;
  size += dated.copy(text.data() + size, text.size() - size);
}

void Story::Fail(const std::string& violation) {
  Tell("VIOLATION: " + violation);
  std::_Exit(1);
}

}  // namespace simulation
