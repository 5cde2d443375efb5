// Abseil's decoders also accept blanks, stray bits, and padding where there should be none. So each
// result is encoded again and compared with the text.

#include "api/identity/base64.h"

#include <utility>

#include <absl/strings/escaping.h>

namespace api {

std::string EncodeBase64(std::string_view bytes) {
  return absl::Base64Escape({bytes.data(), bytes.size()});
}

std::optional<std::string> DecodeBase64(std::string_view text) {
  std::string bytes;
  return absl::Base64Unescape({text.data(), text.size()}, &bytes) && EncodeBase64(bytes) == text
             ? std::optional(std::move(bytes))
             : std::nullopt;
}

std::string EncodeBase64Url(std::string_view bytes) {
  return absl::WebSafeBase64Escape({bytes.data(), bytes.size()});
}

std::optional<std::string> DecodeBase64Url(std::string_view text) {
  std::string bytes;
  return absl::WebSafeBase64Unescape({text.data(), text.size()}, &bytes) &&
                 EncodeBase64Url(bytes) == text
             ? std::optional(std::move(bytes))
             : std::nullopt;
}

}  // namespace api
