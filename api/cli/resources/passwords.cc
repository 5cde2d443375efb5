#include "api/cli/resources/passwords.h"

#include <algorithm>
#include <string>

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "engine/base/guard.h"

namespace api::cli::resources {
namespace {

// Three levels of JSON put this many before a quote.
constexpr int kMaxQuoteBackslashes = 7;

// Matches what follows an opening `quote`, which is a pattern itself, up to the closing one.
std::string AfterQuotePattern(const std::string& quote) {
  // Each level of quoting adds backslashes to a quote inside the password.
  const char* const escaped = GUARD_AGAINST("cli.mask-escapes", true) ? R"(\\+.|)" : "";
  // A cut can leave a quote open, and the opening quote of a later password does not close it.
  const std::string part = absl::StrFormat("(?i:password=%1$s|%2$s.)*?%1$s", quote, escaped);
  // Shells and SQL split a password at an apostrophe. Between the parts is \', "'" or nothing.
  return GUARD("cli.mask-parts", false)
             ? part
             : absl::StrFormat(R"(%1$s(?:(?:\\+'|\\*"\\*'\\*")*?%2$s%1$s)*)", part, quote);
}

std::string QuotedValuePattern() {
  // SQL doubles the quotes inside a string.
  std::string quoted = R"(''(?:[^'\s\\]|\\+[^'\\])(?:\\''|[^'])*'')";
  // Shell traces and JSON escape the quotes around the password.
  std::vector<std::string> quotes = {R"('\\+'')", R"('\\*"'\\*"')"};
  for (int backslashes = 0; backslashes <= kMaxQuoteBackslashes; ++backslashes) {
    for (const char quote : {'\'', '"'}) {
      quotes.push_back(absl::StrFormat(R"(\\{%d}%c)", backslashes, quote));
    }
  }
  for (const std::string& quote : quotes) {
    quoted += absl::StrFormat("|%s%s", quote, AfterQuotePattern(quote));
  }
  // Bash writes $'...' for a value with unprintable characters.
  return R"((?s)\$?(?:)" + quoted + ")";
}

// They match bytes, because a command's output need not be UTF-8.
struct PasswordPatterns {
  RE2 url{R"((://[^\s/:]*:)([^\s/]+)@)", RE2::Latin1};
  // A generated password often has a slash that nobody escaped. Digits before a slash are a port.
  RE2 url_with_slash{R"((://[^\s/:@\[]*:)((?:[^\s/@]*[^\s/@\d]\d*)?/[^\s@]*)@)", RE2::Latin1};
  // A shell's trace opens the quote before the name, as in 'PGPASSWORD=a b'.
  RE2 key{R"((?i)((?:'[\w.=-]*?)?password=))", RE2::Latin1};
  RE2 quoted{QuotedValuePattern(), RE2::Latin1};
  // It ends with the line, or a missing quote would hide the cause on the next ones.
  RE2 rest_of_argument{AfterQuotePattern("'") + "|.*", RE2::Latin1};
  // A value whose closing quote was cut off. Mere punctuation, as in ("password="), is no value.
  RE2 unclosed{R"(\$?\\*['"]\S*[^]\s'"\\,;.:)}>].*)", RE2::Latin1};
  RE2 quotes_then_text{R"((?:\\*['"])*[^]\s'"\\,;.:&)}>])", RE2::Latin1};
  // A word ends at a blank, or with its string in compact JSON.
  RE2 word_end{R"(\s|"[]}]*,")", RE2::Latin1};
  RE2 next_json_member{R"("[]}]*,\s*"[^"\s]+":)", RE2::Latin1};
};

const PasswordPatterns& Patterns() {
  static const PasswordPatterns patterns;
  return patterns;
}

// Returns the first match, or an empty text at the end of `text`.
std::string_view FindMatch(const RE2& pattern, std::string_view text, RE2::Anchor anchor) {
  re2::StringPiece match;
  return pattern.Match({text.data(), text.size()}, 0, text.size(), anchor, &match, 1)
             ? std::string_view(match.data(), match.size())
             : text.substr(text.size());
}

// Returns the length of the match at the start of `text`, or 0.
std::size_t PrefixLength(const RE2& pattern, std::string_view text) {
  return FindMatch(pattern, text, RE2::ANCHOR_START).size();
}

std::size_t WordLength(std::string_view text) {
  return FindMatch(Patterns().word_end, text, RE2::UNANCHORED).data() - text.data();
}

// Returns how much of `rest` is more of the password, because nobody escaped the quote before it.
std::size_t TailLength(std::string_view rest) {
  const std::size_t start = PrefixLength(Patterns().quotes_then_text, rest);
  const bool ends_xml_tag = rest.starts_with("/>");
  return GUARD("cli.mask-tail", start == 0 || ends_xml_tag)
             ? 0
             : start + WordLength(rest.substr(start));
}

// Returns the length of the value at the start of `rest`, which follows `password=`.
std::size_t ValueLength(std::string_view rest) {
  if (PrefixLength(Patterns().next_json_member, rest) > 0) {
    return 0;
  }
  if (const std::size_t quoted = PrefixLength(Patterns().quoted, rest); quoted > 0) {
    return quoted + TailLength(rest.substr(quoted));
  }
  const std::size_t unclosed = PrefixLength(Patterns().unclosed, rest);
  return GUARD("cli.mask-open-quote", unclosed == 0) ? WordLength(rest) : unclosed;
}

// `key` is a match of the pattern `key` in `text`.
PasswordSpan SpanAfter(std::string_view key, std::string_view text) {
  const std::size_t marker = key.data() - text.data();
  const std::size_t begin = marker + key.size();
  std::size_t length = ValueLength(text.substr(begin));
  // The bare keyword begins a connection string, which has more settings before its closing quote.
  if (GUARD_AGAINST("cli.mask-argument", key.front() == '\'' && key != "'password=")) {
    length = std::max(length, PrefixLength(Patterns().rest_of_argument, text.substr(begin)));
  }
  return {marker, begin, begin + length};
}

void AddSettings(std::string_view text, std::vector<PasswordSpan>& spans) {
  std::vector<std::string_view> keys;
  for (re2::StringPiece rest(text.data(), text.size()), key;
       RE2::FindAndConsume(&rest, Patterns().key, &key);) {
    keys.emplace_back(key.data(), key.size());
  }
  const char* covered = text.data();
  for (std::size_t i = 0; i < keys.size(); ++i) {
    // A value can end inside a later one. Reading only the last key in a value keeps this linear.
    const bool is_last = i + 1 == keys.size() || keys[i + 1].data() >= covered;
    if (keys[i].data() >= covered || GUARD_AGAINST("cli.mask-nested", is_last)) {
      spans.push_back(SpanAfter(keys[i], text));
      covered = std::max(covered, text.data() + spans.back().end);
    }
  }
}

void AddUrls(const RE2& pattern, std::string_view text, std::vector<PasswordSpan>& spans) {
  for (re2::StringPiece rest(text.data(), text.size()), before, password;
       RE2::FindAndConsume(&rest, pattern, &before, &password);) {
    const std::size_t begin = password.data() - text.data();
    spans.push_back({begin - before.size(), begin, begin + password.size()});
  }
}

}  // namespace

std::vector<PasswordSpan> FindPasswords(std::string_view text) {
  std::vector<PasswordSpan> spans;
  AddUrls(Patterns().url, text, spans);
  if (!GUARD("cli.mask-slash", false)) {
    AddUrls(Patterns().url_with_slash, text, spans);
  }
  AddSettings(text, spans);
  std::erase_if(spans, [](const PasswordSpan& span) { return span.begin == span.end; });
  return spans;
}

}  // namespace api::cli::resources
