#include "api/common/encodings.h"

#include <cstdint>

#include <iconv.h>

namespace api {

std::optional<std::string> ConvertToUtf8(std::string bytes, const char* encoding) {
  iconv_t converter = iconv_open("UTF-8", encoding);
  if (reinterpret_cast<std::intptr_t>(converter) == -1) {
    return std::nullopt;
  }
  std::string text(2 * bytes.size(), '\0');
  char* in = bytes.data();
  char* out = text.data();
  std::size_t in_left = bytes.size();
  std::size_t out_left = text.size();
  iconv(converter, &in, &in_left, &out, &out_left);
  iconv_close(converter);
  text.resize(text.size() - out_left);
  // The mark of UTF-32 begins like that of UTF-16 and leaves a NUL.
  if (in_left != 0 || text.starts_with('\0')) {
    return std::nullopt;
  }
  return text;
}

}  // namespace api
