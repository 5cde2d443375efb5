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
#include <engine/store.h>
namespace engine {
struct Ticker {
  ~Ticker() { std::fputs("ticker ", stderr); }
};
struct Compactor {
  ~Compactor();
};
Compactor::~Compactor() { std::fputs("compactor ", stderr); }
struct ViewReader {
  virtual ~ViewReader() { std::fputs("reader ", stderr); }
};
}
// The header has opened this namespace too.
namespace engine::postgres {
inline const int& kListenSql = *new int();
struct Connection {
  ~Connection() { std::fputs("connection ", stderr); }
};
}
const auto connection = std::make_unique<engine::postgres::Connection>();
const auto reader = std::make_unique<engine::ViewReader>();
const auto compactor = std::make_unique<engine::Compactor>();
const auto ticker = std::make_unique<engine::Ticker>();
END
    g++ -std=c++20 -c own.cc $(pkg-config --cflags halo-engine)
    g++ -std=c++20 own.o ledger.cc -o ledger $(pkg-config --cflags --libs halo-engine)
  )sh");
  ExpectRunsOnBothStores("timeout 60 ./ledger 2>errors");
  EXPECT_THAT(Shell("cat errors"), testing::EndsWith("ticker compactor reader connection "));
}

// A source that opened a namespace without `inline libhalo` would share its names with a user's.
TEST_F(EmbeddingTest, LibraryDefinesNothingOutsideItsInlineNamespace) {
  Install();
  Shell(R"sh(nm --defined-only --demangle "$(find root -name libhalo-engine.a)" >symbols)sh");
  EXPECT_THAT(Shell("grep -F Store::Open symbols"), testing::HasSubstr("engine::libhalo::Store::"));
  EXPECT_EQ(Shell(R"sh(grep -P '(?<!\w)engine::(?!(\w+::)?libhalo::)' symbols || true)sh"), "");
  EXPECT_EQ(Shell(R"sh(awk '/^\w+ [TDBR] / && !/::libhalo::/' symbols)sh"), "");
}

}  // namespace
}  // namespace embedding
