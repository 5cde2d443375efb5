// Base64 in its two forms. Thread-safe; never blocks.
//
// Each decoder accepts only what its encoder writes, so a token cannot be spelled in a second way.

#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace api {

// These use the standard alphabet and padding (RFC 4648, 4).
std::string EncodeBase64(std::string_view bytes);
std::optional<std::string> DecodeBase64(std::string_view text);

// These use the alphabet of URLs and no padding, as tokens and their keys do (RFC 7515, 2).
std::string EncodeBase64Url(std::string_view bytes);
std::optional<std::string> DecodeBase64Url(std::string_view text);

}  // namespace api
