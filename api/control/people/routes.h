// The routes that begin and end sessions.

#pragma once

#include "api/control/people/sessions.h"
#include "api/control/shared/parts.h"

namespace api {

struct LoginParts {
  Host& host;
  const SharedParts& shared;
  const Sessions& sessions;
};

// login.cc: with an identity provider.
void AddLoginRoutes(const LoginParts& parts);
// Says what such a login lacks; null if nothing.
const char* MissingForLogin(const LoginParts& parts, const Call& call);
// operator_login.cc: with an operator's token, or a link made with one.
void AddOperatorLoginRoutes(const LoginParts& parts, Workers& pool);
// cli_login.cc: hands a browser's session to `halo login`.
void AddCliLoginRoutes(const LoginParts& parts, bool is_dev);
// logout.cc
void AddLogoutRoutes(const LoginParts& parts, Workers& pool);

// login.cc has these for all kinds of login.
std::optional<Response> RefuseBlockedLogin(const LoginParts& parts, const Call& call);
// Answers `error`, and logs it with the cause.
Response RefuseLoginRequest(const Call& call, int status, std::string_view error,
                            std::string_view cause);
// The same, and it charges the refusal to the caller's address. Blocks.
Response FailLogin(Limiter& limiter, const Call& call, int status, std::string_view error,
                   std::string_view cause);
// Logs the cause, which the client is not told.
Response LoginUnavailable(const Call& call, const absl::Status& cause);
Response RedirectToConsole(const LoginParts& parts);
// Makes the action show its refusals to a browser as a page.
Blocking ForBrowsers(const LoginParts& parts, Blocking action);

}  // namespace api
