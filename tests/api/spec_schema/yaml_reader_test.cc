#include <cstdlib>
#include <filesystem>
#include <map>
#include <sstream>

#include <gmock/gmock.h>
#include <re2/re2.h>

#include "api/common/quoting.h"
#include "api/common/text_file.h"
#include "api/common/yaml.h"
#include "engine/base/text.h"

namespace api {
namespace {

std::string OutlineOf(const YamlValue& value) {
  if (value.alias_line != 0) {
    return "*";
  }
  if (!value.is_list() && !value.is_map()) {
    return "<" + value.text + ">";
  }
  std::string inner;
  for (const YamlValue& child : value.children()) {
    inner += OutlineOf(child);
  }
  return value.is_map() ? "{" + inner + "}" : "[" + inner + "]";
}

// Returns the outline of each document followed by `;`, or else the error.
std::string Outline(std::string_view yaml) {
  YamlExtent total;
  const YamlStream stream = ReadYaml(yaml, {}, total);
  if (stream.error) {
    return "line " + std::to_string(stream.error->line) + ": " + stream.error->message;
  }
  std::string outline;
  for (const YamlValue& document : stream.documents) {
    outline += OutlineOf(document) + ";";
  }
  return outline;
}

void ExpectOutlines(const std::map<std::string, std::string>& cases) {
  for (const auto& [yaml, expected] : cases) {
    for (const char* line_end : {"\n", "\r\n", "\r"}) {
      EXPECT_THAT(Outline(Substitute(yaml, {{"\n", line_end}})), testing::StartsWith(expected))
          << yaml;
    }
  }
}

TEST(YamlReaderTest, TextsKeepEveryCharacter) {
  ExpectOutlines({{"[https://example.com/a?b=1, ::1]", "[<https://example.com/a?b=1><::1>];"},
                  {R"("10\_GB\N\xe9\ud83d\ude00")", "<10\u00A0GB\u0085é😀>;"},
                  {"a: 'x\n\n  '\n", "{<a><x\n>};"},
                  {"\"x\\\n  \\ \n y\"", "<x  y>;"},
                  {"- >\n a\n b\n\n  c\n\n- |+\n d\n\n- |1-\n  e\n", "[<a b\n\n c\n><d\n\n>< e>];"},
                  {"a: |\n  x", "{<a><x>};"}});
}

TEST(YamlReaderTest, SloppyFilesKeepTheirMeaning) {
  ExpectOutlines({{"a:\n  b: [\n1,\n\t2\n]\n", "{<a>{<b>[<1><2>]}};"},
                  {"a:\n  b: \"x\ny\"\n", "{<a>{<b><x y>}};"},
                  {"a:\n[1]\nb:\n'x'\nc:\n'd':\n\ty", "{<a>[<1>]<b><x><c><><d><y>};"},
                  {"a:\t'1'#c\n\t# caf\xE9\nb: \"it\\'s\"", "{<a><1><b><it's>};"},
                  {"{a:1, b:, c: [-,,x]}", "{<a:1><><b><><c>[<-><><x>]};"},
                  {"\uFEFFa: 1\n\uFEFF%YAML 1.1\n---\nb: 2", "{<a><1>};{<b><2>};"}});
}

TEST(YamlReaderTest, WideTextWithoutAMarkIsRefused) {
  for (const std::string& text : {std::string("[\0]\0", 4), std::string("\0\0\0x", 4)}) {
    EXPECT_FALSE(ReadYamlDocument(text).ok());
    EXPECT_THAT(YamlHint(text), testing::HasSubstr("UTF-16 and UTF-32 need a byte-order mark"));
  }
}

TEST(YamlReaderTest, AColonBeforeACommaOrABracketEndsOnlyAKey) {
  ExpectOutlines({{"[192.0.2.1, 2001:db8::]", "[<192.0.2.1><2001:db8::>];"},
                  {"[::,fd00::,&a b:, *a]", "[<::><fd00::><b:>*];"},
                  {"{a: fd00::, b:, c: ::}", "{<a><fd00::><b><><c><::>};"},
                  {"[a: , b:[c], 'd':, ? e:]", "[{<a><>}{<b>[<c>]}{<d><>}{<e><>}];"}});
}

TEST(YamlReaderTest, NoBreakSpacesCannotIndent) {
  const std::string refusal = "line 2: invalid YAML: the line is indented with a no-break space";
  ExpectOutlines({{"a:\n\u00A0\u00A0b: 1", refusal},
                  {"a:\n \u202Fb: 1", refusal},
                  {"[a\n\u00A0]", refusal},
                  {"a: |\n \u00A0x\nb: \u00A0y", "{<a><\u00A0x\n><b><\u00A0y>};"}});
}

TEST(YamlReaderTest, AnAliasIsAsDeepAsItsAnchor) {
  const std::string anchor = "- &a " + std::string(63, '[') + std::string(63, ']');
  ExpectOutlines({{anchor + "\n- &b x\n- [*b]\n- *a", "[[["},
                  {anchor + "\n- [*a]", "line 2: values nest deeper"}});
}

TEST(YamlReaderTest, QuotedTextReadsBack) {
  std::string text = "é\u0085\u2028\uFEFF😀";
  for (int c = 0; c < 128; ++c) {
    text += static_cast<char>(c);
  }
  EXPECT_TRUE(RE2::FullMatch(QuotedYaml(text), "[ -~]*"));
  EXPECT_EQ(Outline(QuotedYaml(text + "\xFF")), "<" + text + "\uFFFD>;");
}

// The suite writes signs for white space.
std::string WithoutSuiteSigns(const std::string& text) {
  return Substitute(
      text,
      {{"␣", " "}, {"—", ""}, {"»", "\t"}, {"←", "\r"}, {"⇔", "\uFEFF"}, {"↵", ""}, {"∎\n", ""}});
}

std::string OutlineOfEvents(const std::string& events) {
  static const RE2 scalar(R"( *=VAL (?:&\S+ )?(?:<\S*> )?(?::null|:~|.(.*)))");
  std::map<std::string_view, std::string> signs = {{"+MAP", "{"}, {"-MAP", "}"}, {"+SEQ", "["},
                                                   {"-SEQ", "]"}, {"=ALI", "*"}, {"-DOC", ";"}};
  std::string outline;
  std::istringstream lines(events);
  for (std::string line, text; std::getline(lines, line);) {
    if (RE2::FullMatch(line, scalar, &text)) {
      text = Substitute(
          text, {{"\\\\", "\\"}, {"\\n", "\n"}, {"\\t", "\t"}, {"\\r", "\r"}, {"\\b", "\b"}});
      outline.append("<").append(text).append(">");
    } else if (const auto sign = signs.find(engine::Trim(line).substr(0, 4)); sign != signs.end()) {
      outline += sign->second;
    }
  }
  return outline;
}

TEST(YamlReaderTest, NoValidCaseOfThePublicSuiteIsMisread) {
  const char* const data = std::getenv("HALO_TEST_DATA");
  const auto folder =
      std::filesystem::path(data != nullptr ? data : HALO_SOURCE_ROOT "/../shared/data") / "yaml";
  if (!std::filesystem::exists(folder)) {
    GTEST_SKIP() << "HALO_TEST_DATA has no YAML test suite";
  }
  // Each of these files has a key that is a list, a mapping or null.
  constexpr std::string_view kWithOtherKeys =
      "2JQS 4FJ6 6BFJ 6M2F 6PBE 9MMW CFD4 DFF7 FRK4 KK5P LX3P M2N8 M5DY NHX8 NKF9 PW8X Q9WF RZP5 "
      "S3PD SBG9 SM9W UKK6 V9D5 X38W XW4D";
  int valid_read = 0;
  int invalid_refused = 0;
  for (const auto& file : std::filesystem::directory_iterator(folder)) {
    if (file.path().extension() != ".yaml") {
      continue;
    }
    const std::string name = file.path().stem();
    const YamlValue cases = ReadYamlDocument(ReadTextFile(file.path()).value()).value();
    std::map<std::string, std::string> fields;  // A case inherits all but `fail`.
    for (const YamlValue& one : cases.children()) {
      fields.erase("fail");
      for (std::size_t i = 0; i < one.children().size(); i += 2) {
        fields[one.children()[i].text] = WithoutSuiteSigns(one.children()[i + 1].text);
      }
      if (fields.contains("skip")) {
        break;
      }
      const std::string outline = Outline(fields["yaml"]);
      const bool is_refused = outline.starts_with("line ");
      if (fields.contains("fail")) {
        invalid_refused += is_refused ? 1 : 0;
      } else if (!is_refused || kWithOtherKeys.find(name) == std::string_view::npos) {
        EXPECT_EQ(outline, OutlineOfEvents(fields["tree"])) << name;
        ++valid_read;
      }
    }
  }
  EXPECT_GE(valid_read, 282);
  EXPECT_GE(invalid_refused, 70);
}

}  // namespace
}  // namespace api
