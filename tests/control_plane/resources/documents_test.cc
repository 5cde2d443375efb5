#include "api/cli/resources/documents.h"

#include <bit>
#include <cmath>

#include "api/cli/resources/commands.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/common/text_file.h"
#include "engine/base/status_message.h"
#include "tests/control_plane/resources/fixture.h"
#include "tests/support/private_directory.h"
#include "tests/support/seeded_random.h"

namespace resource_cli {
namespace {

// Returns the line and the value of each document, or the error.
std::string Parsed(const std::string& text, const std::string& file = "f") {
  static const auto folder = support::PrivateDirectory::Make().value();
  const std::string prefix = folder->path() + "/";
  const auto documents =
      api::cli::resources::ReadDocuments({folder->Write(file, text).value()}, false);
  if (!documents.ok()) {
    return api::Substitute(engine::MessageOf(documents.status()), {{prefix, ""}});
  }
  std::string all;
  for (const auto& document : *documents) {
    all += std::to_string(document.line) + api::CanonicalJson(document.value);
  }
  return all;
}

std::string WithValue(const std::string& value) {
  return Parsed("kind: K\nname: a\nspec:\n  v: " + value + "\n");
}

std::string ReadAs(const std::string& json) {
  return R"(1{"kind":"K","name":"a","spec":{"v":)" + json + "}}";
}

TEST(ResourceDocumentsTest, AValueThatReadersAgreeOnKeepsItsMeaning) {
  for (const std::string same : {"0", "-7", "1.1", "0.25", "18446744073709551615", "1e+30", "null",
                                 "-9223372036854775808", "9007199254740993", "true", "\"no\""}) {
    EXPECT_EQ(WithValue(same), ReadAs(same));
  }
  for (const std::string text : {"1.2.3", "10.0.0.1/8", "80:80", "512Mi", "v1.10", "nO", "2026-11",
                                 "0xZ", "e5", "a#b", "1,000", "1e5x"}) {
    EXPECT_EQ(WithValue(text), ReadAs('"' + text + '"'));
  }
  EXPECT_EQ(WithValue("False"), ReadAs("false"));
  EXPECT_EQ(WithValue("~"), ReadAs("null"));
  EXPECT_EQ(WithValue("1.0e-7"), ReadAs("1e-7"));
  EXPECT_EQ(WithValue("'1.10'"), ReadAs(R"("1.10")"));
  EXPECT_EQ(WithValue("!!str 010"), ReadAs(R"("010")"));
  EXPECT_EQ(WithValue("|\r\n    no\r\n    1.10"), ReadAs(R"("no\n1.10\n")"));
  EXPECT_EQ(WithValue("{on: 1, 010: 2}"), ReadAs(R"({"010":2,"on":1})"));
  EXPECT_EQ(WithValue("[&a {p: 1, q: 2}, {<<: *a, q: 3}]"),
            ReadAs(R"([{"p":1,"q":2},{"p":1,"q":3}])"));
}

TEST(ResourceDocumentsTest, ADoubtfulValueIsRefusedWithItsLine) {
  for (const std::string value : {"no",
                                  "Yes",
                                  "ON",
                                  "y",
                                  "1.10",
                                  "1.0",
                                  "010",
                                  "089",
                                  "0o17",
                                  "0x1F",
                                  "0b11",
                                  "1_000",
                                  "+1",
                                  ".5",
                                  "5.",
                                  "1e5",
                                  "12e345",
                                  "1e400",
                                  "1e+400",
                                  "1e-400",
                                  "12:30",
                                  "1:02:03.5",
                                  ".inf",
                                  ".NaN",
                                  "2026-11-30",
                                  "2026-11-30T10:00:00Z",
                                  "2026-1-2 3:04:05 +1",
                                  "123456789012345678901234567890",
                                  "0.1234567890123456789"}) {
    EXPECT_THAT(WithValue(value),
                AllOf(StartsWith("f:4: the value of spec.v "), testing::EndsWith("quote it")))
        << value;
  }
}

TEST(ResourceDocumentsTest, AnAddressThatEndsInColonsNeverBecomesAMapping) {
  EXPECT_EQ(WithValue("[192.0.2.1, 2001:db8::]"), ReadAs(R"(["192.0.2.1","2001:db8::"])"));
  for (const char* value : {"[ 2001:db8:: ]", "\n  - 2001:db8::", "\n    2001:db8::"}) {
    EXPECT_THAT(WithValue(value), HasSubstr("is a key without a value in YAML; quote it")) << value;
  }
  for (const char* value : {"{'a:': }", "{a:: null}"}) {
    EXPECT_EQ(WithValue(value), ReadAs(R"({"a:":null})"));
  }
}

TEST(ResourceDocumentsTest, ARefusalNamesTheFieldAndNotItsValue) {
  for (const auto& [value, path] : {std::pair("{pin: 0815}", "pin"),
                                    {"{pullSecret: {pins: [1, 0815]}}", "pullSecret.pins.1"},
                                    {"[{value: 0815, name: DB_PASSWORD}]", "0.value"}}) {
    EXPECT_THAT(WithValue(value), AllOf(StartsWith("f:4: the value of spec.v." + std::string(path)),
                                        testing::Not(HasSubstr("0815"))));
  }
}

TEST(ResourceDocumentsTest, NamesAndLabelsKeepTheirSpelling) {
  EXPECT_EQ(
      Parsed("{kind: K, name: 010, labels: {v: 1.10, no: no}, owner_references: {name: 1e5}}"),
      R"(1{"kind":"K","labels":{"no":"no","v":"1.10"},"name":"010",)"
      R"("owner_references":{"name":"1e5"}})");
}

TEST(ResourceDocumentsTest, EveryFormOfSeveralDocumentsIsRead) {
  const auto on_lines = [](int first, int second) {
    return std::to_string(first) + R"({"kind":"K","name":"a"})" + std::to_string(second) +
           R"({"kind":"K","name":"b"})";
  };
  const std::string a = R"({"kind":"K","name":"a"})";
  const std::string b = R"({"kind":"K","name":"b"})";
  EXPECT_EQ(Parsed("\xEF\xBB\xBF---\r\nkind: K\r\nname: a\r\n---\r\n# empty\r\n---\r\nkind: K\r\n"
                   "name: b\r\n...\r\n"),
            on_lines(2, 7));
  EXPECT_EQ(Parsed("- {kind: K, name: a}\n- {kind: K, name: b}"), on_lines(1, 2));
  EXPECT_EQ(Parsed("total: 2\nitems:\n- " + a + "\n- " + b), on_lines(3, 4));
  EXPECT_EQ(Parsed("\xEF\xBB\xBF[\r\n\t" + a + ",\r\n\t" + b + "]"), on_lines(2, 3));
  EXPECT_EQ(Parsed("{\"items\":[\n" + a + ",\n\n" + b + "]}"), on_lines(2, 4));
  EXPECT_EQ(Parsed("\n" + a + "\n" + b + "\n"), on_lines(2, 3));
  EXPECT_EQ(Parsed(a + "\n---\n" + b), on_lines(1, 3));
  EXPECT_EQ(Parsed(R"({"items":[]})"), "");
  EXPECT_EQ(Parsed(R"({"kind":"K","name":"a","spec":{"v":[1.10,1e5,"]\"}"]}})"),
            ReadAs(R"([1.1,100000,"]\"}"])"));
}

TEST(ResourceDocumentsTest, ACommentInJsonIsCalledOne) {
  const std::string resource = R"({"kind": "K", "name": "a"})";
  for (const std::string& text :
       {"// note\n" + resource, "/* note */ " + resource, resource + " // note",
        std::string("{\"kind\": \"K\", // note\n\"name\": \"a\"}")}) {
    EXPECT_THAT(Parsed(text, "f.json"), StartsWith("f.json:1: invalid JSON: JSON has no comments"));
  }
  EXPECT_THAT(Parsed("// note\n{\n\"kind\": \"K\"\n}", "f.yaml"),
              HasSubstr("line 1 has `//`, but JSON has no comments"));
}

TEST(ResourceDocumentsTest, AMistakeIsRefusedWithItsLine) {
  const std::string head = "kind: K\nname: a\n";
  const std::pair<std::string, std::string> cases[] = {
      {head + "name: b", "f:3: duplicate key \"name\""},
      {head + "spec:\n\tv: 1", "indented with a tab"},
      {head + "lables: {}", "f:3: unknown field \"lables\""},
      {head + "items: []", "f:3: unknown field \"items\""},
      {head + "spec: !include x", "f:3: halo knows no such tag"},
      {head + "spec: [1]", "f:3: spec must be a mapping"},
      {head + "spec: {v: \"\\0\"}", "f:3: Halo cannot store"},
      {head + "labels: {team: }", "f:3: the label \"team\" must be text"},
      {head + "owner_references: prod", "f:3: owner_references must be {name: NAME}"},
      {head + "references: {next: [{nmae: b}]}", "f:3: references.next must be a list"},
      {head + "spec: " + std::string(60, '[') + std::string(60, ']'), "f:3: values nest deeper"},
      {head + "---\njust text", "f:4: a resource must be a mapping"},
      {"{\"kind\":\"K\",\"name\":\"a\",\"spec\":{\n\"v\": 2 // two\n}}", "f:2: invalid JSON"},
      {"name: a", "f:1: the resource needs a kind"},
      {"# nothing\n---\n", "f: there are no resources"},
      {"{\"kind\":\"K\",\"name\":\"a\"}\n{\"kind\":\n\"K\",\"kind\":1}", "f:3: invalid JSON"}};
  for (const auto& [text, error] : cases) {
    EXPECT_THAT(Parsed(text), HasSubstr(error));
  }
  EXPECT_THAT(Parsed("{\"spec\":\n123456789012345678901234567890}", "f.json"),
              StartsWith("f.json:2: invalid JSON: integer beyond 64 bits"));
  std::string bomb = "a0: &a0 [x, x, x, x]\n";
  for (int i = 1; i < 20; ++i) {
    bomb += api::Substitute("aN: &aN [*aP, *aP, *aP, *aP]\n",
                            {{"N", std::to_string(i)}, {"P", std::to_string(i - 1)}});
  }
  EXPECT_THAT(Parsed(bomb), HasSubstr("the input exceeds 1000000 values"));
}

api::JsonValue RandomValue(engine::Random& random, int depth) {
  static const std::vector<std::string> pieces = {
      "no", "1", "0", ".", "e", "x", "_", ":", " ", "-", "#", "\n", "\"", "\\", "é", "😀", "null"};
  const auto text = [&random] {
    std::string joined;
    for (std::uint64_t left = random.Below(5); left > 0; --left) {
      joined += pieces[random.Below(pieces.size())];
    }
    return joined;
  };
  const auto number = std::bit_cast<double>(random.NextU64());
  api::JsonValue value;
  switch (random.Below(depth == 0 ? 5 : 7)) {
    case 0:
      return random.Below(2) == 0 ? value : api::JsonValue(random.Below(2) == 0);
    case 1:
      return static_cast<std::int64_t>(random.NextU64()) >> random.Below(64);
    case 2:
      return std::isfinite(number) ? number : 0.5;
    case 5:
      return api::JsonArray{RandomValue(random, depth - 1), RandomValue(random, depth - 1)};
    case 6:
      value.emplace_object()[text()] = RandomValue(random, depth - 1);
      value.get_object()[text()] = RandomValue(random, depth - 1);
      return value;
    default:
      value = text();
      return value;
  }
}

std::string BlockYaml(const api::JsonValue& value, const std::string& indent) {
  std::string yaml;
  for (const api::JsonValue& item : api::ListAt(value, "")) {
    yaml.append("\r\n" + indent).append("- " + BlockYaml(item, indent + "  "));
  }
  for (const auto& member : api::MapAt(value, "")) {
    yaml.append("\r\n" + indent).append(api::YamlString(member.key()));
    yaml.append(": " + BlockYaml(member.value(), indent + "  "));
  }
  if (value.is_string()) {
    return api::YamlString(api::ViewOf(value));
  }
  return yaml.empty() ? api::CanonicalJson(value) : yaml;
}

TEST(ResourceDocumentsTest, ARandomValueComesBackFromYamlAndFromJson) {
  support::SeededRandom random;
  for (int round = 0; round < 500; ++round) {
    const api::JsonValue value = RandomValue(random, 3);
    const std::string expected = ReadAs(api::CanonicalJson(value));
    ASSERT_EQ(WithValue(BlockYaml(value, "    ")), expected);
    ASSERT_EQ(Parsed(expected.substr(1)), expected);
  }
}

TEST(ResourceDocumentsTest, TheManualNamesEveryCommandAndOption) {
  const std::string manual =
      Must(api::ReadTextFile(HALO_SOURCE_ROOT "/docs/reference/commands.md"));
  api::cli::Command halo;
  api::cli::AddResourceCommands(halo);
  for (const api::cli::Command& command : halo.commands) {
    EXPECT_THAT(manual, HasSubstr("halo " + command.name));
    for (const api::cli::Option& option : command.options) {
      EXPECT_THAT(manual, HasSubstr(option.names.substr(0, option.names.find(','))));
    }
  }
}

}  // namespace
}  // namespace resource_cli
