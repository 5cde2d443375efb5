#include "engine/base/json/text.h"

#include <cstddef>
#include <cstring>

#include "engine/base/bytes.h"

namespace engine::inline libhalo {
namespace {

bool IsPlain(unsigned char c) {
  return c >= 0x20 && c < 0x80 && c != '"' && c != '\\';
}

// How many characters at the front are plain. Eight at a time: answers are mostly such text, and
// looking at each character alone would be a good part of making them.
std::size_t PlainLength(std::string_view text) {
  constexpr std::uint64_t kOnes = 0x0101010101010101;
  constexpr std::uint64_t kHighs = 0x8080808080808080;
  // The high bits of bytes that are zero; what is behind the first such byte may have more.
  const auto zeros = [](std::uint64_t word) { return (word - kOnes) & ~word & kHighs; };
  std::size_t at = 0;
  for (; at + 8 <= text.size(); at += 8) {
    std::uint64_t word = 0;
    std::memcpy(&word, text.data() + at, 8);
    const std::uint64_t controls = (word - kOnes * 0x20) & ~word & kHighs;
    if ((controls | (word & kHighs) | zeros(word ^ (kOnes * '"')) | zeros(word ^ (kOnes * '\\'))) !=
        0) {
      break;
    }
  }
  while (at < text.size() && IsPlain(text[at])) {
    ++at;
  }
  return at;
}

void AppendEscape(char c, bool name_controls, std::string& out) {
  constexpr std::string_view kShort = "\b\t\n\f\r\"\\";
  constexpr std::string_view kLetters = "btnfr\"\\";
  out.push_back('\\');
  if (const std::size_t at = kShort.find(c);
      at != std::string_view::npos && (name_controls || c >= ' ')) {
    out.push_back(kLetters[at]);
    return;
  }
  constexpr std::string_view kHex = "0123456789abcdef";
  out += "u00";
  out.push_back(kHex[static_cast<unsigned char>(c) >> 4]);
  out.push_back(kHex[static_cast<unsigned char>(c) & 0x0F]);
}

void AppendQuotedJson(std::string_view text, bool name_controls, std::string& out) {
  out.push_back('"');
  std::size_t at = 0;
  while (at < text.size()) {
    // Nearly all text is plain: copy it in runs.
    const std::size_t start = at;
    at += PlainLength(text.substr(at));
    out.append(text.substr(start, at - start));
    if (at == text.size()) {
      break;
    }
    if (static_cast<unsigned char>(text[at]) < 0x80) {
      AppendEscape(text[at], name_controls, out);
      ++at;
      continue;
    }
    const std::size_t length = Utf8SequenceLength(text.substr(at));
    out.append(length == 0 ? std::string_view("\xEF\xBF\xBD") : text.substr(at, length));
    at += length == 0 ? 1 : length;
  }
  out.push_back('"');
}

}  // namespace

void AppendJsonText(std::string_view text, std::string& out) {
  AppendQuotedJson(text, true, out);
}

void AppendJsonString(std::string_view text, std::string& out) {
  AppendQuotedJson(text, false, out);
}

}  // namespace engine::inline libhalo
