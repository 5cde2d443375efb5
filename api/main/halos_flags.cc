#include "api/main/halos_flags.h"

#include <algorithm>
#include <optional>
#include <set>
#include <sstream>

#include "api/common/faults.h"
#include "api/common/quoting.h"
#include "api/control/shared/halos_forge.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api {
namespace {

absl::StatusOr<std::string> FileOfKeyUri(const std::string& uri) {
  constexpr std::string_view kScheme = "file://";
  if (uri.starts_with(kScheme) && uri.size() > kScheme.size()) {
    return uri.substr(kScheme.size());
  }
  if (uri.find("://") == std::string::npos) {
    return uri;
  }
  return absl::InvalidArgumentError(
      "Halo uses no KMS and no outside signer; put a key into a file, give file://PATH, and give "
      "its public key to all who verify the signatures");
}

// Halo's topic `verdicts` has all of the controller's events, and Halo has no finer choice.
absl::StatusOr<std::string> TopicsOfEvents(const std::string& list) {
  const std::set<std::string> all_events = {
      "experiment.rollback",       "experiment.promote", "experiment.expired",
      "experiment.killed",         "rollout.rollback",   "rollout.pause",
      "rollout.advance",           "rollout.complete",   "rollout.killed",
      "rollout.awaiting_approval", "rollout.frozen"};
  std::set<std::string> events;
  std::vector<std::string> topics;
  std::istringstream items(list);
  for (std::string item; std::getline(items, item, ',');) {
    const std::string word(engine::Trim(item));
    if (word == "resolved") {
      return absl::InvalidArgumentError("Halo sends no event `resolved`; remove that word");
    }
    if (word == "all") {
      events = all_events;
    } else if (all_events.contains(word)) {
      events.insert(word);
    } else {
      topics.push_back(word);
    }
  }
  if (events.empty()) {
    return list;
  }
  if (events != all_events) {
    return absl::InvalidArgumentError(
        "Halo cannot choose among the controller's events; give `verdicts` to get all of them");
  }
  std::erase(topics, "");
  topics.emplace_back("verdicts");
  return JoinTexts(topics);
}

constexpr HalosFlag Lacking(std::string_view name, std::string_view instead,
                            std::string_view idle = {}) {
  return {.name = name, .instead = instead, .idle = idle};
}

constexpr char kNoRateLimit[] =
    "Halo does not limit a user's rate of requests; remove the flag, and limit the rate in your "
    "proxy";
constexpr char kNoBreakGlass[] =
    "Halo has no break-glass login; remove the flag, and keep an operator's token of "
    "--admin-token-file for emergencies";
constexpr char kNoCloudAgents[] =
    "Halo neither tracks nor stops cloud agents; remove the flag, and manage them at their vendor";
constexpr char kNoSaml[] =
    "Halo has no SAML login; remove the flag, and name an OIDC provider in the policy's "
    "identity.issuer";
constexpr char kNoTeams[] =
    "Halo does not post to Teams; remove the flag, and pass the events on from a webhook of "
    "--notify-webhook-url-file";
constexpr char kNoPagerDuty[] =
    "Halo does not call PagerDuty; remove the flag, and pass the events on from a webhook of "
    "--notify-webhook-url-file";

constexpr HalosFlag kHalosFlags[] = {
    {"verdicts", "verdicts-file"},
    {"controller-interval", "interval"},
    {"killswitch-key-uri", "killswitch-key-file", FileOfKeyUri},
    {"audit-signing-key-uri", "audit-signing-key-file", FileOfKeyUri},
    {"forge", "forge", ForgeKindOfHalos},
    {"forge-base-url", "forge-url", ForgeUrlOfHalos},
    {"notify-slack-events", "notify-slack-events", TopicsOfEvents},
    {"notify-webhook-events", "notify-webhook-events", TopicsOfEvents},

    Lacking("api-rate-limit", kNoRateLimit, "0"),
    Lacking("api-rate-burst", kNoRateLimit, "100"),
    Lacking("audit-previous-public-key-files",
            "Halo's server needs no earlier keys; remove the flag, and give those files to `halo "
            "audit verify --public-key-file`"),
    Lacking("audit-signing-enable",
            "Halo begins to sign an existing log without being told; remove the flag", "0"),
    Lacking("breakglass-enabled", kNoBreakGlass, "false"),
    Lacking("breakglass-user", kNoBreakGlass, "breakglass"),
    Lacking("breakglass-allowed-cidrs", kNoBreakGlass),
    Lacking("breakglass-hash-file", kNoBreakGlass),
    Lacking("cloud-webhook-secret-file", kNoCloudAgents),
    Lacking("cloud-github-token-file", kNoCloudAgents),
    Lacking("cloud-github-base-url", kNoCloudAgents),
    Lacking("cloud-cursor-token-file", kNoCloudAgents),
    Lacking("cloud-cursor-base-url", kNoCloudAgents),
    Lacking("cloud-cursor-user", kNoCloudAgents),
    Lacking("entra-graph-url",
            "Halo does not ask Microsoft Graph for groups; remove the flag, and provision the "
            "groups with SCIM (--scim-token-sha256-file)",
            "https://graph.microsoft.com/v1.0"),
    Lacking("gateway-dlp-tokens-dir",
            "Halo has no token for each gateway; remove the flag, and give all gateways the token "
            "of --gateway-dlp-token-file"),
    Lacking("notify-teams-url-file", kNoTeams),
    Lacking("notify-teams-events", kNoTeams),
    Lacking("notify-pagerduty-routing-key-file", kNoPagerDuty),
    Lacking("notify-pagerduty-url", kNoPagerDuty),
    Lacking("notify-pagerduty-events", kNoPagerDuty),
    Lacking("saml-idp-metadata-file", kNoSaml),
    Lacking("saml-idp-metadata-url", kNoSaml),
    Lacking("saml-sp-key-file", kNoSaml),
    Lacking("saml-sp-cert-file", kNoSaml),
    Lacking("saml-entity-id", kNoSaml),
    Lacking("saml-user-attribute", kNoSaml),
    Lacking("saml-groups-attribute", kNoSaml),
    Lacking("saml-allow-idp-initiated", kNoSaml, "false"),
};

// Returns an empty text if the value asks for nothing.
absl::StatusOr<std::string> OurValueOf(const HalosFlag& flag, const std::string& value) {
  if (value.empty() || value == flag.idle || (flag.is_switch() && ParseBool(value) == false)) {
    return "";
  }
  if (flag.ours.empty()) {
    return absl::InvalidArgumentError(std::string(flag.instead));
  }
  return flag.convert == nullptr ? value : flag.convert(value);
}

absl::Status AdoptFlag(const HalosFlag& flag, const std::string& given, Environment& flags,
                       Environment& typed_names) {
  ASSIGN_OR_RETURN(const std::string value, OurValueOf(flag, given));
  if (value.empty()) {
    return absl::OkStatus();
  }
  if (!flags.emplace(flag.ours, value).second) {
    return absl::InvalidArgumentError("it sets the same value as --" + std::string(flag.ours) +
                                      "; give only one");
  }
  typed_names.emplace(flag.ours, flag.name);
  return absl::OkStatus();
}

// Returns nothing if no long flag has the name. A flag for a BOOL can stand alone.
std::optional<bool> NeedsValue(std::string_view name) {
  const auto* halos = std::ranges::find(kHalosFlags, name, &HalosFlag::name);
  if (halos != std::end(kHalosFlags)) {
    return !halos->is_switch();
  }
  for (const Setting& setting : AllSettings()) {
    if (name.size() > 1 && (name == setting.flag || name == setting.alias)) {
      return !setting.value.empty() && setting.value != "BOOL";
    }
  }
  return std::nullopt;
}

}  // namespace

std::span<const HalosFlag> HalosFlags() {
  return kHalosFlags;
}

absl::Status AdoptHalosFlags(Environment& flags, Environment& typed_names) {
  Faults faults;
  for (const HalosFlag& flag : kHalosFlags) {
    if (const auto given = flags.extract(std::string(flag.name))) {
      faults.Add(AdoptFlag(flag, given.mapped(), flags, typed_names), "--" + given.key() + ": ");
    }
  }
  return faults.status();
}

std::vector<std::string> InOurSyntax(const std::vector<std::string>& words) {
  std::vector<std::string> ours;
  bool is_value = false;
  for (const std::string& word : words) {
    const std::size_t dashes = word.starts_with("--") ? 2 : word.starts_with('-') ? 1 : 0;
    const std::size_t equals = word.find('=');
    const std::string name = word.substr(0, equals).substr(dashes);
    const auto needs_value = is_value || dashes == 0 ? std::nullopt : NeedsValue(name);
    is_value = needs_value == true && equals == std::string::npos;
    if (needs_value == true && equals == word.size() - 1) {
      // The parser would take the next word for the value.
      ours.insert(ours.end(), {"--" + name, ""});
    } else {
      ours.push_back(needs_value.has_value() ? "--" + word.substr(dashes) : word);
    }
  }
  return ours;
}

}  // namespace api
