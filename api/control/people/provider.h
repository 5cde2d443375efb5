// IdentityProvider: Halo's side of OpenID Connect's code flow, with PKCE.

#pragma once

#include <atomic>
#include <string>

#include "api/control/people/cookie.h"
#include "api/control/shared/portal.h"
#include "api/identity/discovery.h"
#include "api/policy/policy.h"
#include "engine/base/mutex.h"

namespace api {

// Thread-safe. Calls block for up to 10 seconds for each request to the provider.
class IdentityProvider {
 public:
  explicit IdentityProvider(const Portal& portal) : portal_(portal) {}

  // Returns where the browser is to log in.
  absl::StatusOr<std::string> AuthorizationUrl(const policy::Identity& identity,
                                               const Cookie& login);
  // Exchanges the code and returns the verified claims of the ID token. The message of
  // kUnauthenticated is for the client; any other error means that logins are unavailable.
  absl::StatusOr<JsonObject> Redeem(const policy::Identity& identity, const Cookie& login,
                                    std::string_view code);
  // Ends the calls under way.
  void Stop() { stop_ = true; }

 private:
  absl::StatusOr<Discovery> Endpoints(const policy::Identity& identity);
  absl::StatusOr<JsonValue> Exchange(const std::string& url, const std::string& client,
                                     const std::string& form) const;
  absl::StatusOr<JsonObject> Verify(const std::string& id_token, const policy::Identity& identity,
                                    const std::string& jwks_uri) const;
  void AddUserInfo(const std::string& url, const std::string& access_token,
                   JsonObject& claims) const;
  std::string RedirectParameter() const;

  const Portal& portal_;
  std::atomic<bool> stop_ = false;
  engine::Mutex mutex_;
  std::map<std::string, Discovery> discovered_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace api
