#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/embedding/fixture.h"

namespace embedding {
namespace {

// The library has private things of all these names.
TEST_F(EmbeddingTest, ProgramMayUseTheNamesOfPrivateClassesAndVariables) {
  Install();
  Shell(R"sh(
    block cpp >ledger.cc
    cat >own.cc <<'END'
#include <cstdio>
#include <memory>
namespace engine {
struct Ticker {
  ~Ticker() { std::fputs("ticker ", stderr); }
};
struct Runtime {
  ~Runtime();
};
Runtime::~Runtime() { std::fputs("runtime ", stderr); }
struct ViewReader {
  virtual ~ViewReader() { std::fputs("reader ", stderr); }
};
namespace postgres {
inline const int& kListenSql = *new int();
}
}
const auto reader = std::make_unique<engine::ViewReader>();
const auto runtime = std::make_unique<engine::Runtime>();
const auto ticker = std::make_unique<engine::Ticker>();
END
    g++ -std=c++20 -c own.cc
    g++ -std=c++20 own.o ledger.cc -o ledger $(pkg-config --cflags --libs halo-engine)
  )sh");
  ExpectRunsOnBothStores("timeout 60 ./ledger 2>errors");
  EXPECT_THAT(Shell("cat errors"), testing::EndsWith("ticker runtime reader "));
}

// A source that opened `engine` without `inline halo` would share its names with users' programs.
TEST_F(EmbeddingTest, LibraryDefinesNothingOutsideItsInlineNamespace) {
  Install();
  Shell(R"sh(nm --defined-only --demangle "$(find root -name libhalo-engine.a)" >symbols)sh");
  EXPECT_THAT(Shell("grep -F Store::Open symbols"), testing::HasSubstr(" T engine::halo::Store::"));
  EXPECT_EQ(Shell(R"sh(grep -P '(?<!\w)engine::(?!halo::)' symbols || true)sh"), "");
  EXPECT_EQ(Shell(R"sh(awk '/^\w+ [TDBR] / && !/ engine::halo::/' symbols)sh"), "");
}

}  // namespace
}  // namespace embedding
