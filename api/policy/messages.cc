#include "api/policy/messages.h"

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/common/code_point.h"
#include "engine/base/bytes.h"

namespace api::policy {
namespace {

const RE2& InvisibleCharacter() {
  static const RE2 pattern(
      R"(([\x{A0}\x{AD}\x{2000}-\x{200F}\x{2028}-\x{202F}\x{205F}-\x{2069}\x{3000}\x{FEFF}]))");
  return pattern;
}

// `characters` captures one character of at most three bytes.
std::string WithCharactersEscaped(std::string_view text, const RE2& characters) {
  std::string out;
  re2::StringPiece rest(text.data(), text.size());
  const char* copied = rest.data();
  for (re2::StringPiece found; RE2::FindAndConsume(&rest, characters, &found);) {
    const std::uint32_t code = FirstCodePoint({found.data(), found.size()});
    out.append(copied, found.data()).append(absl::StrFormat("\\u%04x", code));
    copied = rest.data();
  }
  return out.append(copied, text.data() + text.size());
}

std::string Legible(std::string_view text) {
  return WithCharactersEscaped(Printable(text), InvisibleCharacter());
}

}  // namespace

bool HasInvisibleCharacter(const std::string& text) {
  return RE2::PartialMatch(text, InvisibleCharacter());
}

std::string Printable(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const std::string_view next = text.substr(0, engine::Utf8SequenceLength(text));
    if (next < " " || (next >= "\x7F" && next < "\xC2\xA0")) {
      out += "\\x" + engine::ToHex(text.substr(0, 1));
      text.remove_prefix(1);
    } else {
      out += next;
      text.remove_prefix(next.size());
    }
  }
  return out;
}

std::string Quoted(std::string_view text) {
  constexpr std::size_t kShownBytes = 128;
  return absl::StrFormat("\"%s%s\"", Legible(text.substr(0, kShownBytes)),
                         text.size() > kShownBytes ? "..." : "");
}

std::string Located(std::string_view file, int line, std::string_view message) {
  return Legible(line > 0 ? absl::StrFormat("%s:%d: %s", file, line, message)
                          : absl::StrFormat("%s: %s", file, message));
}

absl::Status ErrorAt(std::string_view file, int line, std::string_view message) {
  return absl::InvalidArgumentError(Located(file, line, message));
}

}  // namespace api::policy
