// TokenPlane: servers with a workload key, and a CI issuer on loopback that their policy trusts.

#pragma once

#include "tests/control_plane/plane.h"
#include "tests/support/key_server.h"
#include "tests/support/token_key.h"

namespace plane {

inline constexpr char kRevocationsPath[] = "/api/v1/revocations";
inline constexpr char kGatewayRevocations[] = "/api/v1/gateway/directory?revocations=1";
inline constexpr char kAppWorkload[] = "workload:ci:acme/app";
inline constexpr char kTokenRejected[] = "400 invalid_grant: subject_token rejected";
inline constexpr char kTokenReplayed[] =
    "400 invalid_grant: subject token already exchanged (replay)";

std::int64_t UnixSeconds();
// Returns "200", or "400 invalid_grant: DESCRIPTION".
std::string OAuthOutcome(const Answer& answer);
// Returns the credential of a successful exchange.
std::string CredentialIn(const Answer& answer);
// Verifies a credential with the public key alone, and returns its claims in `json`.
Answer VerifiedClaims(const std::string& credential);
// Returns `object` with the members of `changes`; null removes one.
std::string PatchedJson(api::JsonValue object, const std::string& changes);
// Signs a credential again with other claims.
std::string Resigned(const std::string& credential, const std::string& changes,
                     const std::string& key_name = "workload");

// Appends `more` to the form. If there is more, a token with one dot is sent as a session.
std::string ExchangeBody(const std::string& token, const std::string& more = "");
Answer PostExchange(const Replica& replica, const std::string& form, HttpHeaders headers = {},
                    const std::string& path = "/api/v1/token/exchange");
Answer ExchangeOn(const Replica& replica, const std::string& token,
                  const HttpHeaders& headers = {});
// `actor` may be followed by further parameters.
Answer DelegateOn(const Replica& replica, const std::string& parent, const std::string& actor,
                  const HttpHeaders& headers = {});
Answer EgressOn(const Replica& replica, const std::string& credential,
                const std::string& body = R"({"agent":"search"})");

class TokenPlane : public Plane {
 protected:
  void SetUp() override;

  // These have a new jti, and the rule `main` matches them unless `changes` prevent it.
  std::string CiClaims(const std::string& changes = "{}") const;
  std::string CiToken(const std::string& changes = "{}") const;

  // These go through a().
  std::string Workload();
  std::string Agent(const std::string& parent, const std::string& actor);
  Answer Revoke(const std::string& kind, const std::string& target,
                const std::string& why = "leak");
  int AuditCount(const std::string& action);
  // Returns the newest such entry as "ACTOR TARGET name=value ...".
  std::string LastAudit(const std::string& action);

  const support::TokenKey ci_key = support::TokenKey::Make("ES256", "first");
  support::KeyServer issuer{support::KeySetText({&ci_key})};
  // The issuer `other` has the same key, and an audience and a rule of its own.
  support::KeyServer other_issuer{support::KeySetText({&ci_key})};
};

}  // namespace plane
