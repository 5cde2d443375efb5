#include "api/cli/core/yaml_output.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "api/common/json.h"
#include "api/common/terminal_text.h"
#include "api/common/yaml.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"

namespace api::cli {
namespace {

// Returns the JSON string of a text, which is also a YAML string with the same escapes.
std::string DoubleQuotedYaml(std::string_view text) {
  std::string json;
  JsonWriter(json).String(text);
  json = PrintableJson(json);
  // YAML allows these three only as escapes.
  std::string quoted;
  for (std::string_view rest = json; !rest.empty();) {
    const std::string_view three = rest.substr(0, 3);
    const char* escape = three == "\xEF\xBB\xBF"   ? "\\ufeff"
                         : three == "\xEF\xBF\xBE" ? "\\ufffe"
                         : three == "\xEF\xBF\xBF" ? "\\uffff"
                                                   : nullptr;
    quoted += escape == nullptr ? rest.substr(0, 1) : escape;
    rest.remove_prefix(escape == nullptr ? 1 : 3);
  }
  return quoted;
}

// Says whether a text has a character that only an escape can carry. Line feeds do not count.
bool NeedsYamlEscapes(std::string_view text) {
  while (!text.empty()) {
    const std::string_view character = text.substr(0, engine::Utf8SequenceLength(text));
    if ((character != "\n" && ActsOnTerminal(character)) || character == "\xEF\xBB\xBF" ||
        character == "\xEF\xBF\xBE" || character == "\xEF\xBF\xBF") {
      return true;
    }
    text.remove_prefix(character.size());
  }
  return false;
}

// Says whether some reader could take the text for a number, a date, a truth value or null.
bool LooksTypedInYaml(std::string_view text) {
  constexpr std::string_view kWords[] = {"y",     "n",    "yes", "no", "on", "off",  "true",
                                         "false", "null", "~",   "<<", "=",  ".inf", ".nan"};
  const std::string lower = engine::LowerCase(text);
  const std::string_view word = engine::Trim(lower, "+-");
  const bool is_date = lower.find_first_not_of("0123456789") == 4 && lower[4] == '-';
  const bool has_base = word.starts_with("0x") || word.starts_with("0o") || word.starts_with("0b");
  return std::ranges::find(kWords, word) != std::end(kWords) || is_date ||
         (has_base && word.find_first_not_of("0123456789abcdef_.p+-", 2) == std::string::npos) ||
         (lower != "e" && lower.find_first_not_of("0123456789_.,:+-e") == std::string::npos);
}

bool MayBePlainInYaml(std::string_view text) {
  constexpr std::string_view kIndicators = "-?:,[]{}#&*!|>'\"%@` ";
  return !text.empty() && kIndicators.find(text.front()) == std::string_view::npos &&
         !StartsWithNoBreakSpace(text) && !text.starts_with("...") && !text.ends_with(' ') &&
         !text.ends_with(':') && text.find(": ") == std::string_view::npos &&
         text.find(" #") == std::string_view::npos && text.find('\n') == std::string_view::npos &&
         !NeedsYamlEscapes(text) && GUARD("cli.yaml-stays-text", !LooksTypedInYaml(text));
}

// Blanks at the edges of a literal block are hard to see, and editors remove them.
bool MayBeLiteralInYaml(std::string_view text) {
  return text.find('\n') != std::string_view::npos && !text.starts_with('\n') &&
         !text.starts_with(' ') && !text.ends_with(' ') && !text.ends_with("\n\n") &&
         text.find(" \n") == std::string_view::npos && !NeedsYamlEscapes(text);
}

std::string OneLineOfYaml(std::string_view text) {
  return MayBePlainInYaml(text) ? std::string(text) : DoubleQuotedYaml(text);
}

// YAML 1.1 needs a point before an exponent, and a sign in it.
std::string NumberInYaml(std::string_view json) {
  const std::size_t mark = json.find_first_of("eE");
  if (mark == std::string_view::npos) {
    return std::string(json);
  }
  std::string yaml(json.substr(0, mark));
  const std::string_view exponent = json.substr(mark + 1);
  yaml += yaml.find('.') == std::string::npos ? ".0e" : "e";
  yaml += exponent.starts_with('-') || exponent.starts_with('+') ? "" : "+";
  return yaml.append(exponent);
}

// Translates the text itself. A parsed value would round numbers, and ParseJson refuses an answer
// that wraps a spec of the greatest depth.
class JsonToYaml {
 public:
  explicit JsonToYaml(std::string_view json) : rest_(json) {}

  // Returns nothing if the text is not JSON.
  std::optional<std::string> Translate() {
    const bool is_json = Value(0, /*follows_key=*/false) && Next() == '\0';
    return is_json ? std::optional(std::move(yaml_)) : std::nullopt;
  }

 private:
  static constexpr std::size_t kDeepest = 4 * kMaxJsonDepth;
  static constexpr std::size_t kLongestSimpleKey = 1000;

  char Next() {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r"), rest_.size()));
    return rest_.empty() ? '\0' : rest_.front();
  }

  bool Take(char mark) {
    const bool is_next = Next() == mark;
    rest_.remove_prefix(is_next ? 1 : 0);
    return is_next;
  }

  std::optional<std::string> TakeText() {
    if (Next() != '"') {
      return std::nullopt;
    }
    std::size_t end = 1;
    while (end < rest_.size() && rest_[end] != '"') {
      end += rest_[end] == '\\' ? 2 : 1;
    }
    const std::string_view token = rest_.substr(0, end + 1);
    rest_.remove_prefix(token.size());
    const JsonParse parsed = ParseJson(token, JsonNumbers::kNearest, /*allow_nul=*/true);
    return parsed.value ? std::optional(std::string(ViewOf(parsed.value->get_string())))
                        : std::nullopt;
  }

  void Indent(std::size_t depth) { yaml_.append(2 * depth, ' '); }

  void Text(std::string_view text, std::size_t depth) {
    if (!MayBeLiteralInYaml(text)) {
      yaml_.append(OneLineOfYaml(text)).append("\n");
      return;
    }
    yaml_ += text.ends_with('\n') ? "|\n" : "|-\n";
    while (!text.empty()) {
      const std::string_view line = text.substr(0, text.find('\n'));
      Indent(line.empty() ? 0 : std::max<std::size_t>(depth, 1));
      yaml_.append(line).append("\n");
      text.remove_prefix(std::min(line.size() + 1, text.size()));
    }
  }

  bool Scalar(std::size_t depth) {
    if (Next() == '"') {
      const std::optional<std::string> text = TakeText();
      Text(text.value_or(""), depth);
      return text.has_value();
    }
    const std::string_view token = rest_.substr(0, rest_.find_first_of(",]} \t\r"));
    rest_.remove_prefix(token.size());
    const bool is_word = token == "true" || token == "false" || token == "null";
    yaml_.append(is_word ? std::string(token) : NumberInYaml(token)).append("\n");
    return is_word ||
           (!token.empty() && token.find_first_not_of("0123456789+-.eE") == std::string_view::npos);
  }

  bool Key(std::size_t depth) {
    const std::optional<std::string> text = TakeText();
    const std::string key = OneLineOfYaml(text.value_or(""));
    if (key.size() > kLongestSimpleKey) {
      yaml_.append("? ").append(key).append("\n");
      Indent(depth);
    } else {
      yaml_ += key;
    }
    yaml_ += ':';
    return text && Take(':');
  }

  // The output stands after a key's colon, or else at the column of `depth`.
  bool Value(std::size_t depth, bool follows_key) {
    const bool is_map = Take('{');
    const bool is_list = !is_map && Take('[');
    const char end = is_map ? '}' : ']';
    if (!is_map && !is_list) {
      yaml_ += follows_key ? " " : "";
      return Scalar(depth);
    }
    if (Take(end)) {
      yaml_.append(follows_key ? " " : "").append(is_map ? "{}\n" : "[]\n");
      return true;
    }
    yaml_ += follows_key ? "\n" : "";
    for (bool is_first = true; is_first || Take(','); is_first = false) {
      Indent(is_first && !follows_key ? 0 : depth);
      yaml_ += is_list ? "- " : "";
      if (depth > kDeepest || (is_map && !Key(depth)) || !Value(depth + 1, is_map)) {
        return false;
      }
    }
    return Take(end);
  }

  std::string_view rest_;
  std::string yaml_;
};

}  // namespace

std::streamsize YamlOutput::xsputn(const char* bytes, std::streamsize count) {
  std::string_view rest(bytes, static_cast<std::size_t>(count));
  for (std::size_t end = rest.find('\n'); end != std::string_view::npos; end = rest.find('\n')) {
    line_ += rest.substr(0, end);
    rest.remove_prefix(end + 1);
    EndLine();
  }
  line_ += rest;
  return out_.good() ? count : 0;
}

YamlOutput::int_type YamlOutput::overflow(int_type byte) {
  const char character = traits_type::to_char_type(byte);
  return byte == traits_type::eof() || xsputn(&character, 1) == 1 ? 0 : traits_type::eof();
}

int YamlOutput::sync() {
  return out_.flush() ? 0 : -1;
}

void YamlOutput::EndLine() {
  if (!line_.empty()) {
    const std::optional<std::string> yaml = JsonToYaml(line_).Translate();
    out_ << (has_document_ ? "---\n" : "") << (yaml ? *yaml : DoubleQuotedYaml(line_) + "\n");
    has_document_ = true;
  }
  line_.clear();
}

}  // namespace api::cli
