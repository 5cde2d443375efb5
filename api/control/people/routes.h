// The routes that begin and end sessions. Each function needs the host's part Sessions.

#pragma once

#include "api/control/people/sessions.h"
#include "api/control/shared/limiter.h"
#include "api/dispatch/host.h"

namespace api {

// login.cc: with an identity provider.
void AddLoginRoutes(Host& host);
// Says what such a login lacks; null if nothing.
const char* MissingForLogin(const Host& host, const Call& call);
// operator_login.cc: with an operator's token, or a link made with one.
void AddOperatorLoginRoutes(Host& host, Workers& pool);
// logout.cc
void AddLogoutRoutes(Host& host, Workers& pool);

// login.cc has these for both kinds of login.
std::optional<Response> RefuseBlockedLogin(Limiter& limiter, const Call& call);
// Charges the refusal to the caller's address. Blocks.
Response FailLogin(Limiter& limiter, const Call& call, Response refusal);
// Logs the cause, which the client is not told.
Response LoginUnavailable(const absl::Status& cause);
Response RedirectTo(std::string location);

}  // namespace api
