// The message of a status as a standard string; Debian's Abseil has a string_view of its own.

#pragma once

#include <string>

#include <absl/status/status.h>

namespace engine::inline libhalo {

inline std::string MessageOf(const absl::Status& status) {
  return {status.message().data(), status.message().size()};
}

}  // namespace engine::inline libhalo
