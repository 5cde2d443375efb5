#include "api/server/token_file.h"

#include <gmock/gmock.h>

#include "tests/support/logs.h"
#include "tests/support/private_directory.h"
#include "tests/support/status_matchers.h"

namespace api {
namespace {

TEST(TokenFileWatcherTest, OnlyStableAndValidContentsCount) {
  ASSERT_OK_AND_ASSIGN(const auto directory, support::PrivateDirectory::Make());
  ASSERT_OK_AND_ASSIGN(const std::string path, directory->Write("tokens", "ops:s"));
  TokenFileWatcher watcher(path);
  EXPECT_FALSE(watcher.Poll().has_value());
  ASSERT_OK(directory->Write("tokens", "ops:secret\n"));
  EXPECT_FALSE(watcher.Poll().has_value());
  EXPECT_TRUE(watcher.Poll().has_value());
  EXPECT_FALSE(watcher.Poll().has_value());
  ASSERT_OK(directory->Write("tokens", "no colon\n"));
  for (int i = 0; i < 4; ++i) {
    EXPECT_FALSE(watcher.Poll().has_value());
  }
  EXPECT_THAT(support::LogLines(), testing::Contains(testing::HasSubstr("line 1")).Times(1));
}

}  // namespace
}  // namespace api
