#include "api/identity/base64.h"

#include <algorithm>

#include "api/identity/base64url.h"

namespace api {

std::string EncodeBase64(std::string_view bytes) {
  std::string text = EncodeBase64Url(bytes);
  std::ranges::replace(text, '-', '+');
  std::ranges::replace(text, '_', '/');
  return text.append((4 - text.size() % 4) % 4, '=');
}

std::optional<std::string> DecodeBase64(std::string_view text) {
  std::string url(text.substr(0, text.find('=')));
  std::ranges::replace(url, '+', '-');
  std::ranges::replace(url, '/', '_');
  const std::optional<std::string> bytes = DecodeBase64Url(url);
  return bytes && EncodeBase64(*bytes) == text ? bytes : std::nullopt;
}

}  // namespace api
