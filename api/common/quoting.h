// Puts text into scripts and files so that it stays text. Thread-safe; never blocks.

#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace api {

// Returns whether `text` is not empty and has only ASCII letters, digits and `punctuation`.
bool IsWordWith(std::string_view text, std::string_view punctuation);
// Returns whether `text` has an ASCII control character.
bool HasControl(std::string_view text);

// Replaces each placeholder by its value. A placeholder inside a value is left alone.
std::string Substitute(std::string_view text,
                       std::initializer_list<std::pair<std::string_view, std::string_view>> values);

template <class Texts = std::vector<std::string>>
std::string JoinTexts(const Texts& texts, std::string_view separator = ",") {
  std::string joined;
  for (const auto& text : texts) {
    joined.append(joined.empty() ? "" : separator).append(text);
  }
  return joined;
}

std::string ShellWord(std::string_view text);
std::string PowerShellString(std::string_view text);
// The result is one line of ASCII, and it is a string in both YAML 1.1 and 1.2.
std::string YamlString(std::string_view text);
// Writes each byte as `%XX`, except ASCII letters, digits and `plain`.
std::string PercentEncode(std::string_view text, std::string_view plain = "-_.");
// Escapes the value of a query parameter. A space becomes `+`.
std::string QueryEscape(std::string_view text);

}  // namespace api
