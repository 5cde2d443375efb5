#include "api/cli/resources/masking.h"

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/common/json_path.h"
#include "engine/base/guard.h"

namespace api::cli::resources {
namespace {

// Three levels of JSON put this many before a quote.
constexpr int kMaxQuoteBackslashes = 7;

// Matches a value between two `quote`s, which is a pattern itself.
std::string QuotedPattern(const std::string& quote) {
  // Each level of quoting adds backslashes to a quote inside the password.
  const char* const escaped = GUARD_AGAINST("cli.mask-escapes", true) ? R"(\\+.|)" : "";
  // A cut can leave a quote open, and the opening quote of a later password does not close it.
  const std::string part = absl::StrFormat("%1$s(?:password=%1$s|%2$s.)*?%1$s", quote, escaped);
  // Shells and SQL split a password at an apostrophe. Between the parts is \', "'" or nothing.
  return GUARD("cli.mask-parts", false)
             ? part
             : absl::StrFormat(R"(%1$s(?:(?:\\+'|\\*"\\*'\\*")*?%1$s)*)", part);
}

std::string QuotedValuePattern() {
  // SQL doubles the quotes inside a string.
  std::string quoted = R"(''(?:[^'\s\\]|\\+[^'\\])(?:\\''|[^'])*'')";
  // Shell traces and JSON escape the quotes around the password.
  for (const char* quote : {R"('\\+'')", R"('\\*"'\\*"')"}) {
    quoted += "|" + QuotedPattern(quote);
  }
  for (int backslashes = 0; backslashes <= kMaxQuoteBackslashes; ++backslashes) {
    for (const char quote : {'\'', '"'}) {
      quoted += "|" + QuotedPattern(absl::StrFormat(R"(\\{%d}%c)", backslashes, quote));
    }
  }
  return "(?:" + quoted + ")";
}

// Matches `password=` and its value. Groups 2 and 3 are the end of a string in compact JSON.
std::string SettingPattern() {
  const std::string word = R"re((?:\S*?("[]}]*,")|\S*))re";
  // A quote that nobody escaped is followed by more of the password, not by a separator.
  const std::string tail =
      GUARD("cli.mask-tail", false) ? "()" : R"((?:\\*['"])*[^]\s'"\\,;.:&)}>])" + word;
  return absl::StrFormat(R"((?is)(password=)(?:(?:'\*'|%s)(?:%s)?|\S%s))", QuotedValuePattern(),
                         tail, word);
}

// The first group of each pattern is the text before the password.
struct PasswordPatterns {
  RE2 url{R"((://[^\s/:]*:)[^\s/]+@)"};
  // A generated password often has a slash that nobody escaped. Digits before a slash are a port.
  RE2 url_with_slash{R"((://[^\s/:@\[]*:)(?:[^\s/@]*[^\s/@\d]\d*)?/[^\s@]*@)"};
  RE2 quoted_setting{"(?is)(password=)" + QuotedValuePattern()};
  RE2 setting{SettingPattern()};
};

const PasswordPatterns& GetPasswordPatterns() {
  static const PasswordPatterns patterns;
  return patterns;
}

}  // namespace

bool IsSecretMember(const JsonValue* mapping, std::string_view key,
                    const schemas::SensitiveWords& words) {
  return schemas::IsSensitive(key, words) ||
         (mapping != nullptr && key == "value" &&
          (schemas::IsSensitive(TextAt(*mapping, "name"), words) ||
           schemas::IsSensitive(TextAt(*mapping, "key"), words)));
}

std::string MaskedText(std::string text, const schemas::SensitiveWords& words) {
  const PasswordPatterns& patterns = GetPasswordPatterns();
  if (!words.empty()) {
    RE2::GlobalReplace(&text, patterns.url, R"(\1***@)");
    if (!GUARD("cli.mask-slash", false)) {
      RE2::GlobalReplace(&text, patterns.url_with_slash, R"(\1***@)");
    }
    // Quoted values shrink to '*' first, so that an earlier value cannot end at a blank inside one.
    if (!GUARD("cli.mask-quoted-first", false)) {
      RE2::GlobalReplace(&text, patterns.quoted_setting, R"(\1'*')");
    }
    RE2::GlobalReplace(&text, patterns.setting, R"(\1***\2\3)");
  }
  return text;
}

std::size_t MoveCutPastPassword(const std::string& text, std::size_t cut) {
  const PasswordPatterns& patterns = GetPasswordPatterns();
  for (const RE2* pattern :
       {&patterns.url, &patterns.url_with_slash, &patterns.quoted_setting, &patterns.setting}) {
    re2::StringPiece rest(text);
    for (re2::StringPiece prefix;
         RE2::FindAndConsume(&rest, *pattern, &prefix) && prefix.data() < text.data() + cut;) {
      if (const std::size_t end = text.size() - rest.size(); end > cut) {
        return MoveCutPastPassword(text, end);
      }
    }
  }
  return cut;
}

JsonValue Masked(JsonValue value, const schemas::SensitiveWords& words) {
  if (GUARD("cli.mask-differences", words.empty())) {
    return value;
  }
  if (value.is_string()) {
    value = MaskedText(TextAt(value, ""), words);
  } else if (value.is_array()) {
    for (JsonValue& item : value.get_array()) {
      item = Masked(std::move(item), words);
    }
  } else if (value.is_object()) {
    JsonObject masked;
    for (const auto& member : value.get_object()) {
      masked[member.key()] = IsSecretMember(&value, member.key(), words)
                                 ? JsonValue(kMaskedValue)
                                 : Masked(member.value(), words);
    }
    value = std::move(masked);
  }
  return value;
}

}  // namespace api::cli::resources
