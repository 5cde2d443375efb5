// This fixture follows the pages of docs/library in a directory outside the checkout.

#pragma once

#include <memory>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/postgres.h"
#include "tests/support/status_matchers.h"

namespace embedding {

// `block LANGUAGE` prints the page's first code block in that language. pkg-config finds the
// library that the test has installed.
inline constexpr char kShellPrelude[] = R"sh(
  set -euo pipefail
  page=$SOURCE/docs/library/embedding.md
  building=$SOURCE/docs/reference/library-build.md
  export PKG_CONFIG_PATH=$(find "$PWD" -name halo-engine.pc -printf %h:)${PKG_CONFIG_PATH:-}
  block() { sed -n '/^```'"$1"'$/,${/^```$/q;/^```/!p}' "$page"; }
)sh";

class EmbeddingTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_OK_AND_ASSIGN(directory_, support::PrivateDirectory::Make()); }

  // Returns the output of a script, which must succeed.
  std::string Shell(const std::string& script, const std::string& argument = "") const {
    const auto done = support::RunProcess(
        {.argv = {"bash", "-c", kShellPrelude + script, "bash", argument},
         .env = {"SOURCE=" HALO_SOURCE_ROOT, "BUILD=" HALO_BUILD_ROOT, "CCACHE_DISABLE=1"},
         .working_directory = directory_->path()},
        engine::Deadline::After(std::chrono::minutes(20)));
    if (!done.ok()) {
      ADD_FAILURE() << done.status();
      return "";
    }
    EXPECT_EQ(done->exit.code, 0) << script << "\n" << done->out << done->err;
    return done->out;
  }

  // Installs the library, and moves it from its configured prefix to ./root.
  void Install() const {
    Shell(R"sh(
      meson install -C "$BUILD" --no-rebuild --tags devel --destdir "$PWD/staged"
      mv "$(dirname "$(find staged -name include)")" root
    )sh");
  }

  void ConfigureSubproject() const {
    // The repository has the working tree's engine and lacks the rest of Halo.
    Shell(R"sh(
      unset "${!GIT_@}"
      export GIT_CONFIG_GLOBAL=/dev/null
      git init -q halo
      cp -r "$SOURCE"/{meson.build,meson_options.txt,engine,migrations,tools} halo
      git -C halo add .
      git -C halo -c user.name=Ada -c user.email=ada@example.com commit -qm Engine
      mkdir subprojects
      page=$building block ini | sed "s,^url = .*,url = file://$PWD/halo," >subprojects/halo.wrap
      block cpp >ledger.cc
      page=$building block meson >meson.build
      echo "shared_library('whole', dependencies: dependency('halo-engine').as_link_whole())" \
        >>meson.build
      meson setup build --force-fallback-for=halo-engine -Ddebug=false
    )sh");
  }

  void ExpectRunsOnBothStores(const std::string& program) const {
    ASSERT_OK_AND_ASSIGN(const std::string url, support::SharedCluster().CreateDatabase("ledger"));
    for (const std::string& store : {std::string("data"), url}) {
      SCOPED_TRACE(store);
      EXPECT_EQ(Shell(program + " \"$1\"", store), Shell("block text"));
      EXPECT_THAT(Shell(program + " \"$1\"", store), testing::StartsWith("balance: 140\n"));
    }
    ASSERT_OK_AND_ASSIGN(
        const std::string rows,
        support::SqlValue(url, "select count(*) from halo_journal where stream_id = 1"));
    EXPECT_EQ(rows, "6");
  }

 private:
  std::unique_ptr<support::PrivateDirectory> directory_;
};

}  // namespace embedding
