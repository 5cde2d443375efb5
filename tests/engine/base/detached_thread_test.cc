#include "engine/base/detached_thread.h"

#include <cstdlib>

#include <gtest/gtest.h>
#include <unistd.h>

namespace engine::inline libhalo {
namespace {

[[noreturn]] void ExitWhileAThreadBlocks() {
  RunDetached("blocked", [] { pause(); });
  std::exit(3);
}

TEST(DetachedThreadDeathTest, TheProcessExitsWithoutWaitingForIt) {
  EXPECT_EXIT(ExitWhileAThreadBlocks(), testing::ExitedWithCode(3), "");
}

}  // namespace
}  // namespace engine::inline libhalo
