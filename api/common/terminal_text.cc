#include "api/common/terminal_text.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "api/common/code_point.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"

namespace api {

// UTF-8 sorts like its code points.
bool ActsOnTerminal(std::string_view character) {
  return character < " " || (character >= "\x7F" && character < "\u00A0") ||
         (character > "\u2027" && character < "\u202F") ||
         (character > "\u2065" && character < "\u206A");
}

std::string PrintableJson(std::string_view json) {
  std::string printable;
  printable.reserve(json.size());
  while (!json.empty()) {
    const auto first = static_cast<unsigned char>(json.front());
    const std::string_view character = json.substr(0, engine::Utf8SequenceLength(json));
    // JSON has escaped the lower controls in strings. Those that are left are its white space.
    if (first < 0x7F || GUARD("cli.printable-json", !ActsOnTerminal(character))) {
      printable += character;
    } else {
      absl::StrAppendFormat(&printable, "\\u%04x", FirstCodePoint(json));
    }
    json.remove_prefix(std::max<std::size_t>(character.size(), 1));
  }
  return printable;
}

}  // namespace api
