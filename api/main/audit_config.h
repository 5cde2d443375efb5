// Checks the JSON file of --audit-config. Thread-safe; never blocks.

#pragma once

#include <string_view>

#include <absl/status/status.h>

namespace api {

// Sets `rotates` if the file asks for rotation. Fails with kInvalidArgument, naming the field and
// never its value.
absl::Status CheckAuditConfig(std::string_view text, bool& rotates);

}  // namespace api
