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
// logout.cc
void AddLogoutRoutes(const LoginParts& parts, Workers& pool);

// login.cc has these for both kinds of login.
std::optional<Response> RefuseBlockedLogin(Limiter& limiter, const Call& call);
// Charges the refusal to the caller's address. Blocks.
Response FailLogin(Limiter& limiter, const Call& call, Response refusal);
// Logs the cause, which the client is not told.
Response LoginUnavailable(const absl::Status& cause);
Response RedirectTo(std::string location);

}  // namespace api
