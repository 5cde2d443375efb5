#include <gtest/gtest.h>

#include "tests/embedding/fixture.h"

namespace embedding {
namespace {

TEST_F(EmbeddingTest, ProgramBuildsWithCMakeFromAMovedPrefix) {
  Install();
  Shell(R"sh(
    unset PKG_CONFIG_PATH
    block cpp >ledger.cc
    block cmake >CMakeLists.txt
    prefix=$PWD/root
    cmake -B build -G Ninja -DCMAKE_PREFIX_PATH="$prefix"
    cmake --build build
    grep -qF "$prefix/include/halo" build/build.ninja
  )sh");
  EXPECT_EQ(Shell("build/ledger data"), Shell("block text"));
}

TEST_F(EmbeddingTest, CMakeAcceptsThisReleaseForEarlierVersionsOnly) {
  Install();
  // The empty configuration leaves only the version file to decide, and needs no compiler.
  EXPECT_EQ(Shell(R"sh(
    config=$(find "$PWD/root" -name halo-engine-config.cmake)
    : >"$config"
    now=$(pkg-config --modversion halo-engine)
    for request in '' 0.5 "$now EXACT" "0.5...$now" 999 '0.5 EXACT' "0.5...<$now" 0.4...0.5; do
      echo "find_package(halo-engine $request CONFIG QUIET)"
      echo 'message(${halo-engine_FOUND})'
    done | sed "/^find/i set(halo-engine_DIR ${config%/*})" >find.cmake
    cmake -P find.cmake 2>&1 | xargs
  )sh"),
            "1 1 1 1 0 0 0 0\n");
}

TEST_F(EmbeddingTest, CMakeRefusesAComponentThatThePackageLacks) {
  Install();
  EXPECT_EQ(Shell(R"sh(
    printf '%s\n' 'cmake_minimum_required(VERSION 3.16)' 'project(asks CXX)' >CMakeLists.txt
    for request in 'COMPONENTS server' 'COMPONENTS engine' 'COMPONENTS engine server' \
        'OPTIONAL_COMPONENTS server'; do
      echo "find_package(halo-engine CONFIG QUIET $request)"
      echo 'message(${halo-engine_FOUND})'
    done >>CMakeLists.txt
    cmake -B build -G Ninja -DCMAKE_PREFIX_PATH="$PWD/root" 2>&1 >/dev/null | xargs
  )sh"),
            "0 1 0 1\n");
}

}  // namespace
}  // namespace embedding
