#include "bench/counters/callgrind.h"

#include <sstream>

#include <gtest/gtest.h>

namespace bench {
namespace {

TEST(BenchProfileTest, CountsOnlyCallsThatEnterTheAllocatorForMemory) {
  std::istringstream profile(R"(fn=main
cob=/lib/libmimalloc.so.2
cfn=operator new(unsigned long)
calls=3 0
cfn=std::allocator<char>::allocate(unsigned long)
calls=100 0
cob=/lib/libmimalloc.so.2
cfn=free
calls=100 0
cob=/lib/libcrypto.so.3
cfn=CRYPTO_malloc
calls=100 0
cob=/lib/libmimalloc.so.2
cfn=malloc
calls=4 0
totals: 5000000000
)");
  const ProfileCounts counts = ReadProfile(profile);
  EXPECT_EQ(counts.allocations, 7U);
  EXPECT_EQ(counts.instructions, 5'000'000'000U);
}

}  // namespace
}  // namespace bench
