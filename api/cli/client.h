// Calls the HTTP API for the commands that work on a running server. One thread; blocks.

#pragma once

#include <optional>
#include <string>

#include <absl/status/statusor.h>

#include "api/json.h"

namespace api::cli {

struct ServerFlags {
  std::string url;  // Empty: HALO_SERVER.
  std::string ca_file;
};

// Sends GET, or POST if there is a body, to `path` under /api/v1/ with the credential in HALO_TOKEN
// or HALO_SESSION. Returns the answer, which is null for 204. Waits 15 s and follows no redirect.
//
// Fails before it sends anything if the credential is missing or would travel in the clear. Fails
// with kUnavailable if there is no answer, and with kAborted and the server's text for a refusal.
absl::StatusOr<JsonValue> CallServer(const ServerFlags& server, const std::string& path,
                                     const std::optional<std::string>& body = {});

}  // namespace api::cli
