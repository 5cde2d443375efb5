// Random UUIDs. Thread-safe.

#pragma once

#include <string>

#include "api/identity/secrets.h"
#include "engine/base/bytes.h"

namespace api {

inline std::string NewUuidV4() {
  std::string bytes = RandomBytes(16);
  bytes[6] = static_cast<char>((bytes[6] & 0x0F) | 0x40);
  bytes[8] = static_cast<char>((bytes[8] & 0x3F) | 0x80);
  return engine::ToHex(bytes).insert(20, "-").insert(16, "-").insert(12, "-").insert(8, "-");
}

}  // namespace api
