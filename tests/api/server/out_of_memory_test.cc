#include "api/server/out_of_memory.h"

#include <dlfcn.h>
#include <gtest/gtest.h>

#include "api/server/server.h"

namespace api {
namespace {

TEST(OutOfMemoryTest, AServerSaysWhyItEnds) {
  if (dlsym(RTLD_DEFAULT, "mi_version") == nullptr) {
    GTEST_SKIP() << "a sanitizer has replaced the server's allocator";
  }
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto outgrow = [] {
    const auto server = Server::Listen({});
    const std::string too_large(std::size_t{1} << 56, 'x');
    std::puts(too_large.c_str());
  };
  EXPECT_DEATH(outgrow(), "fatal.*out of memory");
}

}  // namespace
}  // namespace api
