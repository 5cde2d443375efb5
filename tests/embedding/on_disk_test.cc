// The program of docs/library/scaling.md builds from the installed library, and only it needs
// RocksDB.

#include "tests/embedding/fixture.h"

namespace embedding {
namespace {

constexpr char kOnDiskPage[] = R"sh(
  page=section.md
  sed '1,/^## Tables larger than memory/d' "$SOURCE/docs/library/scaling.md" >$page
)sh";

TEST_F(EmbeddingTest, TheProgramWithATableOnDiskPrintsWhatItsPageSays) {
  Install();
  const std::string on_page = kOnDiskPage;
  EXPECT_EQ(Shell(on_page + "block cpp >tickets.cc; block sh | sh -e 2>log"),
            Shell(on_page + "block text"));
  EXPECT_THAT(Shell("cat log"), testing::HasSubstr("resumed a table on disk"));
  EXPECT_EQ(Shell(on_page + R"sh(
    unset PKG_CONFIG_PATH
    block cmake >CMakeLists.txt
    cmake -B build -G Ninja -DCMAKE_PREFIX_PATH="$PWD/root" >/dev/null
    cmake --build build >/dev/null
    build/tickets 'the lift is stuck' 2>log
  )sh"),
            "T-3: the lift is stuck\n");
}

TEST_F(EmbeddingTest, NeitherTheServerNorAnotherProgramNeedsRocksDb) {
  Install();
  EXPECT_EQ(Shell(R"sh(
    pkg-config --print-requires --libs halo-engine >needs
    nm --undefined-only "$(find root -name libhalo-engine.a)" >>needs 2>/dev/null
    readelf -d "$BUILD"/api/main/{halo,halo-server} >>needs
    ! grep -i rocksdb needs
  )sh"),
            "");
  // The whole tree is configured where pkg-config knows everything but RocksDB.
  EXPECT_EQ(Shell(R"sh(
    mkdir modules
    for folder in $(pkg-config --variable pc_path pkg-config | tr : ' '); do
      find "$folder" -name '*.pc' ! -name rocksdb.pc -exec ln -sf {} modules ';' 2>/dev/null || true
    done
    PKG_CONFIG_PATH= PKG_CONFIG_LIBDIR=$PWD/modules meson setup without "$SOURCE" >/dev/null
    ninja -C without -t commands all | grep -ci rocksdb || true
  )sh"),
            "0\n");
}

}  // namespace
}  // namespace embedding
