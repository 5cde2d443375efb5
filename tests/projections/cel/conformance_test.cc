// Runs the conformance cases of cel-spec that need no protobuf message and no container.

#include <cmath>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <sstream>

#include <gmock/gmock.h>

#include "engine/base/utf8.h"
#include "tests/projections/cel/testing.h"

namespace projections::cel {
namespace {

// Holds one field of protobuf's text format.
struct ProtoField {
  std::string name;
  std::string text;
  std::vector<ProtoField> fields;

  const ProtoField* Find(std::string_view wanted) const {
    const auto found = std::ranges::find(fields, wanted, &ProtoField::name);
    return found == fields.end() ? nullptr : &*found;
  }
  bool Mentions(std::string_view wanted) const {
    return name == wanted ||
           std::ranges::any_of(fields, [&](const ProtoField& one) { return one.Mentions(wanted); });
  }
};

class ProtoReader {
 public:
  explicit ProtoReader(std::string_view text) : rest_(text) {}

  std::vector<ProtoField> Fields() {
    std::vector<ProtoField> fields;
    while (Peek() != '}') {
      ProtoField& field = fields.emplace_back();
      field.name = Word();
      if (Peek() == '{') {
        Take(1);
        field.fields = Fields();
      } else if (Peek() != '"' && Peek() != '\'') {
        field.text = Word();
      }
      while (Peek() == '"' || Peek() == '\'') {
        Quoted(field.text);
      }
    }
    Take(1);
    return fields;
  }

 private:
  std::string Take(std::size_t count) {
    std::string taken(rest_.substr(0, count));
    rest_.remove_prefix(taken.size());
    return taken;
  }
  std::string Word() { return Take(rest_.find_first_of(" \n:,{}")); }
  char Peek() {
    Take(rest_.find_first_not_of(" \t\n:,"));
    if (rest_.starts_with('#')) {
      Take(rest_.find('\n'));
      return Peek();
    }
    return rest_.empty() ? '}' : rest_[0];
  }
  void Quoted(std::string& out) {
    const char quote = Take(1)[0];
    for (char c = Take(1).at(0); c != quote; c = Take(1).at(0)) {
      if (c == '\\') {
        Escape(Take(1)[0], out);
      } else {
        out += c;
      }
    }
  }
  void Escape(char c, std::string& out) {
    if (c == 'u' || c == 'U') {
      engine::AppendUtf8(static_cast<std::uint32_t>(std::stoi(Take(c == 'u' ? 4 : 8), nullptr, 16)),
                         out);
    } else if (c == 'x') {
      out += static_cast<char>(std::stoi(Take(2), nullptr, 16));
    } else if (c >= '0' && c <= '3') {
      out += static_cast<char>(std::stoi(c + Take(2), nullptr, 8));
    } else {
      const std::size_t index = std::string_view("abfnrtv").find(c);
      out += index == std::string_view::npos ? c : "\a\b\f\n\r\t\v"[index];
    }
  }

  std::string_view rest_;
};

Value ValueOfProto(const ProtoField& value) {
  const auto& [name, text, fields] = value.fields.at(0);
  if (name == "list_value") {
    Value::List list;
    std::ranges::transform(fields, std::back_inserter(list), ValueOfProto);
    return Value(std::move(list));
  }
  if (name == "map_value") {
    Value::Map map;
    for (const ProtoField& entry : fields) {
      map.emplace(*EncodeKey(ValueOfProto(*entry.Find("key"))), ValueOfProto(*entry.Find("value")));
    }
    return Value(std::move(map));
  }
  return name == "bool_value"     ? Value(text == "true")
         : name == "int64_value"  ? Value(std::int64_t{std::stoll(text)})
         : name == "uint64_value" ? Value(std::uint64_t{std::stoull(text)})
         : name == "double_value" ? Value(std::strtod(text.c_str(), nullptr))
         : name == "string_value" ? Value(text)
         : name == "bytes_value"  ? Value::Bytes(text)
         : name == "type_value"   ? Value::Type(text)
                                  : Value();
}

bool NeedsProtobuf(const ProtoField& test) {
  return test.Mentions("container") || test.Mentions("object_value") ||
         testing::Value(test.Find("expr")->text,
                        testing::ContainsRegex("TestAllTypes|protobuf\\.\\w+ ?\\{"));
}

// A case that ends in an error does not pass. A wrong value also fails the test.
bool PassesCase(const ProtoField& test) {
  std::vector<std::string> names;
  std::vector<Value> values;
  for (const ProtoField& field : test.fields) {
    if (field.name == "bindings") {
      names.push_back(field.Find("key")->text);
      values.push_back(ValueOfProto(*field.Find("value")->Find("value")));
    }
  }
  const std::string& source = test.Find("expr")->text;
  const auto expression = Parse(source, names);
  const auto result = expression.ok() ? Evaluate(*expression, values) : expression.status();
  if (test.Mentions("eval_error")) {
    EXPECT_FALSE(result.ok()) << source;
    return !result.ok();
  }
  if (!result.ok()) {
    std::cout << source << ": " << result.status() << "\n";
    return false;
  }
  const Value wanted =
      test.Find("value") != nullptr ? ValueOfProto(*test.Find("value")) : Value(true);
  Budget budget(kCostLimit);
  const bool is_right = wanted.kind() == result->kind() && Equal(wanted, *result, budget);
  EXPECT_TRUE(is_right) << source;
  return is_right;
}

TEST(CelConformanceTest, MostCasesPassAndNoneHasAWrongValue) {
  const char* const data = std::getenv("HALO_TEST_DATA");
  const auto folder =
      std::filesystem::path(data != nullptr ? data : HALO_SOURCE_ROOT "/../shared/data") / "cel";
  if (!std::filesystem::exists(folder)) {
    GTEST_SKIP() << "no suite in " << folder << "; set HALO_TEST_DATA";
  }
  int cases = 0;
  int passed = 0;
  for (const auto& file : std::filesystem::directory_iterator(folder)) {
    if (file.path().extension() != ".textproto") {
      continue;
    }
    std::ostringstream text;
    text << std::ifstream(file.path()).rdbuf();
    for (const ProtoField& section : ProtoReader(text.str()).Fields()) {
      for (const ProtoField& test : section.fields) {
        if (test.name == "test" && !NeedsProtobuf(test)) {
          ++cases;
          passed += PassesCase(test) ? 1 : 0;
        }
      }
    }
  }
  std::cout << passed << " of " << cases << " cases pass\n";
  EXPECT_GT(cases, 1000);
  EXPECT_GE(passed * 100, cases * 97);
}

}  // namespace
}  // namespace projections::cel
