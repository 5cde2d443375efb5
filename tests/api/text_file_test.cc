#include "api/common/text_file.h"

#include <gmock/gmock.h>

#include "tests/support/private_directory.h"
#include "tests/support/status_matchers.h"

namespace api {
namespace {

TEST(TextFileTest, DecodesWhatEditorsWrite) {
  using std::string_literals::operator""s;
  ASSERT_OK_AND_ASSIGN(const auto directory, support::PrivateDirectory::Make());
  const auto read = [&](const std::string& bytes) {
    return ReadTextFile(*directory->Write("file", bytes)).value_or("failed");
  };
  for (const std::string& bytes :
       {"zé"s, "\xEF\xBB\xBFzé"s, "\xFF\xFEz\0\xE9\0"s, "\xFE\xFF\0z\0\xE9"s}) {
    EXPECT_EQ(read(bytes), "zé");
  }
  for (const std::string& kept :
       {""s, " z \r\n"s, "\xFF\xFEz"s, "\xFF\xFE\0\0z\0\0\0"s, std::string(10000, 'z')}) {
    EXPECT_EQ(read(kept), kept);
  }
  EXPECT_THAT(ReadTextFile(directory->path()),
              support::StatusIs(absl::StatusCode::kNotFound, testing::HasSubstr("Is a directory")));
}

TEST(TextFileTest, OnlyTabsInIndentationGetAHint) {
  EXPECT_EQ(TabHint("a:\tb\n\t\n\t# comment\n"), "");
  EXPECT_THAT(TabHint("a:\n \tb: c"), testing::HasSubstr("line 2"));
}

}  // namespace
}  // namespace api
