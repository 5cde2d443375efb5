#include "api/common/yaml_scanner.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/common/code_point.h"
#include "api/common/text_file.h"
#include "api/common/yaml.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/utf8.h"

namespace api {
namespace {

constexpr char kBackslashAdvice[] =
    "a backslash starts an escape within double quotes; use single quotes, or write it twice";

bool IsYamlBlank(char c) {
  return c == ' ' || c == '\t';
}

// One line break becomes a space, and of several the first is dropped.
std::string FoldedBreaks(std::size_t breaks) {
  return breaks == 1 ? " " : std::string(breaks - 1, '\n');
}

}  // namespace

bool StartsWithNoBreakSpace(std::string_view text) {
  return text.starts_with("\u00A0") || text.starts_with("\u2007") || text.starts_with("\u202F");
}

std::string QuotedYaml(std::string_view text) {
  constexpr std::string_view kEscaped = "\"\\\n\t\r\b\f";
  constexpr std::string_view kLetters = "\"\\ntrbf";
  std::string quoted = "\"";
  while (!text.empty()) {
    const std::size_t size = engine::Utf8SequenceLength(text);
    const std::uint32_t code = FirstCodePoint(text);
    if (const std::size_t at = kEscaped.find(text.front()); at != std::string_view::npos) {
      quoted += {'\\', kLetters[at]};
    } else if (code >= ' ' && code <= '~') {
      quoted += text.front();
    } else {
      quoted += code <= 0xFF     ? absl::StrFormat("\\x%02x", code)
                : code <= 0xFFFF ? absl::StrFormat("\\u%04x", code)
                                 : absl::StrFormat("\\U%08x", code);
    }
    text.remove_prefix(std::max<std::size_t>(size, 1));
  }
  return quoted + '"';
}

void ThrowInvalidYaml(int line, std::string_view cause) {
  throw YamlError{line, "invalid YAML: " + std::string(cause)};
}

YamlScanner::YamlScanner(std::string_view text) {
  if (text.size() > kMaxTextFileBytes) {
    throw YamlError{1, "the text is larger than 64 MiB"};
  }
  text_.reserve(text.size());
  while (!text.empty()) {
    if (text.front() == '\0') {
      throw YamlError{1 + static_cast<int>(std::ranges::count(text_, '\n')),
                      "the line has a control character or is not UTF-8"};
    }
    std::size_t dropped = 0;
    // Files that were joined have a mark at the start of each.
    if ((text_.empty() || text_.back() == '\n') && text.starts_with(kByteOrderMark)) {
      dropped = kByteOrderMark.size();
    } else {
      const bool is_return = text.front() == '\r';
      text_ += is_return ? '\n' : text.front();
      text.remove_prefix(1);
      dropped = is_return && text.starts_with('\n') ? 1 : 0;
    }
    for (; dropped > 0; --dropped) {
      dropped_.push_back(static_cast<std::uint32_t>(text_.size()));
      text.remove_prefix(1);
    }
  }
}

std::uint32_t YamlScanner::Offset() const {
  const auto dropped = std::ranges::upper_bound(dropped_, at_.index) - dropped_.begin();
  return static_cast<std::uint32_t>(at_.index + dropped);
}

std::string_view YamlScanner::Since(const Cursor& from) const {
  return std::string_view(text_).substr(from.index, at_.index - from.index);
}

bool YamlScanner::EndsWord(std::size_t ahead, bool in_flow) const {
  const char c = Peek(ahead);
  return IsYamlBlank(c) || c == '\n' || c == '\0' ||
         (in_flow && (c == ',' || c == '[' || c == ']' || c == '{' || c == '}'));
}

bool YamlScanner::AtIndicator(char mark, bool in_flow) const {
  return Peek() == mark && EndsWord(1, in_flow);
}

bool YamlScanner::AtMarker(std::string_view word) const {
  return column() == 0 && Rest().starts_with(word) && EndsWord(word.size(), false);
}

bool YamlScanner::AtDocumentEnd() const {
  return Peek() == '\0' || (column() == 0 && (AtMarker("---") || AtMarker("...")));
}

bool YamlScanner::AtKey() {
  if (AtIndicator('?')) {
    return true;
  }
  const Cursor from = at_;
  while (AtAnyOf("&!*")) {
    TakeName();
    TakeBlanks();
  }
  if (AtAnyOf("\"'")) {
    TakeQuoted();
  } else if (!AtAnyOf("[{|>")) {
    TakePlainLine(false);
  }
  TakeBlanks();
  const bool is_key = line() == from.line && AtIndicator(':');
  at_ = from;
  return is_key;
}

std::string_view YamlScanner::BlanksBefore() const {
  const std::string_view before = Since({});
  return before.substr(before.find_last_not_of(" \t") + 1);
}

int YamlScanner::LeadingSpaces() const {
  const std::size_t end = std::min(text_.find_first_not_of(' ', at_.line_start), text_.size());
  return static_cast<int>(end - at_.line_start);
}

void YamlScanner::Advance(std::size_t count) {
  for (; count > 0 && at_.index < text_.size(); --count) {
    if (text_[at_.index++] == '\n') {
      at_.line_start = at_.index;
      ++at_.line;
    }
  }
}

std::string_view YamlScanner::TakeBlanks() {
  const Cursor from = at_;
  while (IsYamlBlank(Peek())) {
    ++at_.index;
  }
  return Since(from);
}

std::string_view YamlScanner::TakeRestOfLine() {
  const Cursor from = at_;
  at_.index = std::min(text_.find('\n', at_.index), text_.size());
  return Since(from);
}

// Skips the blanks around them too, and returns their number.
std::size_t YamlScanner::SkipLineBreaks() {
  std::size_t breaks = 0;
  for (TakeBlanks(); Peek() == '\n'; TakeBlanks()) {
    Advance();
    ++breaks;
  }
  return breaks;
}

// YAML takes these spaces for letters, so a key behind them would land in an outer mapping.
void YamlScanner::RefuseNoBreakIndent() const {
  if (GUARD_AGAINST("yaml.no-break-indent", StartsWithNoBreakSpace(Rest()) && IsFirstInLine())) {
    ThrowInvalidYaml(line(), "the line is indented with a no-break space; use ordinary spaces");
  }
}

void YamlScanner::SkipGap() {
  for (SkipLineBreaks(); Peek() == '#'; SkipLineBreaks()) {
    TakeRestOfLine();
  }
  RefuseNoBreakIndent();
}

std::string_view YamlScanner::TakeWord(bool in_flow) {
  const Cursor from = at_;
  while (!EndsWord(0, in_flow)) {
    ++at_.index;
  }
  return Since(from);
}

std::string_view YamlScanner::TakeName() {
  const Cursor from = at_;
  if (Rest().starts_with("!<")) {
    while (!EndsWord(0, false) && Peek() != '>') {
      Advance();
    }
  }
  TakeWord(true);
  return Since(from);
}

std::string_view YamlScanner::TakePlainLine(bool in_flow) {
  const Cursor from = at_;
  const auto at_text = [&] { return !EndsWord(0, in_flow) && !AtIndicator(':', in_flow); };
  Cursor end = at_;
  for (; at_text() && Peek() != '#'; TakeBlanks()) {
    while (at_text()) {
      ++at_.index;
    }
    end = at_;
  }
  at_ = end;
  return Since(from);
}

std::string YamlScanner::TakePlain(int indent, bool in_flow) {
  std::string text(TakePlainLine(in_flow));
  while (true) {
    const Cursor end = at_;
    const std::size_t breaks = SkipLineBreaks();
    if (in_flow) {
      RefuseNoBreakIndent();
    }
    const bool may_go_on = breaks > 0 && !AtDocumentEnd() && (in_flow || LeadingSpaces() > indent);
    const std::string_view more = may_go_on ? TakePlainLine(in_flow) : "";
    if (more.empty()) {
      at_ = end;
      return text;
    }
    text.append(FoldedBreaks(breaks)).append(more);
  }
}

std::uint32_t YamlScanner::TakeHex(std::size_t digits) {
  const std::string_view hex = Rest().substr(0, digits);
  const char* const end = hex.data() + hex.size();
  std::uint32_t code = 0;
  if (hex.size() < digits || std::from_chars(hex.data(), end, code, 16).ptr != end) {
    ThrowInvalidYaml(line(), kBackslashAdvice);
  }
  Advance(digits);
  return code;
}

// Returns the code point of the escape that starts here.
std::uint32_t YamlScanner::TakeEscape() {
  static constexpr std::pair<char, std::uint32_t> kEscapes[] = {
      {'0', 0},    {'a', '\a'}, {'b', '\b'},   {'t', '\t'},  {'\t', '\t'},
      {'n', '\n'}, {'v', '\v'}, {'f', '\f'},   {'r', '\r'},  {'e', 0x1B},
      {' ', ' '},  {'"', '"'},  {'\'', '\''},  {'/', '/'},   {'\\', '\\'},
      {'N', 0x85}, {'_', 0xA0}, {'L', 0x2028}, {'P', 0x2029}};
  const char letter = Peek(1);
  Advance(2);
  for (const auto& [known, code] : kEscapes) {
    if (letter == known) {
      return code;
    }
  }
  if (letter != 'x' && letter != 'u' && letter != 'U') {
    ThrowInvalidYaml(line(), kBackslashAdvice);
  }
  const std::uint32_t code = TakeHex(letter == 'x' ? 2 : letter == 'u' ? 4 : 8);
  if (code < 0xD800 || (code > 0xDFFF && code <= 0x10FFFF)) {
    return code;
  }
  // JSON writes an emoji as a surrogate pair.
  if (code < 0xDC00 && Rest().starts_with("\\u")) {
    Advance(2);
    if (const std::uint32_t low = TakeHex(4); low >= 0xDC00 && low <= 0xDFFF) {
      return 0x10000 + ((code & 0x3FF) << 10 | (low & 0x3FF));
    }
  }
  ThrowInvalidYaml(line(), "an escape names no whole character; write the character itself");
}

std::string YamlScanner::TakeQuoted() {
  const int first_line = line();
  const char quote = Peek();
  std::string text;
  for (Advance(); !AtDocumentEnd();) {
    const char c = Peek();
    if (IsYamlBlank(c) || c == '\n') {
      const std::string_view blanks = TakeBlanks();
      text += Peek() == '\n' ? FoldedBreaks(SkipLineBreaks()) : std::string(blanks);
    } else if (quote == '"' && c == '\\' && Peek(1) == '\n') {
      Advance();
      text.append(SkipLineBreaks() - 1, '\n');
    } else if (quote == '"' && c == '\\') {
      engine::AppendUtf8(TakeEscape(), text);
    } else if (c == quote && (quote == '"' || Peek(1) != quote)) {
      Advance();
      return text;
    } else {
      text += c;
      Advance(c == quote ? 2 : 1);
    }
  }
  ThrowInvalidYaml(first_line, "a quote here or above is not closed");
}

// Returns the indentation of the first line below that has text. It does not move.
int YamlScanner::DetectBlockIndent(int least) {
  const Cursor from = at_;
  int widest = least;
  while (Peek() == '\n') {
    Advance();
    Advance(LeadingSpaces());
    widest = std::max(widest, column());
  }
  if (!AtDocumentEnd() && column() >= least && column() < widest && Peek() != '#') {
    ThrowInvalidYaml(line(), "a blank line above has more spaces than the text's indentation");
  }
  at_ = from;
  return widest;
}

std::string YamlScanner::TakeBlockLines(int indent, bool folds, char chomping) {
  std::string text;
  Cursor end = at_;
  std::size_t breaks = 0;
  bool was_foldable = false;
  for (Advance(); !AtDocumentEnd(); Advance()) {
    Advance(std::min(LeadingSpaces(), indent));
    const bool is_outside = column() < indent;
    const std::string_view content = TakeRestOfLine();
    if (content.empty()) {
      ++breaks;
      continue;
    }
    if (is_outside) {
      if (content.front() == '\t') {
        ThrowInvalidYaml(line(), "a tab cannot indent a text");
      }
      break;
    }
    const bool is_foldable = folds && !IsYamlBlank(content.front());
    text += was_foldable && is_foldable ? FoldedBreaks(breaks) : std::string(breaks, '\n');
    text += content;
    was_foldable = is_foldable;
    end = at_;
    // The end of the file stands for a line break only after a line of spaces.
    breaks = Peek() == '\n' || LeadingSpaces() == column() ? 1 : 0;
  }
  at_ = end;
  if (chomping != '+') {
    breaks = chomping == '-' || text.empty() ? 0 : std::min<std::size_t>(breaks, 1);
  }
  text.append(breaks, '\n');
  return text;
}

std::string YamlScanner::TakeBlock(int indent) {
  const bool folds = Peek() == '>';
  char chomping = '\0';
  int stated = 0;
  for (Advance();; Advance()) {
    if (chomping == '\0' && AtAnyOf("+-")) {
      chomping = Peek();
    } else if (stated == 0 && AtAnyOf("123456789")) {
      stated = std::max(indent, 0) + Peek() - '0';
    } else {
      break;
    }
  }
  TakeBlanks();
  if (!AtLineEnd()) {
    ThrowInvalidYaml(line(), "a value that starts with `>` or `|` needs quotes");
  }
  TakeRestOfLine();
  return TakeBlockLines(stated > 0 ? stated : DetectBlockIndent(indent + 1), folds, chomping);
}

}  // namespace api
