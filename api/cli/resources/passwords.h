// Guesses where a text has passwords: in URLs and after `password=`. Thread-safe; never blocks.

#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

namespace api::cli::resources {

// Byte offsets into a text.
struct PasswordSpan {
  // The start of the text that identifies the password, such as `://` or `password=`.
  std::size_t marker = 0;
  std::size_t begin = 0;
  std::size_t end = 0;
};

// The spans are in no order and may overlap. The time is linear in the size of `text`.
std::vector<PasswordSpan> FindPasswords(std::string_view text);

}  // namespace api::cli::resources
