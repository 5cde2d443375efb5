// Caller: who asks, as far as credentials show it.

#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "api/access/access.h"
#include "api/http/request.h"
#include "api/identity/grant.h"
#include "api/policy/source.h"
#include "engine/base/deadline.h"
#include "projections/resources/tenant_scope.h"

namespace api {

class Gate;
struct Kinds;

// Who acts when nobody is known.
inline constexpr std::string_view kSystemActor = "system@hyperfleet.local";

struct Caller {
  std::string actor{kSystemActor};  // As the audit names it.
  bool is_admin = false;
  // Whose resources the caller may know of, and to which of them it may do what the route does.
  projections::TenantScope tenant = projections::TenantScope::All();
  // The system itself, where tenants are told apart: it sees everything and reports statuses, and
  // changes nothing else.
  bool is_system = false;
  // From then on the credentials are no good any more; who is answered for longer than that has to
  // look at it.
  engine::Deadline until = engine::Deadline::Infinite();
  // The client's IP address, as the audit records it (TrustedProxies::ClientOf).
  std::string address = {};

  // A person has these.
  std::vector<std::string> groups = {};
  // SetGrants (api/dispatch/authorization.h) sets them.
  std::vector<Grant> grants = {};
  // The kind of credential brings these, whatever its grants.
  std::vector<Access> permissions = {};
  // The id of the device that calls, if one does.
  std::string device = {};

  bool May(Access access) const;
};

// A request and who sent it.
struct Call {
  RequestPtr request;
  Caller caller;
  // The policy as it was when the request arrived.
  policy::Current policy = {};
  // The gate that admitted the call; null if Admission::Judge did.
  Gate* gate = nullptr;
  // The gate may renew a session, with this value for the answer's `Set-Cookie`.
  std::string renewed_cookie = {};
  // The decoded X-Halo-Reason of a writing request that was admitted.
  std::string reason = {};
  // A Read or a Mutate about resources has the kinds by which it is answered.
  std::shared_ptr<const Kinds> kinds = {};
  // The call takes its turns and places under this name (api/dispatch/places.h).
  std::string tenant_name = {};
  // How often a write has been prepared again, because the state had changed.
  int retries = 0;
};

// The bearer tokens of operators. Immutable, so thread-safe; never blocks.
class AdminTokens {
 public:
  AdminTokens() = default;

  // One `name:token` a line; empty lines and lines that start with `#` are left out. A name may
  // have several tokens. Blanks around names and tokens and byte-order marks are ignored.
  //
  // A line is bad if it has no colon, an empty name or token, a control character, a name over 255
  // bytes, a token that another name has too, or a token that `is_weak` refuses. With `faults`, bad
  // lines are left out and described there. Without it, the first one fails with kInvalidArgument.
  // A description names the line, and never quotes a token.
  static absl::StatusOr<AdminTokens> Parse(std::string_view text,
                                           bool (*is_weak)(std::string_view) = nullptr,
                                           std::vector<std::string>* faults = nullptr);

  bool empty() const { return names_.empty(); }
  const std::map<std::string, std::string>& names_by_hash() const { return names_; }

  // The name of the token in the header `Authorization: Bearer <token>` (api/identity/bearer.h).
  // Empty: no such header, or a token that nobody has. Takes the same time for every token.
  std::optional<std::string> NameOf(const Request& request) const;
  std::optional<std::string> NameOfToken(std::string_view token) const;

 private:
  // By SHA-256 of the token: the file's secrets are not kept.
  std::map<std::string, std::string> names_;
};

// Whether a browser sent this from a page of another origin. `Sec-Fetch-Site: same-origin` says no,
// and any other value but `none` says yes. Otherwise `Origin` is compared with `Host`, which a
// proxy may have changed.
bool IsCrossOrigin(const Request& request);

}  // namespace api
