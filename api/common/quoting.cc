#include "api/common/quoting.h"

#include <algorithm>

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/common/yaml.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"

namespace api {

bool IsWordWith(std::string_view text, std::string_view punctuation) {
  return !text.empty() && std::ranges::all_of(text, [punctuation](char c) {
    const char lower = engine::LowerAscii(c);
    return (lower >= 'a' && lower <= 'z') || engine::IsDigit(c) ||
           punctuation.find(c) != std::string_view::npos;
  });
}

std::string Substitute(
    std::string_view text,
    std::initializer_list<std::pair<std::string_view, std::string_view>> values) {
  std::string out;
  while (!text.empty()) {
    const auto* found = std::ranges::find_if(
        values, [text](const auto& value) { return text.starts_with(value.first); });
    out += found == values.end() ? text.substr(0, 1) : found->second;
    text.remove_prefix(found == values.end() ? 1 : found->first.size());
  }
  return out;
}

bool HasControl(std::string_view text) {
  return std::ranges::any_of(
      text, [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7F; });
}

std::string ShellWord(std::string_view text) {
  return IsWordWith(text, "-_.:/") ? std::string(text)
                                   : "'" + Substitute(text, {{"'", "'\\''"}}) + "'";
}

std::string PowerShellString(std::string_view text) {
  // PowerShell also ends a string at a typographic quote.
  const std::string doubled =
      Substitute(text, {{"'", "''"}, {"‘", "‘‘"}, {"’", "’’"}, {"‚", "‚‚"}, {"‛", "‛‛"}});
  return "'" + doubled + "'";
}

std::string YamlString(std::string_view text) {
  // Readers do not take bare words such as `no` and `1e3` as text.
  static const RE2 name_or_url(R"([A-Za-z][\w.-]*|\w[\w.:-]*/[\w.:/-]*\w)");
  static const RE2 keyword("(?i)y|n|yes|no|on|off|true|false|null");
  std::string value(text);
  if (RE2::FullMatch(value, name_or_url) && !RE2::FullMatch(value, keyword)) {
    return value;
  }
  return QuotedYaml(text);
}

std::string PercentEncode(std::string_view text, std::string_view plain) {
  std::string out;
  for (const char c : text) {
    const bool is_plain = GUARD("quoting.percent", IsWordWith({&c, 1}, plain));
    out += is_plain ? std::string(1, c) : absl::StrFormat("%%%02X", static_cast<unsigned char>(c));
  }
  return out;
}

std::string QueryEscape(std::string_view text) {
  return Substitute(PercentEncode(text, "-_.~ "), {{" ", "+"}});
}

}  // namespace api
