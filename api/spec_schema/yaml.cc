#include "api/spec_schema/yaml.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <cstdlib>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/common/yaml.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

struct Word {
  std::string_view text;
  JsonValue value;
};

// Digits only, with what a JSON number may have beside them, and at least one digit.
bool LooksLikeNumber(std::string_view text) {
  return text.find_first_not_of("+-.eE0123456789") == std::string_view::npos &&
         text.find_first_of("0123456789") != std::string_view::npos;
}

JsonValue PlainScalar(const std::string& text) {
  static const std::vector<Word> words = {
      {"", nullptr},     {"~", nullptr},   {"null", nullptr}, {"Null", nullptr},
      {"NULL", nullptr}, {"true", true},   {"True", true},    {"TRUE", true},
      {"false", false},  {"False", false}, {"FALSE", false},
  };
  for (const Word& word : words) {
    if (word.text == text) {
      return word.value;
    }
  }
  if (LooksLikeNumber(text)) {
    const std::string unsigned_text = text.front() == '+' ? text.substr(1) : text;
    JsonParse parsed = ParseJson(unsigned_text);
    if (parsed.ok() && parsed.value->is_number()) {
      return *std::move(parsed.value);
    }
    // YAML also writes `.5`, `1.` and integers of any length.
    char* end = nullptr;
    const double number = std::strtod(text.c_str(), &end);
    if (*end == '\0' && number - number == 0) {
      return number;
    }
  }
  return boost::json::string(text);
}

constexpr auto kTypedKeywords = std::to_array<std::string_view>(
    {"nullable", "readOnly", "uniqueItems", "additionalProperties", "unevaluatedProperties",
     "unevaluatedItems", "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf",
     "minLength", "maxLength", "minItems", "maxItems", "minContains", "maxContains",
     "minProperties", "maxProperties"});

// Reads a scalar that is meant as a boolean or a number, in any spelling of YAML 1.1 and 1.2.
JsonValue TypedScalar(const YamlValue& node) {
  static const RE2 yes("[yY]|[yY]es|YES|[oO]n|ON");
  static const RE2 no("[nN]|[nN]o|NO|[oO]ff|OFF");
  if (const bool is_yes = RE2::FullMatch(node.text, yes); is_yes || RE2::FullMatch(node.text, no)) {
    return is_yes;
  }
  std::string text = node.text;
  std::erase(text, '_');
  for (const auto& [prefix, base] : {std::pair("0x", 16), std::pair("0o", 8), std::pair("0b", 2)}) {
    if (text.starts_with(prefix)) {
      std::int64_t number = 0;
      const char* const end = text.data() + text.size();
      const auto read = std::from_chars(text.data() + 2, end, number, base);
      if (read.ec == std::errc() && read.ptr == end) {
        return number;
      }
    }
  }
  const JsonValue number = PlainScalar(text);
  return number.is_number() ? number : PlainScalar(node.text);
}

// `key` is that of the mapping entry whose value `node` is, if it is one.
JsonValue ScalarValue(const YamlValue& node, std::string_view key) {
  const bool is_plain = node.tag == YamlValue::Tag::kNone;
  if (node.tag == YamlValue::Tag::kTyped ||
      (is_plain && std::ranges::find(kTypedKeywords, key) != kTypedKeywords.end())) {
    return TypedScalar(node);
  }
  return is_plain ? PlainScalar(node.text) : JsonValue(boost::json::string(node.text));
}

absl::StatusOr<JsonValue> ConvertYaml(const YamlValue& node, std::string_view key = {}) {
  if (node.is_list()) {
    JsonArray array;
    for (const YamlValue& element : node.children()) {
      ASSIGN_OR_RETURN(JsonValue value, ConvertYaml(element));
      array.push_back(std::move(value));
    }
    return JsonValue(std::move(array));
  }
  if (!node.is_map()) {
    return node.tag == YamlValue::Tag::kNull ? JsonValue(nullptr) : ScalarValue(node, key);
  }
  JsonObject object;
  for (std::size_t i = 0; i < node.children().size(); i += 2) {
    const YamlValue& name = node.children()[i];
    if (name.text == "<<") {
      return AtLine(name, "merge keys are not read: write the members out");
    }
    ASSIGN_OR_RETURN(JsonValue value, ConvertYaml(node.children()[i + 1], name.text));
    if (!object.emplace(name.text, std::move(value)).second) {
      return AtLine(name, absl::StrFormat("%s appears twice", name.text));
    }
  }
  return JsonValue(std::move(object));
}

}  // namespace

absl::StatusOr<JsonValue> JsonOfYaml(const std::string& text) {
  const absl::StatusOr<YamlValue> document = ReadYamlDocument(text);
  if (!document.ok()) {
    return absl::InvalidArgumentError(engine::MessageOf(document.status()) + YamlHint(text));
  }
  return ConvertYaml(*document);
}

}  // namespace api
