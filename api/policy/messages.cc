#include "api/policy/messages.h"

#include <absl/strings/str_format.h>

#include "engine/base/bytes.h"

namespace api::policy {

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
  return absl::StrFormat("\"%s%s\"", Printable(text.substr(0, kShownBytes)),
                         text.size() > kShownBytes ? "..." : "");
}

std::string Located(std::string_view file, int line, std::string_view message) {
  return Printable(line > 0 ? absl::StrFormat("%s:%d: %s", file, line, message)
                            : absl::StrFormat("%s: %s", file, message));
}

absl::Status ErrorAt(std::string_view file, int line, std::string_view message) {
  return absl::InvalidArgumentError(Located(file, line, message));
}

}  // namespace api::policy
