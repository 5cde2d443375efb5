#include <gtest/gtest.h>

#include "tests/embedding/fixture.h"

namespace embedding {
namespace {

TEST_F(EmbeddingTest, ProgramRunsWithTheEngineAsASubproject) {
  ConfigureSubproject();
  Shell("ninja -C build -j2");
  ExpectRunsOnBothStores("build/ledger");
}

}  // namespace
}  // namespace embedding
