#include "api/common/text_file.h"

#include <sstream>

#include <absl/strings/str_format.h>
#include <gmock/gmock.h>
#include <unistd.h>

#include "api/common/text_reader.h"
#include "engine/base/disk.h"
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
       {"zé"s, "\xEF\xBB\xBFzé"s, "\xFF\xFEz\0\xE9\0"s, "\xFE\xFF\0z\0\xE9"s,
        "\xFF\xFE\0\0z\0\0\0\xE9\0\0\0"s, "\0\0\xFE\xFF\0\0\0z\0\0\0\xE9"s}) {
    EXPECT_EQ(read(bytes), "zé");
  }
  for (const std::string& kept :
       {""s, " z \r\n"s, "+/v8key="s, "caf\xE9"s, "z\0"s, std::string(100'000, 'z')}) {
    EXPECT_EQ(read(kept), kept);
  }
  EXPECT_EQ(read("\xEF\xBB\xBFz\xE9"), "z\xE9");
  EXPECT_THAT(ReadTextFile(*directory->Write("cut", "\xFF\xFEz")),
              support::StatusIs(absl::StatusCode::kFailedPrecondition,
                                testing::HasSubstr("cut has the byte-order mark of UTF-16LE")));
  EXPECT_THAT(ReadTextFile(directory->path()),
              support::StatusIs(absl::StatusCode::kNotFound, testing::HasSubstr("Is a directory")));
}

TEST(TextFileTest, MarksAndCharactersMayArriveInPieces) {
  using std::string_literals::operator""s;
  // The second half of the last character is missing.
  const std::string bytes = "\xFF\xFEz\0\x3D\xD8\0\xDE\x3D\xD8z\0"s;
  std::size_t at = 0;
  TextReader reader("it", [&] { return bytes.substr(at++, 1); });
  EXPECT_EQ(reader.Next(), "z");
  EXPECT_EQ(at, 4U);
  EXPECT_EQ(reader.Next(), "\U0001F600");
  EXPECT_OK(reader.status());
  EXPECT_EQ(reader.Next(), "");
  EXPECT_TRUE(absl::IsFailedPrecondition(reader.status()));
}

TEST(TextFileTest, APipeIsReadUpToTheLimit) {
  const auto read = [](std::size_t size) {
    int ends[2];
    EXPECT_EQ(pipe(ends), 0);
    const engine::Fd reader(ends[0]);
    EXPECT_EQ(write(engine::Fd(ends[1]).get(), std::string(size, 'z').data(), size),
              static_cast<ssize_t>(size));
    return ReadTextFile("/dev/fd/" + std::to_string(reader.get()), 10).value_or("failed");
  };
  EXPECT_EQ(read(0), "");
  EXPECT_EQ(read(10), "zzzzzzzzzz");
  EXPECT_EQ(read(11), "failed");
}

TEST(TextFileTest, LinesOfAnyLengthAreReadUpToTheLimit) {
  for (const std::size_t size : {1, 4094, 4095, 4096, 8190}) {
    const std::string text(size, 'z');
    std::istringstream input(absl::StrFormat("%s\n\n%s", text, text));
    std::vector<std::string> lines;
    for (std::string line; ReadBoundedLine(input, line, 9000);) {
      lines.push_back(line);
    }
    EXPECT_THAT(lines, testing::ElementsAre(text, "", text));
  }
  std::istringstream endless(std::string(90'000, 'z'));
  std::string line;
  EXPECT_TRUE(ReadBoundedLine(endless, line, 9000));
  EXPECT_LT(line.size(), 20'000U);
}

TEST(TextFileTest, OnlyTabsInIndentationGetAHint) {
  EXPECT_EQ(TabHint("a:\tb\n\t\n\t# comment\n"), "");
  EXPECT_THAT(TabHint("a:\n \tb: c"), testing::HasSubstr("line 2"));
}

}  // namespace
}  // namespace api
