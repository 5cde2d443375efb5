#include "api/main/flag_rules.h"

#include <algorithm>
#include <filesystem>
#include <functional>

#include "api/main/identity_config.h"
#include "api/main/values.h"
#include "engine/base/guard.h"

namespace api {
namespace {

struct FlagRule {
  std::string_view flag;  // The rule applies if this flag is set.
  bool holds;
  const char* refusal;
};

// A switch that is set to false counts as absent.
bool IsFlagSet(const Settings& settings, std::string_view flag) {
  const std::optional<Settings::Value> value = settings.Find(flag);
  if (!value || value->text.empty()) {
    return false;
  }
  const std::string_view type = std::ranges::find(AllSettings(), flag, &Setting::flag)->value;
  return !(type.empty() || type == "BOOL") || ParseBool(value->text).value_or(true);
}

// The result has no symbolic links and ends with a slash.
std::string ResolvedDirectory(const std::string& path) {
  std::error_code error;
  return weakly_canonical(std::filesystem::absolute(path, error), error) / "";
}

// Whether one directory is or contains the other.
bool DirectoriesOverlap(const std::string& first, const std::string& second) {
  const std::string a = ResolvedDirectory(first);
  const std::string b = ResolvedDirectory(second);
  return !first.empty() && !second.empty() && (a.starts_with(b) || b.starts_with(a));
}

// The controller and the console may share a clone only if they use it in the same way.
bool ClonesAgree(const controller::Options& options, const Portal& portal) {
  const std::string& clone = options.repo_directory;
  return !DirectoriesOverlap(clone, portal.policy_repo_dir) ||
         (ResolvedDirectory(clone) == ResolvedDirectory(portal.policy_repo_dir) &&
          ResolvedDirectory(clone + "/" + options.repo_subdirectory) ==
              ResolvedDirectory(clone + "/" + portal.policy_subdir) &&
          options.repo_base == portal.policy_base);
}

// In Halos, the flags of the forge also apply to the portal's clone. In Halo, a portal without a
// token runs gh, which is right only for GitHub, and only if the flags were written for Halo.
bool PortalKnowsItsForge(const proposals::ForgeSettings& flags, const Portal& portal) {
  return portal.policy_repo_dir.empty() || !portal.forge_token_file.empty() ||
         (!flags.token_file.empty() && flags.kind != "gitlab");
}

std::vector<FlagRule> FlagRules(const Settings& settings, const ServeConfig& config) {
  const auto has = std::bind_front(IsFlagSet, std::cref(settings));
  const controller::Options& controller = config.server.of<ControllerCapability>().options;
  const std::string& policy_dir = config.server.of<PolicyCapability>().directory;
  const Portal& portal = config.server.of<PortalCapability>().portal;
  const auto& kill_key = config.server.of<KillsCapability>().kill_key;
  const std::string kill_pem = kill_key ? kill_key->PublicPem() : "";
  const auto& workload_key = config.server.of<TokensCapability>().workload_key;
  const std::string workload_pem = workload_key ? workload_key->PublicPem() : "";
  const bool is_durable = config.backend != Backend::kMemory;
  static constexpr char kDurable[] = "needs --data-dir or --database-url-file, not --memory";
  static constexpr char kDevUser[] = "needs --dev-insecure-user";
  static constexpr char kNotForPortal[] =
      "does not apply to the portal's policyRepoDir; set forge, forgeURL and forgeTokenFile in "
      "the portal file too";
  return {
      {"killswitch-key-file", has("gateway-token-file") || has("gateway-killswitch-token-file"),
       "needs --gateway-token-file or --gateway-killswitch-token-file"},
      {"killswitch-key-file", is_durable, kDurable},
      {"killswitch-key-file", !kill_key || kill_pem != portal.release_key_pem,
       "must not be the release key"},
      {"workload-key-file",
       !workload_key || (workload_pem != kill_pem && workload_pem != portal.release_key_pem),
       "must be a key of its own, not the kill key or the release key"},
      {"portal-config", !DirectoriesOverlap(portal.policy_repo_dir, policy_dir),
       "has a policyRepoDir that is, contains or lies inside --policy-dir"},
      {"dev-insecure-user", IsLoopback(config.server.listen),
       "turns authentication off, so --listen must be a loopback address"},
      {"dev-insecure-groups", has("dev-insecure-user"), kDevUser},
      {"dev-insecure-roles", has("dev-insecure-user"), kDevUser},
      {"dev-insecure-admin", has("dev-insecure-user"), kDevUser},
      {"max-tenant-bytes",
       config.server.of<ResourcesCapability>().max_tenant_bytes == 0 ||
           config.server.identity.tenant.enabled,
       "needs server.tenant.enabled"},
      {"leader-lease-ttl", !has("lease-ttl"), "sets the same value as --lease-ttl; give only one"},
      {"scim-token-sha256-file", is_durable, kDurable},
      {"scim-authoritative", has("scim-token-sha256-file"), "needs --scim-token-sha256-file"},
      {"mirror-url-file", is_durable, kDurable},
      {"audit-config", is_durable, kDurable},
      {"audit-config",
       !config.server.of<ExportCapability>().config.rotates || config.backend != Backend::kPostgres,
       "cannot have `rotation` when a database keeps the audit"},
      {"audit-signing-key-file", is_durable, kDurable},
      {"audit-checkpoint-interval", has("audit-signing-key-file"),
       "needs --audit-signing-key-file"},
      {"controller", has("clickhouse-url"), "needs --clickhouse-url"},
      {"controller", has("data-dir") || config.backend == Backend::kPostgres, kDurable},
      {"notify-slack-events", has("notify-slack-url-file"), "needs --notify-slack-url-file"},
      {"notify-webhook-events", has("notify-webhook-url-file"), "needs --notify-webhook-url-file"},
      {"notify-webhook-secret-file", has("notify-webhook-url-file"),
       "needs --notify-webhook-url-file"},
      {"policy-repo-dir", !DirectoriesOverlap(controller.repo_directory, policy_dir),
       "must not be, contain or lie inside --policy-dir"},
      {"policy-repo-dir", !has("controller") || ClonesAgree(controller, portal),
       "may share the portal's policyRepoDir only with the same subdirectory and base"},
      {"forge", PortalKnowsItsForge(controller.forge, portal), kNotForPortal},
      {"forge-url", PortalKnowsItsForge(controller.forge, portal), kNotForPortal},
      {"forge-url", has("forge-token-file") || !has("controller") || !has("policy-repo-dir"),
       "needs --forge-token-file"},
  };
}

}  // namespace

void CheckFlagRules(const Settings& settings, const ServeConfig& config, Refusals& refusals) {
  for (const FlagRule& rule : FlagRules(settings, config)) {
    if (!GUARD("serve.flag-rules", rule.holds || !IsFlagSet(settings, rule.flag))) {
      const Settings::Value value = *settings.Find(rule.flag);
      const std::string message = value.source + " " + rule.refusal;
      const absl::Status why = value.from_flag ? absl::InvalidArgumentError(message)
                                               : absl::FailedPreconditionError(message);
      std::string_view(rule.refusal).starts_with("needs ") ? refusals.AddLack(why)
                                                           : refusals.Add(why);
    }
  }
}

}  // namespace api
