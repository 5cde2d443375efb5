// These checks serve both CEL's functions and the formats of schemas.
// Thread-safe; never blocks.

#pragma once

#include <string>

namespace projections::cel {

// Accepts an absolute URL or an absolute path.
bool IsRequestUri(const std::string& text);
// Accepts padded base64 that is not empty.
bool IsBase64Text(const std::string& text);
// Accepts RFC 3339 in either case, without leap seconds.
bool IsDateTimeText(const std::string& text);
bool IsIpv6Text(const std::string& text);

}  // namespace projections::cel
