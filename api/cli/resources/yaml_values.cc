#include "api/cli/resources/yaml_values.h"

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/common/json_path.h"
#include "api/policy/messages.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api::cli::resources {
namespace {

// Returns why readers of YAML disagree about a bare scalar, or null if it is text to all of them.
const char* DoubtAbout(const std::string& text) {
  static const std::pair<RE2, const char*> doubts[] = {
      {"y|Y|yes|Yes|YES|n|N|no|No|NO|on|On|ON|off|Off|OFF",
       "is a boolean in YAML 1.1 and text in 1.2; write true or false, or quote it"},
      {R"(-?(0|[1-9]\d*)\.\d*0)",
       "would lose its last zero as a number; write it without, or quote it"},
      {R"([-+]?(0[xX][[:xdigit:]_]+|0[oO][0-7_]+|0[bB][01_]+))"
       R"(|[-+]?(\d[\d_]*\.?[\d_]*|\.\d[\d_]*)([eE][-+]?\d+)?)",
       "is not a plain decimal number, and would change as one; write it as one, or quote it"},
      {R"([-+]?\d[\d_]*(:[0-5]?\d)+(\.[\d_]*)?)", "is a number of base 60 in YAML 1.1; quote it"},
      {R"([-+]?\.(inf|Inf|INF)|\.(nan|NaN|NAN))", "is a number that JSON cannot hold; quote it"},
      {R"(\d{4}-\d\d?-\d\d?(([Tt]|[ \t]+)\d\d?:\d\d:\d\d(\.\d*)?)"
       R"([ \t]*(Z|[-+]\d\d?(:\d\d)?)?)?)",
       "is a date in YAML 1.1 and text in 1.2; quote it"}};
  for (const auto& [pattern, doubt] : doubts) {
    if (RE2::FullMatch(text, pattern)) {
      return doubt;
    }
  }
  return nullptr;
}

// Says where a value stands in its document.
struct YamlPlace {
  std::string Path() const {
    const std::string start = outer == nullptr ? "" : outer->Path();
    return start + (start.empty() ? "" : ".") + policy::Printable(name);
  }

  const YamlPlace* outer = nullptr;
  std::string name;  // It is a key, or the index of an item.
};

// It never shows the value, because only the kind's schema may know that it is a password.
absl::Status RefuseBareValue(std::string_view file, int line, const YamlPlace& place,
                             const char* doubt) {
  const std::string path = place.Path();
  return policy::ErrorAt(
      file, line, absl::StrFormat("the value %s%s", path.empty() ? "" : "of " + path + " ", doubt));
}

absl::StatusOr<JsonValue> TypedScalar(std::string_view file, const policy::YamlNode& node,
                                      const YamlPlace& place) {
  static const RE2 boolean("true|True|TRUE|false|False|FALSE");
  // An exponent needs its sign, as programs print it. Without one, `12e345` may be a commit.
  static const RE2 number(R"(-?(0|[1-9]\d*)((\.\d*[1-9])?|(\.\d+)?[eE][-+]\d+))");
  const std::string& text = node.text;
  if (RE2::FullMatch(text, boolean)) {
    return JsonValue(text.size() == 4);
  }
  const char* doubt = "has more digits than a number can keep; round it, or quote it";
  if (!RE2::FullMatch(text, number)) {
    doubt = DoubtAbout(text);
  } else if (JsonParse parsed = ParseJson(text, JsonNumbers::kExact); parsed.ok()) {
    return std::move(parsed.value).value_or(nullptr);
  }
  if (GUARD("cli.yaml-doubt", doubt == nullptr)) {
    return JsonValue(text);
  }
  return RefuseBareValue(file, node.line, place, doubt);
}

// Generators of CRDs print bounds as floats, and nobody means those as text.
std::optional<JsonValue> BoundOfSchema(const policy::YamlEntry& entry) {
  static const RE2 keyword("minimum|maximum|exclusiveMinimum|exclusiveMaximum|multipleOf");
  const policy::YamlNode& node = *entry.value;
  if (node.kind != policy::YamlNode::Kind::kPlain || node.has_unknown_tag ||
      !RE2::FullMatch(entry.key, keyword)) {
    return std::nullopt;
  }
  return ParseJson(node.text, JsonNumbers::kExact).value;
}

absl::Status RefuseNul(std::string_view file, int line, const std::string& text) {
  return text.find('\0') == std::string::npos
             ? absl::OkStatus()
             : policy::ErrorAt(file, line, "Halo cannot store the character U+0000");
}

absl::StatusOr<JsonValue> ConvertYaml(std::string_view file, const policy::YamlNode& node,
                                      Scalars scalars, const YamlPlace& place) {
  using Shape = policy::YamlNode::Kind;
  if (GUARD_AGAINST("cli.yaml-tag", node.has_unknown_tag)) {
    return policy::ErrorAt(file, node.line,
                           "halo knows no such tag; a value that starts with `!` needs quotes");
  }
  if (node.is_scalar()) {
    RETURN_IF_ERROR(RefuseNul(file, node.line, node.text));
    if (node.kind == Shape::kPlain && scalars != Scalars::kText) {
      return TypedScalar(file, node, place);
    }
    return JsonValue(node.text);
  }
  if (node.looks_like_text && scalars != Scalars::kText) {
    return RefuseBareValue(file, node.line, place, "is a key without a value in YAML; quote it");
  }
  JsonValue value;
  if (node.kind == Shape::kList) {
    value.emplace_array();
  } else if (node.kind == Shape::kMap) {
    value.emplace_object();
  }
  for (const policy::YamlEntry& entry : node.entries) {
    RETURN_IF_ERROR(RefuseNul(file, entry.line, entry.key));
    if (const auto bound = scalars == Scalars::kSchema ? BoundOfSchema(entry) : std::nullopt) {
      value.get_object()[entry.key] = *bound;
      continue;
    }
    const YamlPlace inside{&place,
                           value.is_array() ? std::to_string(value.get_array().size()) : entry.key};
    ASSIGN_OR_RETURN(JsonValue inner, ConvertYaml(file, *entry.value, scalars, inside));
    if (value.is_array()) {
      value.get_array().push_back(std::move(inner));
    } else {
      value.get_object()[entry.key] = std::move(inner);
    }
  }
  return value;
}

}  // namespace

absl::StatusOr<JsonValue> ValueOfYaml(std::string_view file, const policy::YamlNode& node,
                                      Scalars scalars, const std::string& path) {
  return ConvertYaml(file, node, scalars, {nullptr, path});
}

}  // namespace api::cli::resources
