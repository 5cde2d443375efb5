#include <algorithm>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/embedding/fixture.h"

namespace embedding {
namespace {

TEST_F(EmbeddingTest, InstalledHeadersAreTheListedOnesAndEachCompilesAlone) {
  Install();
  EXPECT_EQ(Shell(R"sh(find root/include -name '*.h' | sed 's,.*/halo/engine/,,' | sort)sh"),
            Shell(R"sh(sed '1,/^## Public headers/d' "$building" | grep -oP '[\w/]+\.h\b' |
                         sort)sh"));
  Shell(R"sh(
    diff <(cd "$SOURCE/engine" && ls *.h) <(cd root/include/halo/engine && ls *.h)
    for header in $(find root/include -name '*.h' | sed 's,.*/halo/,,'); do
      echo "#include <$header>" |
        g++ -std=c++20 -Wall -Werror -xc++ -fsyntax-only - $(pkg-config --cflags halo-engine)
    done
  )sh");
  EXPECT_THAT(Shell("pkg-config --cflags halo-engine"),
              testing::Not(testing::HasSubstr("HALO_MUTANTS")));
}

TEST_F(EmbeddingTest, PageShowsTheExampleWhichIsShortAndHasNoSubclass) {
  const std::string example = Shell(R"sh(cat "$SOURCE/engine/examples/ledger.cc")sh");
  EXPECT_EQ(Shell("block cpp"), example);
  EXPECT_LE(std::ranges::count(example, '\n'), 60);
  EXPECT_THAT(example, testing::Not(testing::ContainsRegex("(class|struct) [^;{]*:")));
}

TEST_F(EmbeddingTest, ProgramBuildsWithPkgConfigFromAMovedPrefix) {
  Install();
  Shell(R"sh(cp "$(find root -name ledger.cc)" .; block sh | sh -e)sh");
  ExpectRunsOnBothStores("./ledger");
}

TEST_F(EmbeddingTest, ProgramKeepsItsOwnStatusMacros) {
  Install();
  EXPECT_EQ(Shell(R"sh(
    printf '%s\n' '#define RETURN_IF_ERROR(x) own' '#define ASSIGN_OR_RETURN(x, y) own' \
      '#include <engine/store.h>' 'RETURN_IF_ERROR(1) ASSIGN_OR_RETURN(1, 2)' |
      g++ -std=c++20 -xc++ -E -P - $(pkg-config --cflags halo-engine) | tail -n 1
    ! grep -rP '^[^/]*(?<!_|#define )(RETURN_IF_ERROR|ASSIGN_OR_RETURN)\(' root/include
  )sh"),
            "own own\n");
}

TEST_F(EmbeddingTest, StatusMacrosNestWithGcc) {
  Install();
  Shell(R"sh(
    printf '%s\n' '#include <engine/base/status_macros.h>' \
      'absl::Status F(absl::StatusOr<int> n) {' 'RETURN_IF_ERROR([&]() -> absl::Status {' \
      'ASSIGN_OR_RETURN(*n, n);' 'ASSIGN_OR_RETURN(*n, n);' \
      'return n.status(); }());' 'return n.status(); }' |
      g++ -std=c++20 -xc++ -fsyntax-only - $(pkg-config --cflags halo-engine)
  )sh");
}

// g++ 12 crashes on this if the member that is left out is declared with `= {}`.
TEST_F(EmbeddingTest, AFunctionReturnsATableWithACodecInBracesWithGcc) {
  Install();
  Shell(R"sh(
    printf '%s\n' '#include <engine/table.h>' 'int Add(int, std::string_view);' \
      'std::string Save(int);' 'int Load(std::string_view);' \
      'engine::EventTable<int> Sums() { return {1, "sums", Add, {.save = Save, .load = Load}}; }' |
      g++ -std=c++20 -Wall -Wextra -Werror -xc++ -fsyntax-only - $(pkg-config --cflags halo-engine)
  )sh");
}

TEST_F(EmbeddingTest, SubprojectNeedsOnlyTheEnginesDependenciesAndInstallsNothing) {
  ConfigureSubproject();
  EXPECT_EQ(Shell("meson introspect build --installed"), "{}\n");
  EXPECT_EQ(Shell(R"sh(grep -oP '^(Run-time dependency|Program) \K(?!absl_)\S+(?= found)' \
                         build/meson-logs/meson-log.txt | LC_ALL=C sort -u | xargs)sh"),
            "libcrypto libpq libpqxx libssl libxxhash python3 rocksdb sqlite3 threads\n");
}

}  // namespace
}  // namespace embedding
