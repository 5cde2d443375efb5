// FetchText: what is published under an URL, such as an issuer's keys.
//
// The rules of the transfer: api/http_client/transfer.h. Thread-safe.

#pragma once

#include <atomic>
#include <cstddef>
#include <string>

#include <absl/status/statusor.h>

#include "engine/base/clock.h"

namespace api {

struct FetchOptions {
  std::string url;
  // Certificates in PEM that are believed beside the system's; empty: only those.
  std::string ca_file;
  engine::Duration timeout = std::chrono::seconds(10);
  std::size_t max_bytes = std::size_t{1} << 20;
  // Holds a bearer token for the server, and is read for each fetch; empty: none is sent.
  std::string token_file = {};
};

// Whether keys may be fetched from there, and whether an issuer may be called that: https, or http
// on this machine (`localhost`, `127.0.0.1`, `[::1]`), with a host and without user information.
bool IsSecureUrl(std::string_view url);

// Returns the token in a file, without the white space around it. Blocks. Fails with kNotFound or
// kInvalidArgument, and never quotes the token.
absl::StatusOr<std::string> ReadBearerFile(const std::string& path);

// The body of a 200. One redirect within the same host is followed. Blocks for the timeout at most;
// ends soon after `stop` is set. Fails as ReadBearerFile does, or with kUnavailable, saying why;
// `retry_after` then gets what the answer's `Retry-After` asked for.
absl::StatusOr<std::string> FetchText(const FetchOptions& options, const std::atomic<bool>& stop,
                                      engine::Duration* retry_after = nullptr);

}  // namespace api
