#include "api/shadow/upstream_headers.h"

#include <algorithm>

#include <re2/re2.h>

#include "api/common/text_file.h"
#include "api/identity/options.h"
#include "api/policy/messages.h"
#include "api/policy/yaml_tree.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api::shadow {
namespace {

// This character for private use brackets the name of a variable while the YAML is parsed. Braces
// would end a flow mapping, and the variable's value must not be read as YAML.
const std::string kVariableMark = "\uE000";

absl::StatusOr<std::string> ExpandHeader(const std::string& path, const policy::YamlEntry& header,
                                         const Variables& variables) {
  std::string value;
  std::string_view rest = header.value->text;
  for (bool is_name = false; !rest.empty(); is_name = !is_name) {
    const std::string part(rest.substr(0, rest.find(kVariableMark)));
    rest.remove_prefix(std::min(rest.size(), part.size() + kVariableMark.size()));
    if (!is_name) {
      value += part;
    } else if (const char* found = variables(part.c_str())) {
      value += found;
    } else {
      return policy::ErrorAt(path, header.line, "the variable " + part + " is not set");
    }
  }
  const std::string_view trimmed = engine::Trim(value, " \t\r\n");
  if (!IsHeaderName(header.key) || !header.value->is_scalar() || !IsHeaderValue(trimmed)) {
    return policy::ErrorAt(path, header.line, "a header needs a valid name and one line of text");
  }
  return std::string(trimmed);
}

}  // namespace

bool IsHeaderValue(std::string_view value) {
  const auto is_control = [](unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7F; };
  return GUARD("shadow.header-value", std::ranges::none_of(value, is_control));
}

absl::StatusOr<UpstreamHeaders> ReadUpstreamHeaders(const std::string& path,
                                                    const Variables& variables) {
  using Kind = policy::YamlNode::Kind;
  constexpr char kShape[] = "the file must have the form {upstream: {Header: value}}";
  ASSIGN_OR_RETURN(std::string text, ReadTextFile(path));
  RE2::GlobalReplace(&text, R"(\$\{(\w+)\})", kVariableMark + "\\1" + kVariableMark);
  policy::YamlSize size;
  ASSIGN_OR_RETURN(const auto documents,
                   policy::ParseYaml(path, text, policy::YamlDocuments::kAll, size));
  UpstreamHeaders all;
  for (const policy::YamlTree& document : documents) {
    if (document->kind != Kind::kMap) {
      return policy::ErrorAt(path, document->line, kShape);
    }
    for (const policy::YamlEntry& upstream : document->entries) {
      if (upstream.value->kind != Kind::kMap && upstream.value->kind != Kind::kNull) {
        return policy::ErrorAt(path, upstream.line, kShape);
      }
      for (const policy::YamlEntry& header : upstream.value->entries) {
        ASSIGN_OR_RETURN(all[upstream.key][engine::LowerCase(header.key)],
                         ExpandHeader(path, header, variables));
      }
    }
  }
  return all;
}

}  // namespace api::shadow
