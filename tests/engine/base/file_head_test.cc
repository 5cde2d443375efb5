#include "engine/base/file_head.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/status_matchers.h"

namespace engine::inline libhalo {
namespace {

using support::StatusIs;
using testing::HasSubstr;

constexpr FileFormat kFormat{.magic = "HALOTEST", .version = 7, .name = "the file"};

std::string ExampleHead() {
  std::string bytes = FileHead(kFormat, 3) + "body";
  AppendChecksum(bytes);
  return bytes;
}

TEST(FileHeadTest, WhatWasWrittenIsRead) {
  const std::string bytes = ExampleHead();
  EXPECT_EQ(bytes.substr(0, kFileHeadBytes), std::string("HALOTEST\7\0\0\0\3\0\0\0", 16));
  EXPECT_TRUE(HasMagic(kFormat, bytes));
  EXPECT_TRUE(EndsWithChecksum(bytes));
  EXPECT_OK(CheckVersion(kFormat, bytes));
  EXPECT_EQ(FileCount(bytes), 3U);
  EXPECT_EQ(FileBody(bytes), "body");
}

TEST(FileHeadTest, DamageAndAnotherVersionAreTold) {
  std::string bytes = ExampleHead();
  EXPECT_FALSE(HasMagic(kFormat, bytes.substr(0, kFileHeadBytes + kFileChecksumBytes - 1)));
  bytes[8] = 8;
  EXPECT_FALSE(EndsWithChecksum(bytes));
  EXPECT_THAT(CheckVersion(kFormat, bytes),
              StatusIs(absl::StatusCode::kFailedPrecondition,
                       HasSubstr("the file is of format version 8; this program reads version 7")));
  bytes[0] = 'X';
  EXPECT_FALSE(HasMagic(kFormat, bytes));
}

}  // namespace
}  // namespace engine::inline libhalo
