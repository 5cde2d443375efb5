// Sessions: makes session cookies, and says whether one is good.

#pragma once

#include <optional>
#include <string>

#include "api/control/people/capability.h"
#include "api/control/people/cookie.h"
#include "api/control/shared/portal.h"
#include "api/control/shared/provisioning.h"
#include "api/dispatch/host.h"
#include "projections/people/sessions.h"

namespace api {

// Returns the roles that a session has whatever the policy says.
std::vector<std::string> RolesOfSession(const Cookie& session);

// Whether no revocation was committed after the session was made.
bool IsSessionAlive(const Cookie& session, const projections::SessionRevocations& revocations);

// Thread-safe.
class Sessions {
 public:
  Sessions(Host& host, const Portal& portal, Provisioning provisioning, SessionLimits limits)
      : store_(host.store),
        admission_(host.admission),
        portal_(portal),
        provisioning_(provisioning),
        limits_(limits) {}

  // The key of `sessionKeyFile`, or one derived from all operators' tokens. It is empty if the
  // server has neither.
  std::string Key() const;

  // Checks the signature, the session's end, and that an operator still has the token. Never
  // blocks.
  std::optional<Cookie> Open(std::string_view value) const;
  // Returns the last second of a session that makes no further request.
  std::int64_t EndOf(const Cookie& session) const;
  // Returns a `Set-Cookie` that records this request, or nothing if the cookie is recent enough.
  std::string Renew(const Request& request, const Cookie& session) const;
  // Returns the same session without an idle limit, for a client that cannot renew it.
  std::string WithoutIdleLimit(Cookie session) const;
  // Says whether no revocation covers the session and the directory admits its user. `groups` is
  // as for Provisioning::Admits. Never blocks. Fails if a stream is damaged.
  absl::StatusOr<bool> Holds(const Cookie& session, const engine::View& view,
                             std::vector<std::string>* groups = nullptr) const;
  // Fills in groups that the store keeps. Blocks. Fails with kNotFound if they are gone.
  absl::Status LoadGroups(Cookie& session, engine::Deadline deadline) const;

  // Logs in the call's actor with its groups, audits that, and adds the cookie to `response`.
  // `token_hash` is the SHA-256 of an operator's token, or empty. Blocks. Fails with
  // kPermissionDenied and the message kNotProvisioned if the directory refuses the user.
  absl::Status Begin(Call call, const std::string& token_hash, Response& response) const;

  // Adds a `Set-Cookie` for `path` below that of `baseURL`. A lifetime of zero clears the cookie.
  void SetCookie(const Request& request, const std::string& name_and_value, const char* path,
                 std::chrono::seconds lifetime, Response& response) const;

 private:
  std::string OperatorKey(const std::string& token_hash) const;
  std::optional<Cookie> OpenWithAnyKey(std::string_view value, engine::Timestamp now) const;
  bool CanIdle(const Cookie& session) const;
  std::string KeyOf(const Cookie& session) const;
  std::string CookieHeader(const Request& request, const std::string& name_and_value,
                           const char* path, std::chrono::seconds lifetime) const;
  absl::Status Stamp(Call& call, Cookie& session) const;

  Store& store_;
  const Admission& admission_;
  const Portal& portal_;
  const Provisioning provisioning_;
  const SessionLimits limits_;
};

}  // namespace api
