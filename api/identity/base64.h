// Base64 with the standard alphabet and padding (RFC 4648, 4). Thread-safe; never blocks.

#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace api {

std::string EncodeBase64(std::string_view bytes);
// Accepts only what EncodeBase64 writes.
std::optional<std::string> DecodeBase64(std::string_view text);

}  // namespace api
