#include "api/identity/fetch.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/common/text_file.h"
#include "api/http/request.h"
#include "api/http_client/transfer.h"
#include "engine/base/deadline.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

// Points `request` at `location`, if keys may be taken from there.
absl::Status FollowRedirect(const std::string& location, TransferRequest& request) {
  const UrlOrigin from = OriginOfUrl(request.url);
  const UrlOrigin to = OriginOfUrl(location);
  const bool keeps_tls = to.scheme == from.scheme || to.scheme == "https";
  if (!GUARD("jwt.redirect-host",
             IsSecureUrl(location) && keeps_tls && EqualsIgnoreCase(from.host, to.host))) {
    return absl::UnavailableError(absl::StrFormat(
        "%s: the redirect to %s://%s is not followed: it must keep the host and TLS", request.url,
        to.scheme, to.host));
  }
  // Another port may be another service, which must not get the token.
  if (!GUARD("jwt.redirect-token", from.port == to.port)) {
    request.headers.clear();
  }
  request.url = location;
  return absl::OkStatus();
}

}  // namespace

bool IsSecureUrl(std::string_view url) {
  const auto [scheme, host, port] = OriginOfUrl(std::string(url));
  // libcurl also reads `127.1` as an address of this machine, which other parsers may not.
  const bool is_local = (host == "localhost" || host == "127.0.0.1" || host == "[::1]") &&
                        url.starts_with("http://" + host);
  return IsHttpUrl(url) && (scheme == "https" || is_local);
}

absl::StatusOr<std::string> ReadBearerFile(const std::string& path) {
  ASSIGN_OR_RETURN(std::string token, ReadSecretFile(path, nullptr));
  if (token.empty() || std::ranges::any_of(token, [](char c) { return c <= ' ' || c > '~'; })) {
    return absl::InvalidArgumentError(
        absl::StrFormat("%s must hold one token and nothing else", path));
  }
  return token;
}

absl::StatusOr<std::string> FetchText(const FetchOptions& options, const std::atomic<bool>& stop,
                                      engine::Duration* retry_after) {
  const engine::Deadline deadline = engine::Deadline::After(options.timeout);
  TransferRequest request = {.url = options.url,
                             .ca_file = options.ca_file,
                             .timeout = options.timeout,
                             .max_answer_bytes = options.max_bytes};
  if (!options.token_file.empty()) {
    ASSIGN_OR_RETURN(const std::string token, ReadBearerFile(options.token_file));
    request.headers.emplace_back("Authorization", "Bearer " + token);
  }
  ASSIGN_OR_RETURN(TransferAnswer answer, Transfer(request, stop));
  if (!answer.location.empty()) {
    RETURN_IF_ERROR(FollowRedirect(answer.location, request));
    // A timeout of zero would mean none.
    request.timeout =
        std::max<engine::Duration>(deadline.Remaining(), std::chrono::milliseconds(1));
    ASSIGN_OR_RETURN(answer, Transfer(request, stop));
  }
  if (answer.status != 200) {
    if (retry_after != nullptr) {
      *retry_after = answer.wait;
    }
    return absl::UnavailableError(absl::StrFormat("%s: answered %d", options.url, answer.status));
  }
  return std::move(answer.body);
}

}  // namespace api
