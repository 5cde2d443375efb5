#include "api/main/identity_config.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/http/host_and_port.h"
#include "api/identity/identity_claim.h"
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

// A file that serves resources, and has more than kinds, may be that of a server whose issuers were
// forgotten.
bool MayHaveForgottenIssuers(const Settings& settings) {
  const std::optional<ConfigFile>& file = settings.file();
  return settings.Find("server-jwt-enabled") ||
         (file && ServesResources(settings) &&
          (!file->entities ||
           file->values.size() > file->values.count("server.openapi_schema_path")));
}

absl::Status AsBadSetting(const absl::Status& status) {
  return status.ok() ? status : absl::FailedPreconditionError(engine::MessageOf(status));
}

void CheckSomebodyGetsIn(const Settings& settings, ServeConfig& config, Refusals& refusals) {
  if (settings.Find("admin-token-file") || settings.IsRefused("server.jwt.configs") ||
      !config.server.of<PortalCapability>().portal.session_key.empty()) {
    return;
  }
  if (GUARD_AGAINST("serve.jwt", MayHaveForgottenIssuers(settings))) {
    return refusals.AddLack(AsBadSetting(CheckIssuers({})));
  }
  config.warnings.emplace_back(
      "resource routes refuse every request, because nobody has a credential: give "
      "--admin-token-file, or let `halo init DIR` write a whole configuration; "
      "--server-jwt-enabled=false opens them to everybody");
}

absl::Status CheckAudience(std::size_t index, const IssuerOptions& issuer) {
  if (issuer.audience.empty() == issuer.any_audience) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrFormat(
      "server.jwt.configs[%d]: the issuer %s %s", index, issuer.issuer_url,
      issuer.any_audience
          ? "has an audience, so delete `any_audience: true`"
          : "has no audience: write `audience: NAME` with the `aud` of its tokens for Halo, or "
            "`any_audience: true` to accept its tokens for all other applications too"));
}

void ReadTokens(const Settings& settings, ServeConfig& config, Refusals& refusals) {
  IdentityOptions& identity = config.server.identity;
  identity.jwt_enabled = true;
  refusals.Add(ReadBool(settings, "server-jwt-enabled", identity.jwt_enabled));
  if (!identity.jwt_enabled) {
    return;
  }
  if (settings.has_file()) {
    identity.issuers = settings.file()->issuers;
  }
  if (identity.issuers.empty()) {
    return CheckSomebodyGetsIn(settings, config, refusals);
  }
  refusals.Add(AsBadSetting(CheckIssuers(identity.issuers)));
  for (std::size_t i = 0; i < identity.issuers.size(); ++i) {
    const IssuerOptions& issuer = identity.issuers[i];
    if (!issuer.jwk_cert_ca_file.empty()) {
      refusals.Add(ReadFile(issuer.jwk_cert_ca_file).status());
    }
    refusals.Add(CheckAudience(i, issuer));
    if (const auto rules = IdentityRules::Make(issuer); !rules.ok()) {
      refusals.Add(absl::FailedPreconditionError(
          absl::StrFormat("issuer %s: %s", issuer.issuer_url, engine::MessageOf(rules.status()))));
    }
  }
}

absl::Status ReadTenants(const Settings& settings, ServeConfig& config) {
  TenantOptions& tenant = config.server.identity.tenant;
  tenant.is_undecided = !settings.Find("server-tenant-enabled");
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
  const bool is_checked =
      GUARD_AGAINST("serve.tenant", !settings.IsRefused("server.tenant.dimensions"));
  return is_checked ? AsBadSetting(CheckTenants(tenant)) : absl::OkStatus();
}

// Says which headers only a gateway may send. It is empty if there are none.
std::string_view ToldByHeaders(const IdentityOptions& identity) {
  if (identity.tenant.enabled && !identity.tenant.claims_enabled) {
    return "server.tenant takes tenants from headers";
  }
  const bool names_actors = std::ranges::any_of(
      identity.issuers, [](const IssuerOptions& one) { return !one.identity_header.empty(); });
  return names_actors ? "identity_header in server.jwt.configs takes the user from a header" : "";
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
  if (GUARD_AGAINST("serve.proxies", !told.empty())) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "%s, which any client could send: name your gateway's networks, as in "
        "`halo: {trusted_proxy_cidrs: [10.1.2.0/24]}` or --trusted-proxy-cidrs 10.1.2.0/24",
        told));
  }
  return absl::OkStatus();
}

void WarnOfOpenResources(const Settings& settings, ServeConfig& config) {
  const IdentityOptions& identity = config.server.identity;
  // Only the gateway can name a tenant then, and a request without one is refused.
  const bool is_behind_gateway = identity.tenant.enabled && !identity.trusted_proxies.empty();
  const bool is_open = !identity.jwt_enabled && !is_behind_gateway && ServesResources(settings) &&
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

void ReadIdentity(const Settings& settings, ServeConfig& config, Refusals& refusals) {
  ReadTokens(settings, config, refusals);
  refusals.Add(ReadTenants(settings, config));
  refusals.Add(ReadProxies(settings, config));
  WarnOfOpenResources(settings, config);
}

}  // namespace api
