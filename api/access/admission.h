// Admission: who may use a route, judged before anything else: 401 first, then 403.
//
// Routes of operators want an operator's token. Routes of resources want a token of a known issuer
// or an operator's, where tokens are checked, and a tenant, where tenants are told apart; what the
// caller may see and is called goes along with the request (api/dispatch/caller.h).

#pragma once

#include <functional>
#include <utility>
#include <variant>
#include <vector>

#include "api/access/access.h"
#include "api/access/caller.h"
#include "api/access/gate.h"
#include "api/http/request.h"
#include "api/http/response.h"
#include "api/identity/authenticator.h"
#include "engine/base/mutex.h"

namespace api {

// Thread-safe; never blocks.
class Admission {
 public:
  // `authenticator` must outlive the object.
  Admission(AdminTokens tokens, const Authenticator& authenticator)
      : tokens_(std::move(tokens)), authenticator_(authenticator) {}

  // Replaces the operators' tokens for all later requests.
  void SetTokens(AdminTokens tokens);
  AdminTokens tokens() const;
  bool IsOperatorToken(std::string_view token) const;
  // Narrows an operator, a session or a service token to the tenant that the headers name, and
  // returns any refusal. The caller has its grants.
  std::optional<Response> NameTenant(Access access, const Request& request, Caller& caller) const;

  // Call it before the first request. `gate` must outlive every request.
  void AddGate(Gate& gate) { gates_.push_back(&gate); }
  bool has_tenants() const { return authenticator_.options().tenant.enabled; }
  const TenantOptions& tenants() const { return authenticator_.options().tenant; }
  // Returns the gate that judges the request in the place of Judge, or null.
  Gate* GateFor(Access access, const Request& request) const;
  std::string AddressOf(const Request& request) const;
  // Whether the settings serve resources to callers without a credential.
  bool is_open() const { return !authenticator_.enabled(); }
  // Whether the request has a header that can hold a credential.
  bool MayHaveCredential(const Request& request) const;
  // Whether a long response, such as a stream of events, may go on: its credential still holds, and
  // the replica may still serve resources if it is about those.
  bool StillAdmits(const Call& call, const ProvenView& view) const;

  // The caller, the refusal, or the keys without which it cannot be said. `may_need_keys`: false
  // once they have been asked for.
  using Verdict = std::variant<Caller, Response, NeedsKeys>;
  Verdict Judge(Access access, const Request& request, bool may_need_keys) const;

  // Call it before the first request. `limit` gets each refusal of a wrong operator's token.
  using GuessLimit = std::function<Denial(const Call&, Response)>;
  void LimitGuesses(GuessLimit limit) { guess_limit_ = std::move(limit); }
  // Makes the denial for a refusal of Judge.
  Denial DenialOf(Access access, Call& call, Response refusal) const;

 private:
  std::optional<std::string> OperatorOf(const Request& request) const;
  Verdict JudgeOperator(Access access, const Request& request) const;
  Verdict JudgeResources(Access access, const Request& request, bool may_need_keys) const;
  // Who it is, without the tenant. `claims` gets Authenticated::claims.
  Verdict Authenticate(const Request& request, bool may_need_keys, JsonObject& claims) const;

  mutable engine::Mutex mutex_;
  AdminTokens tokens_ ABSL_GUARDED_BY(mutex_);
  const Authenticator& authenticator_;
  std::vector<Gate*> gates_;
  GuessLimit guess_limit_;
};

// Returns the 400 or 403 for a failure of api/dispatch/authorization.h.
Response RefuseByGrants(const Request& request, const absl::Status& why);

// Another replica can store the first resource of a tenant at any time, so each request about
// resources needs CheckStoredTenants on its own view. This makes the 503 of a read.
std::optional<Response> RefuseUnknownTenants(const TenantOptions& options, const Request& request,
                                             const engine::View& view);

inline bool IsMutation(const Request& request) {
  return request.method() != Method::kGet && request.method() != Method::kHead;
}

}  // namespace api
