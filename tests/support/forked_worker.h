// Runs a part of a test in a forked copy of its process, as a service runs its workers.

#pragma once

#include <absl/functional/function_ref.h>
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

namespace support {

// The thread sanitizer ends a child that starts threads if its parent had several.
#ifdef __SANITIZE_THREAD__
inline constexpr bool kCanForkWorkers = false;
#else
inline constexpr bool kCanForkWorkers = true;
#endif

// Blocks until the child has ended. Returns false if an assertion has failed there, or it hangs.
inline bool PassesInForkedWorker(absl::FunctionRef<void()> work) {
  constexpr unsigned kPatienceSeconds = 60;
  const pid_t child = fork();
  if (child == 0) {
    alarm(kPatienceSeconds);
    work();
    _exit(testing::Test::HasFailure() ? 1 : 0);  // The parent's servers must stay.
  }
  int status = 0;
  return child > 0 && waitpid(child, &status, 0) == child && status == 0;
}

}  // namespace support
