#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/embedding/fixture.h"

namespace embedding {
namespace {

TEST_F(EmbeddingTest, InstalledHeadersAreTheListedOnesAndIncludeNoOthers) {
  Install();
  EXPECT_EQ(Shell(R"sh(find root -name '*.h' | sed 's,.*/include/halo/engine/,,' | sort)sh"),
            Shell(R"sh(sed '1,/^## Public headers/d' "$page" | grep -oP '[\w/]+\.h\b' | sort)sh"));
  Shell(R"sh(
    { find root -name '*.h'; grep -oP '[\w/]+\.h\b' "$SOURCE/engine/README.md"; } |
      sed -E 's,(.*engine/)?(.*),#include <engine/\2>,' |
      g++ -std=c++20 -xc++ -E -o all.ii - $(pkg-config --cflags ./halo-engine.pc)
  )sh");
  EXPECT_THAT(Shell("cat halo-engine.pc"), testing::Not(testing::HasSubstr("HALO_MUTANTS")));
}

TEST_F(EmbeddingTest, ProgramRunsWithTheInstalledLibrary) {
  Install();
  Shell("block cpp >notes.cc; block sh | PKG_CONFIG_PATH=$PWD sh -e");
  ExpectRunsOnBothStores("./notes");
}

TEST_F(EmbeddingTest, SubprojectNeedsOnlyTheEnginesDependenciesAndInstallsNothing) {
  ConfigureSubproject();
  EXPECT_EQ(Shell("meson introspect build --installed"), "{}\n");
  EXPECT_EQ(Shell(R"sh(grep -oP '^(Run-time dependency|Program) \K(?!absl_)\S+(?= found)' \
                         build/meson-logs/meson-log.txt | LC_ALL=C sort -u | xargs)sh"),
            "libcrypto libpq libpqxx libssl libxxhash python3 sqlite3 threads\n");
}

}  // namespace
}  // namespace embedding
