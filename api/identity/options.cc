#include "api/identity/options.h"

#include <algorithm>
#include <set>
#include <string_view>

#include <absl/strings/str_format.h>

#include "api/http/request.h"
#include "api/identity/fetch.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api {
namespace {

constexpr std::string_view kMarks = "!#$%&'*+-.^_`|~";

bool IsOneOf(std::string_view name, std::initializer_list<std::string_view> names) {
  return std::ranges::any_of(
      names, [name](std::string_view other) { return EqualsIgnoreCase(name, other); });
}

bool IsCookie(std::string_view name) {
  return IsOneOf(name, {"Cookie", "Set-Cookie"});
}

// Headers that carry credentials: what they hold must not become a name in records.
bool IsForCredentials(std::string_view name) {
  return IsCookie(name) || IsOneOf(name, {"Authorization", "X-Api-Key", "X-Auth-Token",
                                          "X-Forwarded-Authorization", "Proxy-Authorization"});
}

absl::Status CheckKeys(const std::string& where, const IssuerOptions& issuer) {
  const auto refuse = [&where](std::string_view why) {
    return absl::InvalidArgumentError(absl::StrFormat("%s.%s", where, why));
  };
  if (issuer.jwk_cert_url.empty() && issuer.jwk_cert_file.empty()) {
    return refuse("jwk_cert_url or jwk_cert_file: one of them is required");
  }
  if (!issuer.jwk_cert_url.empty() && !IsSecureUrl(issuer.jwk_cert_url)) {
    return refuse("jwk_cert_url: must be https, or http on this machine");
  }
  if (!issuer.jwk_cert_ca_file.empty() && issuer.jwk_cert_url.empty()) {
    return refuse("jwk_cert_ca_file: requires jwk_cert_url");
  }
  if (!issuer.jwk_cert_token_file.empty() && issuer.jwk_cert_url.empty()) {
    return refuse("jwk_cert_token_file: requires jwk_cert_url");
  }
  return absl::OkStatus();
}

absl::Status CheckIssuer(const std::string& where, const IssuerOptions& issuer) {
  const auto refuse = [&where](std::string_view why) {
    return absl::InvalidArgumentError(absl::StrFormat("%s.%s", where, why));
  };
  if (issuer.issuer_url.empty()) {
    return refuse("issuer_url: is required");
  }
  if (!IsSecureUrl(issuer.issuer_url)) {
    return refuse("issuer_url: must be https, or http on this machine");
  }
  RETURN_IF_ERROR(CheckKeys(where, issuer));
  if (!IsHeaderName(issuer.header) || IsCookie(issuer.header)) {
    return refuse("header: must name a header that does not carry cookies");
  }
  if (issuer.identity_claim.empty()) {
    return refuse("identity_claim: must not be empty");
  }
  if (issuer.identity_header.empty()) {
    return absl::OkStatus();
  }
  if (!IsHeaderName(issuer.identity_header) || IsForCredentials(issuer.identity_header)) {
    return refuse("identity_header: must name a header that does not carry credentials");
  }
  if (EqualsIgnoreCase(issuer.identity_header, issuer.header)) {
    return refuse("identity_header: must differ from header");
  }
  return absl::OkStatus();
}

absl::Status CheckDimension(const std::string& where, const TenantDimension& dimension,
                            bool needs_header, std::set<std::string>& headers,
                            std::set<std::string>& keys) {
  const auto refuse = [&where](std::string_view why) {
    return absl::InvalidArgumentError(absl::StrFormat("%s.%s", where, why));
  };
  const bool uses_header = needs_header || !dimension.header.empty();
  if (uses_header && (!IsHeaderName(dimension.header) || IsForCredentials(dimension.header))) {
    return refuse("header: must name a header that does not carry credentials");
  }
  if (uses_header && !headers.insert(engine::LowerCase(dimension.header)).second) {
    return refuse("header: is already used by another dimension or as the system header");
  }
  if (dimension.key.empty() || dimension.key.size() > 63) {
    return refuse("key: must have 1 to 63 bytes");
  }
  if (!keys.insert(dimension.key).second) {
    return refuse("key: is already used by another dimension");
  }
  return absl::OkStatus();
}

absl::Status CheckDistinctClaims(const std::vector<TenantDimension>& dimensions) {
  std::set<std::string> claims = {kSystemClaim};
  for (std::size_t i = 0; i < dimensions.size(); ++i) {
    const std::string& claim = dimensions[i].claim_name();
    if (!GUARD("tenant.distinct-claims", claims.insert(claim).second)) {
      return absl::InvalidArgumentError(
          absl::StrFormat("server.tenant.dimensions[%d].claim: %s is the claim of another "
                          "dimension or of the system",
                          i, claim));
    }
  }
  return absl::OkStatus();
}

}  // namespace

bool IsHeaderName(std::string_view name) {
  return !name.empty() && std::ranges::all_of(name, [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           kMarks.find(c) != std::string_view::npos;
  });
}

absl::Status CheckIssuers(const std::vector<IssuerOptions>& issuers) {
  if (issuers.empty()) {
    return absl::InvalidArgumentError(
        "server.jwt.configs: token validation is enabled but no issuer is configured; add one, or "
        "give --admin-token-file, which lets in only Halo's own credentials; "
        "`server.jwt.enabled: false` lets everybody change resources");
  }
  for (std::size_t i = 0; i < issuers.size(); ++i) {
    RETURN_IF_ERROR(CheckIssuer(absl::StrFormat("server.jwt.configs[%d]", i), issuers[i]));
  }
  return absl::OkStatus();
}

absl::Status CheckTenants(const TenantOptions& tenant) {
  if (!tenant.enabled) {
    return absl::OkStatus();
  }
  const bool uses_header = !tenant.claims_enabled || !tenant.system_header.empty();
  if (uses_header &&
      (!IsHeaderName(tenant.system_header) || IsForCredentials(tenant.system_header))) {
    return absl::InvalidArgumentError(
        "server.tenant.system_header: must name a header that does not carry credentials");
  }
  std::set<std::string> headers = {engine::LowerCase(tenant.system_header)};
  std::set<std::string> keys;
  for (std::size_t i = 0; i < tenant.dimensions.size(); ++i) {
    RETURN_IF_ERROR(CheckDimension(absl::StrFormat("server.tenant.dimensions[%d]", i),
                                   tenant.dimensions[i], !tenant.claims_enabled, headers, keys));
  }
  if (std::ranges::none_of(tenant.dimensions, &TenantDimension::required)) {
    return absl::InvalidArgumentError("server.tenant.dimensions: at least one has to be required");
  }
  return tenant.claims_enabled ? CheckDistinctClaims(tenant.dimensions) : absl::OkStatus();
}

}  // namespace api
