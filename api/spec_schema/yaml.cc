#include "api/spec_schema/yaml.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <cstdlib>
#include <sstream>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/strings/str_format.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include "api/common/text_file.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

absl::Status At(const YAML::Node& node, std::string_view what) {
  return absl::InvalidArgumentError(absl::StrFormat("line %d: %s", node.Mark().line + 1, what));
}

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
JsonValue TypedScalar(const YAML::Node& node) {
  if (bool flag = false; YAML::convert<bool>::decode(node, flag)) {
    return flag;
  }
  std::string text = node.Scalar();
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
  return number.is_number() ? number : PlainScalar(node.Scalar());
}

// `key` is that of the mapping entry whose value `node` is, if it is one.
JsonValue ScalarValue(const YAML::Node& node, std::string_view key) {
  const std::string& tag = node.Tag();
  // Quoted scalars and blocks have the tag `!`.
  const bool is_plain = tag == "?" || tag.empty();
  if (tag.ends_with(":bool") || tag.ends_with(":int") || tag.ends_with(":float") ||
      (is_plain && std::ranges::find(kTypedKeywords, key) != kTypedKeywords.end())) {
    return TypedScalar(node);
  }
  return is_plain ? PlainScalar(node.Scalar()) : JsonValue(boost::json::string(node.Scalar()));
}

// Stops the parser at the first value of a second document.
class OneDocumentOnly final : public YAML::EventHandler {
 public:
  void OnDocumentStart(const YAML::Mark& /*mark*/) override { ++documents_; }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t /*anchor*/) override { Check(mark); }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t /*anchor*/) override { Check(mark); }
  void OnScalar(const YAML::Mark& mark, const std::string& /*tag*/, YAML::anchor_t /*anchor*/,
                const std::string& /*value*/) override {
    Check(mark);
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string& /*tag*/,
                       YAML::anchor_t /*anchor*/, YAML::EmitterStyle::value /*style*/) override {
    Check(mark);
  }
  void OnSequenceEnd() override {}
  void OnMapStart(const YAML::Mark& mark, const std::string& /*tag*/, YAML::anchor_t /*anchor*/,
                  YAML::EmitterStyle::value /*style*/) override {
    Check(mark);
  }
  void OnMapEnd() override {}

 private:
  void Check(const YAML::Mark& mark) const {
    if (documents_ > 1) {
      throw YAML::ParserException(mark, "there is more than one document, or a stray comma");
    }
  }

  int documents_ = 0;
};

class Converter {
 public:
  absl::StatusOr<JsonValue> Convert(const YAML::Node& node, std::size_t depth,
                                    std::string_view key = {}) {
    if (!GUARD("yaml.values", ++values_ <= kMaxYamlValues)) {
      return At(node, absl::StrFormat("more than %d values", kMaxYamlValues));
    }
    text_bytes_ += key.size() + node.Scalar().size() + node.Tag().size();
    if (!GUARD("yaml.text-bytes", text_bytes_ <= kMaxYamlTextBytes)) {
      return At(node, absl::StrFormat("more than %d MiB of text", kMaxYamlTextBytes >> 20));
    }
    if (!GUARD("yaml.depth", depth <= kMaxJsonDepth)) {
      return At(node, absl::StrFormat("nested deeper than %d levels", kMaxJsonDepth));
    }
    switch (node.Type()) {
      case YAML::NodeType::Map:
        return Map(node, depth);
      case YAML::NodeType::Sequence:
        return Sequence(node, depth);
      case YAML::NodeType::Scalar:
        return ScalarValue(node, key);
      case YAML::NodeType::Null:
      case YAML::NodeType::Undefined:
        break;
    }
    return JsonValue(nullptr);
  }

 private:
  absl::StatusOr<JsonValue> Map(const YAML::Node& node, std::size_t depth) {
    JsonObject object;
    for (const auto& member : node) {
      if (!member.first.IsScalar()) {
        return At(member.first, "expected a key");
      }
      const std::string& key = member.first.Scalar();
      if (key == "<<") {
        return At(member.first, "merge keys are not read: write the members out");
      }
      ASSIGN_OR_RETURN(JsonValue value, Convert(member.second, depth + 1, key));
      if (!object.emplace(key, std::move(value)).second) {
        return At(member.first, absl::StrFormat("%s appears twice", key));
      }
    }
    return JsonValue(std::move(object));
  }

  absl::StatusOr<JsonValue> Sequence(const YAML::Node& node, std::size_t depth) {
    JsonArray array;
    for (const YAML::Node& element : node) {
      ASSIGN_OR_RETURN(JsonValue value, Convert(element, depth + 1));
      array.push_back(std::move(value));
    }
    return JsonValue(std::move(array));
  }

  std::size_t values_ = 0;
  std::size_t text_bytes_ = 0;
};

}  // namespace

YAML::Node LoadOneYamlDocument(const std::string& text) {
  std::istringstream stream(text);
  YAML::Parser parser(stream);
  OneDocumentOnly handler;
  while (parser.HandleNextDocument(handler)) {
  }
  return YAML::Load(text);
}

absl::StatusOr<JsonValue> JsonOfYaml(const std::string& text) {
  try {
    return Converter().Convert(LoadOneYamlDocument(text), 1);
  } catch (const YAML::Exception& error) {
    return absl::InvalidArgumentError(
        absl::StrFormat("line %d: %s%s", error.mark.line + 1, error.msg, TabHint(text)));
  }
}

}  // namespace api
