#include "api/main/identity_config.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/http/host_and_port.h"
#include "api/main/values.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

bool KnowsOfProxy(const Settings& settings, const ServeConfig& config) {
  return settings.Find("trusted-proxy-cidrs").has_value() ||
         config.server.of<PortalCapability>().portal.base_url.starts_with("https:");
}

bool ServesResources(const Settings& settings) {
  return !settings.has_file() || !settings.file()->entities || !settings.file()->entities->empty();
}

// Such a file cannot be that of a server whose issuers were forgotten.
bool HasOnlyKinds(const ConfigFile& file) {
  return file.entities && file.values.size() == file.values.count("server.openapi_schema_path");
}

// `said`: server.jwt.enabled was given.
absl::Status ReadIssuers(const Settings& settings, bool said, ServeConfig& config) {
  IdentityOptions& identity = config.server.identity;
  if (settings.has_file()) {
    identity.issuers = settings.file()->issuers;
  }
  const bool has_way_in = !config.server.of<CredentialsCapability>().token_file.empty() ||
                          !config.server.of<PortalCapability>().portal.session_key.empty();
  if (identity.issuers.empty() && has_way_in) {
    if (!said) {
      config.warnings.emplace_back(
          "resource routes need an operator's token or a session, because the configuration file "
          "names no issuer: name one, or set server.jwt.enabled to true to confirm this");
    }
    return absl::OkStatus();
  }
  if (!said && identity.issuers.empty() && HasOnlyKinds(*settings.file())) {
    config.warnings.emplace_back(
        "resource routes refuse every request, because nobody has a credential: give "
        "--admin-token-file, or let `halo init DIR --kind KIND` write a whole configuration");
    return absl::OkStatus();
  }
  const absl::Status checked = CheckIssuers(identity.issuers);
  if (!GUARD("serve.jwt", checked.ok())) {
    return absl::FailedPreconditionError(engine::MessageOf(checked));
  }
  for (const IssuerOptions& issuer : identity.issuers) {
    if (!issuer.jwk_cert_ca_file.empty()) {
      RETURN_IF_ERROR(ReadFile(issuer.jwk_cert_ca_file).status());
    }
    if (!GUARD("serve.warn-audience", !issuer.audience.empty())) {
      config.warnings.push_back(absl::StrFormat(
          "the issuer %s has no audience, so its tokens for any other application are accepted: "
          "set audience in server.jwt.configs",
          issuer.issuer_url));
    }
  }
  return absl::OkStatus();
}

// Nothing is configured, so only callers on this machine may come without a credential.
absl::Status OpenToThisMachine(const Settings& settings, ServeConfig& config) {
  if (!GUARD("serve.loopback", IsLoopback(config.server.listen))) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "to listen on %s, give --admin-token-file and set server.jwt.enabled to true "
        "(--server-jwt-enabled), which lets in only operators' tokens, sessions and the issuers "
        "that you name; false serves resources to everybody without authentication",
        config.server.listen));
  }
  // A proxy may add no header, so its requests cannot be told from those of this machine.
  const bool has_login = config.server.of<PeopleCapability>().dev_user.empty();
  if (!GUARD("serve.behind-proxy", !(has_login && KnowsOfProxy(settings, config)))) {
    config.server.identity.jwt_enabled = true;
    config.warnings.emplace_back(
        "resource routes need an operator's token or a session: the server is behind a proxy, "
        "and server.jwt is not configured");
  } else {
    config.warnings.emplace_back(
        "resource routes are open to everybody on this machine: no authentication is configured");
  }
  return absl::OkStatus();
}

absl::Status ReadTokens(const Settings& settings, ServeConfig& config) {
  IdentityOptions& identity = config.server.identity;
  identity.jwt_enabled = settings.has_file();
  const bool said = settings.Find("server-jwt-enabled").has_value();
  RETURN_IF_ERROR(ReadBool(settings, "server-jwt-enabled", identity.jwt_enabled));
  identity.is_open_to_forwarded = said && !identity.jwt_enabled;
  if (identity.jwt_enabled) {
    return ReadIssuers(settings, said, config);
  }
  return said ? absl::OkStatus() : OpenToThisMachine(settings, config);
}

absl::Status ReadTenants(const Settings& settings, ServeConfig& config) {
  TenantOptions& tenant = config.server.identity.tenant;
  RETURN_IF_ERROR(ReadBool(settings, "server-tenant-enabled", tenant.enabled));
  RETURN_IF_ERROR(ReadText(settings, "server-tenant-system-header", tenant.system_header));
  RETURN_IF_ERROR(ReadBool(settings, "server-tenant-claims-enabled", tenant.claims_enabled));
  if (tenant.claims_enabled && !tenant.enabled) {
    config.without_effect.push_back(settings.Find("server-tenant-claims-enabled")->source);
  } else if (tenant.claims_enabled && !config.server.identity.jwt_enabled) {
    return absl::FailedPreconditionError(
        "server.tenant.claims_enabled needs server.jwt.enabled: only a validated token has claims");
  }
  if (settings.has_file()) {
    tenant.dimensions = settings.file()->dimensions;
  }
  const absl::Status checked = CheckTenants(tenant);
  if (!GUARD("serve.tenant", checked.ok())) {
    return absl::FailedPreconditionError(engine::MessageOf(checked));
  }
  return absl::OkStatus();
}

// What strangers can say in headers, as long as it does not matter who sends them; empty: nothing.
std::string_view ToldByHeaders(const IdentityOptions& identity) {
  if (identity.tenant.enabled && !identity.tenant.claims_enabled) {
    return "tenants come from headers, and any client that reaches this listener can send them";
  }
  const bool names_actors =
      identity.jwt_enabled && std::ranges::any_of(identity.issuers, [](const IssuerOptions& one) {
        return !one.identity_header.empty();
      });
  return names_actors
             ? "the user's identity comes from a header, and any client with a token can send it"
             : "";
}

absl::Status ReadProxies(const Settings& settings, ServeConfig& config) {
  const auto value = settings.Find("trusted-proxy-cidrs");
  if (value) {
    auto proxies = TrustedProxies::Parse(value->text);
    if (!proxies.ok()) {
      return BadValue(*value, engine::MessageOf(proxies.status()));
    }
    config.server.identity.trusted_proxies = *std::move(proxies);
    return absl::OkStatus();
  }
  const std::string_view told = ToldByHeaders(config.server.identity);
  if (!told.empty() && !IsLoopback(config.server.listen)) {
    config.warnings.push_back(
        absl::StrFormat("%s: set --trusted-proxy-cidrs to the networks of the gateway", told));
  }
  return absl::OkStatus();
}

void WarnOfOpenResources(const Settings& settings, ServeConfig& config) {
  const IdentityOptions& identity = config.server.identity;
  // Only the gateway can name a tenant then, and a request without one is refused.
  const bool is_behind_gateway = identity.tenant.enabled && !identity.trusted_proxies.empty();
  const bool is_open = identity.is_open_to_forwarded && !is_behind_gateway &&
                       ServesResources(settings) &&
                       (!IsLoopback(config.server.listen) || KnowsOfProxy(settings, config));
  if (!GUARD("serve.warn-open", !is_open)) {
    config.server.of<CredentialsCapability>().are_resources_open = true;
    config.warnings.emplace_back(
        "whoever reaches this server can read and change resources: set server.jwt.enabled to "
        "true, which lets in only operators' tokens, sessions and the issuers that you name");
  }
}

}  // namespace

bool IsLoopback(std::string_view address) {
  const std::string host = SplitHostAndPort(address).value_or(HostAndPort{}).host;
  // Digits and dots only: `127.example.com` is a name, and names somebody else decides about.
  const bool is_v4 = host.find_first_not_of("0123456789.") == std::string::npos;
  return host == "localhost" || host == "::1" || (is_v4 && host.starts_with("127."));
}

absl::Status ReadIdentity(const Settings& settings, ServeConfig& config) {
  RETURN_IF_ERROR(ReadTokens(settings, config));
  RETURN_IF_ERROR(ReadTenants(settings, config));
  RETURN_IF_ERROR(ReadProxies(settings, config));
  WarnOfOpenResources(settings, config);
  return absl::OkStatus();
}

}  // namespace api
