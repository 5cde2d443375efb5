// Transfer: one HTTP request of ours to somebody else's server, by libcurl.
//
// Keys of issuers are fetched and spans are posted through here, so that whatever leaves the server
// keeps the same rules:
//
//   protocols     http and https, nothing else (no `file:`)
//   TLS           1.2 at least; the certificate and the name in it are verified
//   redirects     not followed: a redirect is the answer
//   limits        a time for the whole, a size for the answer, and a flag that ends it early
//   pauses        after `Retry-After`, calls fail without being sent (rate_limit.h)
//
// Whether an URL may be called at all is its user's to say (IsSecureUrl of api/identity/fetch.h).

#pragma once

#include <atomic>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/base/clock.h"

namespace api {

struct TransferRequest {
  std::string url;
  // Certificates in PEM that are believed beside the system's; empty: only those.
  std::string ca_file = {};
  engine::Duration timeout = std::chrono::seconds(10);
  // A longer answer fails the transfer.
  std::size_t max_answer_bytes = 0;
  std::vector<std::pair<std::string, std::string>> headers = {};
  // What is sent with POST, and outlives the call; empty: a GET.
  std::optional<std::string_view> body = {};
  // These limit the time to connect, TLS included, and the time until the status line arrives.
  // With zero, only `timeout` applies.
  std::chrono::milliseconds connect_timeout = {};
  engine::Duration header_timeout = {};
  bool wants_certificate = false;
  // Requests with the same scope share a pause. The default is the URL without its query, together
  // with the header `Authorization`, so that one user's limit does not stop another.
  std::string rate_limit_scope = {};
  engine::Duration max_pause = std::chrono::hours(1);
};

struct TransferAnswer {
  int status = 0;
  std::string body = {};
  // What `Retry-After` or an exhausted `X-RateLimit-*` asks for; zero: nothing.
  engine::Duration wait = {};
  // The absolute URL that a redirect points to; empty for other answers.
  std::string location = {};
  // The `WWW-Authenticate` headers, joined with commas.
  std::string challenge = {};
  // The server's certificate in PEM, if the request wanted it and used TLS.
  std::string certificate = {};
};

// The server that Transfer would contact for a URL.
struct UrlOrigin {
  std::string scheme;
  std::string host;
  std::string port;  // The scheme's default if the URL has none.
};
// All parts are empty if `url` is not valid. Never blocks.
UrlOrigin OriginOfUrl(const std::string& url);
// Returns `scheme://host:port` in lower case, so that origins can be compared.
std::string OriginText(const std::string& url);
// Whether `url` is http or https, with a host and without user information, blanks or backslashes.
bool IsHttpUrl(std::string_view url);

// An answer of any status is a success: what it means is the caller's to say.
//
// Blocks for the timeout at most; ends within about a second after `stop` is set. Fails with
// kUnavailable (no answer, or one that is too long), saying of which URL and why. Thread-safe.
absl::StatusOr<TransferAnswer> Transfer(const TransferRequest& request,
                                        const std::atomic<bool>& stop);

}  // namespace api
