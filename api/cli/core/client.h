// Calls the HTTP API for the commands that work on a running server. One thread; blocks.
//
// Flags and variables win over the contexts of `halo login`. Those are read once, so a command
// stays with its server if another one changes the current context.

#pragma once

#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <absl/status/statusor.h>

#include "api/cli/core/contexts.h"
#include "api/common/json.h"
#include "api/http_client/transfer.h"

namespace api::cli {

class TokenFile;

struct ServerFlags {
  std::string url;  // Empty: HALO_SERVER, or else the context's.
  std::string ca_file;
  bool has_url = false;  // The flag is there, perhaps with an empty value.
  // Only `halo adapter run` sets these two. The file wins over every other credential.
  std::shared_ptr<TokenFile> token_file = nullptr;
  bool allows_http = false;  // The URL may be http for any host.
};

// Sends GET, or POST if there is a body, to `path` under /api/v1/ with the credential in
// HALO_TOKEN, HALO_SESSION or the server's context. Returns the answer, which is null for 204.
// Waits 15 s and follows no redirect.
//
// Fails before it sends anything if the credential is missing or would travel in the clear. Fails
// with kUnavailable if there is no answer, and with kAborted and the server's text for a refusal.
//
// The first write of this function and the next two is preceded by CheckServerRelease, unless it is
// a kill or a revocation.
absl::StatusOr<JsonValue> CallServer(const ServerFlags& server, const std::string& path,
                                     const std::optional<std::string>& body = {});

// Works like CallServer, but with any method, and waits 35 s. The audit gets `reason`.
absl::StatusOr<JsonValue> CallWithMethod(const ServerFlags& server, const char* method,
                                         const std::string& path,
                                         const std::optional<std::string>& body,
                                         const std::string& reason);

// Posts to a route that opens a pull request, and waits 150 s.
absl::StatusOr<JsonValue> CallPolicyWriter(const ServerFlags& server, const std::string& path,
                                           const JsonObject& body);

// Posts like CallServer, but returns the answer's bytes, however many, and waits 10 minutes.
absl::StatusOr<std::string> Download(const ServerFlags& server, const std::string& path);

// Works like CallServer, but only with a session, and `path` starts at the root.
absl::StatusOr<JsonValue> CallWithSession(const ServerFlags& server, const std::string& path,
                                          const std::optional<std::string>& body = {});

// Posts like CallServer, but with `credential`, which must not be empty.
absl::StatusOr<JsonValue> CallWithBearer(const ServerFlags& server, const std::string& path,
                                         const JsonObject& body, const std::string& credential);

// Posts like CallServer, but a form, and with no credential in the headers.
absl::StatusOr<JsonValue> CallWithForm(const ServerFlags& server, const std::string& path,
                                       const std::string& form);

// Returns a GET of `path`, which starts at the root, with the credential that CallServer sends.
absl::StatusOr<TransferRequest> AuthorizedRequest(const ServerFlags& server,
                                                  const std::string& path);

// Returns a GET of `path` without a credential, if one may be sent there.
absl::StatusOr<TransferRequest> AnonymousRequest(const ServerFlags& server,
                                                 const std::string& path);

// Returns the end of the message for a refusal of an AuthorizedRequest. It tells the user to log in
// again if the server no longer accepts a stored credential, and is empty otherwise.
std::string AdviceForRefusal(const ServerFlags& server, const TransferAnswer& answer);

// Works like CallWithSession, but uses nothing except `context`, which may have no login.
absl::StatusOr<JsonValue> CallAs(const Context& context, const std::string& path,
                                 const std::optional<std::string>& body = {});

// Fails with kFailedPrecondition if the server's OpenAPI document, of either API, shows a release
// that is too old. Such a server may carry a dry run out, or ignore the limits of a new token.
absl::Status CheckServerRelease(const JsonValue& document);

// Whether a call failed because the server answered with this HTTP status.
bool IsRefusalWith(const absl::Status& status, int code);

// Whether the user has named a server in any way. It is also true if the contexts cannot be read,
// so that the call which follows says why.
bool HasServer(const ServerFlags& server);
// Whether a file, a variable or the server's context has a credential.
bool HasCredential(const ServerFlags& server);

// Returns the context of the server that the user means, or null if that has none.
absl::StatusOr<const Context*> ContextOf(const ServerFlags& server);
// Returns --ca-file, or else that of the server's context.
std::string CaFileOf(const ServerFlags& server);
// Returns HALO_SESSION, or else the session of the server's context, or an empty text.
absl::StatusOr<std::string> SessionOf(const ServerFlags& server);

// Encodes a form or a query, without the fields that are empty.
std::string EncodeForm(std::initializer_list<std::pair<const char*, std::string_view>> fields);

// Returns an environment variable without surrounding white space, or an empty text.
std::string TrimmedVariable(const char* name);

// Returns the server's URL without a slash at the end, if a credential may be sent there.
absl::StatusOr<std::string> BaseUrl(const ServerFlags& server);

// Escapes a name or id. Fails with kInvalidArgument for one that no URL can hold.
absl::StatusOr<std::string> PathSegment(std::string_view text);

// Passes `answer` on if it has `member`, so that another service's JSON does not read as success.
absl::StatusOr<JsonValue> HavingMember(const char* member, absl::StatusOr<JsonValue> answer);

}  // namespace api::cli
