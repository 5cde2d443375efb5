// Whose a request is, as its headers or its token's claims say (docs/tenancy.md).
//
// Pure functions; thread-safe, never block.

#pragma once

#include <string>
#include <variant>

#include "api/common/json.h"
#include "api/http/request.h"
#include "api/identity/options.h"
#include "projections/resources/tenant_scope.h"

namespace api {

struct RequestTenant {
  projections::TenantScope scope = projections::TenantScope::All();
  bool is_system = false;
};

// Or why it is nobody's: a sentence for a 403. Without enforcement everything is everybody's.
// Headers count from `trusted` proxies only. With `may_be_partial` a required one may be missing.
std::variant<RequestTenant, std::string> ResolveTenant(const Request& request,
                                                       const TenantOptions& options,
                                                       const TrustedProxies& trusted,
                                                       bool may_be_partial = false);

// The same from the claims of a validated token. A claim that is a list gives a part of the
// scope for each value. REQUIRES: `options.enabled`.
std::variant<RequestTenant, std::string> ResolveTenantClaims(const JsonObject& claims,
                                                             const TenantOptions& options);

// Whether the text has at most 63 of `[A-Za-z0-9._-]`.
bool IsTenantValue(std::string_view text);

// Whether a header is there that could say it, whatever it says.
bool NamesTenant(const Request& request, const TenantOptions& options);

// The value of a header that must not be there twice, without blanks around it. Empty text: it is
// not there or blank. Empty optional: it is there twice.
std::optional<std::string_view> SingleHeader(const Request& request, std::string_view name);

}  // namespace api
