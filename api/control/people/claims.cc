#include "api/control/people/claims.h"

#include <algorithm>
#include <sstream>

#include <absl/strings/str_format.h>

#include "api/access/service_account.h"
#include "api/common/typed_groups.h"
#include "api/identity/claim_path.h"
#include "api/identity/user_id.h"
#include "api/policy/validate.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"

namespace api {
namespace {

constexpr char kGoogleLoginIssuer[] = "https://accounts.google.com";

// A number or a flag reads as the policy writes it. Anything else but a text is empty.
std::string TextOfClaimValue(const JsonValue& value) {
  return value.is_bool() || value.is_int64() ? CanonicalJson(value) : TextAt(value, "");
}

// Whether the claim, or an item of it, is one of `values`. A served policy has no blank one.
bool ClaimIsAnyOf(const JsonObject& claims, std::string_view path, const policy::Names& values) {
  const auto is_listed = [&values](const JsonValue& value) {
    return std::ranges::find(values, TextOfClaimValue(value)) != values.end();
  };
  const JsonValue* claim = ClaimAt(claims, path);
  return claim != nullptr &&
         (is_listed(*claim) || std::ranges::any_of(ListAt(*claim, ""), is_listed));
}

// Entra ID sends `xms_edov` in place of `email_verified`, at times as "1".
const JsonValue* EmailVerification(const JsonObject& claims) {
  const JsonValue* standard = Present(claims, "email_verified");
  return standard != nullptr ? standard : Present(claims, "xms_edov");
}

bool IsEmailVerified(const JsonObject& claims) {
  const JsonValue* verified = EmailVerification(claims);
  const std::string text = verified == nullptr ? "" : TextOfClaimValue(*verified);
  return text == "true" || text == "1";
}

std::string UserClaimText(const JsonObject& claims, const policy::Identity& identity) {
  const JsonValue* claim = ClaimAt(claims, identity.user_claim);
  return claim == nullptr || claim->is_bool() ? "" : TextOfClaimValue(*claim);
}

void AddMissingClaims(const JsonObject& more, JsonObject& claims) {
  for (const auto& [name, value] : more) {
    JsonValue& own = claims[name];
    if (own.is_null()) {
      own = value;
    } else if (own.is_object() && value.is_object()) {
      AddMissingClaims(value.get_object(), own.get_object());
    }
  }
}

// Says why `allowedDomains` refuses the user. The text is empty if it does not.
std::string DomainRefusal(const JsonObject& claims, const std::string& user,
                          const policy::Names& domains, const std::string& issuer) {
  const auto is_allowed = [&domains](const std::string& domain) {
    return !domain.empty() && std::ranges::any_of(domains, [&domain](const std::string& one) {
      return engine::LowerCase(one) == engine::LowerCase(domain);
    });
  };
  std::string address = user;
  if (user.find('@') == std::string::npos) {
    address =
        GUARD("login.domain-verified", IsEmailVerified(claims)) ? TextIn(claims, "email") : "";
  }
  const std::size_t at = address.rfind('@');
  if (at == std::string::npos) {
    return "identity.allowedDomains needs a verified email address, and the account has none";
  }
  const std::string domain = address.substr(at + 1);
  if (!GUARD("login.domain", is_allowed(domain))) {
    return "the domain of " + address + " is not in identity.allowedDomains";
  }
  // A private Google account can have a verified address of any domain, and keeps it when its owner
  // leaves the company. Only `hd` says who manages the account.
  if (issuer == kGoogleLoginIssuer && domain != "gmail.com" &&
      !GUARD("login.google-domain", is_allowed(TextIn(claims, "hd")))) {
    return "no Google Workspace of identity.allowedDomains manages the account (hd)";
  }
  return "";
}

}  // namespace

std::string IssuerAsInToken(const JsonObject& claims, const std::string& issuer) {
  const std::string written = TextIn(claims, "iss");
  return issuer == kGoogleLoginIssuer && "https://" + written == issuer ? written : issuer;
}

bool UserInfoMayHaveGroups(std::string_view url) {
  return !url.starts_with("https://graph.microsoft.com/") &&
         !url.starts_with("https://openidconnect.googleapis.com/");
}

bool LacksClaims(const JsonObject& claims, const policy::Policy& policy, bool needs_groups) {
  const policy::Identity& identity = policy.identity;
  const auto lacks = [&claims](std::string_view path) { return ClaimAt(claims, path) == nullptr; };
  const bool needs_email =
      identity.user_claim == "email" ||
      (identity.allowed_domains && UserClaimText(claims, identity).find('@') == std::string::npos);
  return lacks(identity.user_claim) || (needs_groups && lacks(identity.groups_claim)) ||
         (needs_email && (lacks("email") || EmailVerification(claims) == nullptr)) ||
         (!identity.required_acr.empty() && lacks("acr")) ||
         (!identity.required_amr.empty() && lacks("amr")) ||
         (identity.required_claims &&
          std::ranges::any_of(*identity.required_claims, lacks, &policy::RequiredClaim::claim));
}

bool AddUserInfo(JsonObject info, JsonObject& claims) {
  const std::string subject = TextIn(claims, "sub");
  if (GUARD_AGAINST("login.userinfo-subject", subject.empty() || TextIn(info, "sub") != subject)) {
    return false;
  }
  // A verification counts only for the address that it came with.
  const bool has_email = Present(claims, "email") != nullptr;
  if (Present(info, "email") != nullptr &&
      GUARD_AGAINST("login.userinfo-email", CanonicalUser(TextIn(info, "email")) !=
                                                CanonicalUser(TextIn(claims, "email")))) {
    JsonObject& of_other_address = has_email ? info : claims;
    of_other_address.erase("email_verified");
    of_other_address.erase("xms_edov");
  }
  AddMissingClaims(info, claims);
  return true;
}

absl::StatusOr<std::string> UserInClaims(const JsonObject& claims,
                                         const policy::Identity& identity) {
  std::string user = UserClaimText(claims, identity);
  const std::string canonical = CanonicalUser(user);
  if (canonical.empty() || user.size() > 256) {
    return absl::PermissionDeniedError(
        absl::StrFormat("the claim %s is missing or over 256 bytes; an admin must have the "
                        "provider send it, or name another in identity.userClaim",
                        identity.user_claim));
  }
  if (GUARD_AGAINST("login.reserved",
                    canonical.starts_with("workload:") || canonical.starts_with("agent:"))) {
    return absl::PermissionDeniedError("ids that start with workload: or agent: are reserved");
  }
  if (GUARD_AGAINST("login.service-account", IsServiceAccount(user))) {
    return absl::PermissionDeniedError(kServiceAccountReserved);
  }
  if (identity.user_claim == "email" && !GUARD("login.verified", IsEmailVerified(claims))) {
    return absl::PermissionDeniedError(
        "the email address is not verified (email_verified); verify it at the provider, or have an "
        "admin add the claim (xms_edov for Entra ID) or name another in identity.userClaim");
  }
  return user;
}

std::vector<std::string> GroupsInClaims(const JsonObject& claims, const policy::Policy& policy) {
  const JsonValue* claim = ClaimAt(claims, policy.identity.groups_claim);
  if (claim == nullptr) {
    return {};
  }
  std::vector<std::string> groups = NamesAt(*claim, "");
  if (claim->is_string()) {
    // Some providers send a list as `a, b`, and others a single group as a text.
    const std::string text(ViewOf(*claim));
    groups = GroupsInLoginText(text);
    if (groups.size() > 1 && policy.groups.contains(text)) {
      groups = {text};
    }
  }
  // An entry that is not a text reads as empty, and must not match a blank entry of the policy.
  policy::NameSet seen;
  std::erase_if(groups, [&seen](const std::string& group) {
    return GUARD_AGAINST("login.blank-group", group.empty()) || !seen.insert(group).second;
  });
  return groups;
}

// `_claim_names` is OpenID Connect's list of claims that are to be fetched elsewhere. Entra ID
// puts `groups` there, or sends `hasgroups`, even if the application gets its groups as `roles`.
bool WithholdsGroups(const JsonObject& claims, const policy::Policy& policy) {
  if (!GroupsInClaims(claims, policy).empty()) {
    return false;
  }
  const JsonValue* has_groups = Present(claims, "hasgroups");
  if (has_groups != nullptr && (*has_groups == true || *has_groups == "true")) {
    return true;
  }
  const JsonValue* elsewhere = Present(claims, "_claim_names");
  return elsewhere != nullptr && (MapAt(*elsewhere, "").contains(policy.identity.groups_claim) ||
                                  MapAt(*elsewhere, "").contains("groups"));
}

std::optional<UnmetRequirement> FindUnmetRequirement(const JsonObject& claims,
                                                     const std::string& user,
                                                     const policy::Policy& policy) {
  const policy::Identity& identity = policy.identity;
  if (GUARD_AGAINST("login.open-issuer", policy::LetsEverybodyLogIn(identity))) {
    return UnmetRequirement{
        "domain", "the issuer serves everybody, so the policy must set identity.allowedDomains"};
  }
  if (const auto& domains = identity.allowed_domains) {
    if (std::string refusal = DomainRefusal(claims, user, *domains, identity.issuer);
        !refusal.empty()) {
      return UnmetRequirement{"domain", std::move(refusal)};
    }
  }
  const auto required = identity.required_claims.value_or(std::vector<policy::RequiredClaim>());
  if (GUARD_AGAINST("login.no-required-claims", required.empty() && identity.required_claims)) {
    return UnmetRequirement{"claims", "identity.requiredClaims is empty, so it admits nobody"};
  }
  for (const auto& [path, values] : required) {
    if (!GUARD("login.required-claims", ClaimIsAnyOf(claims, path, values))) {
      return UnmetRequirement{
          "claims", "the claim " + path + " has no value that identity.requiredClaims lists"};
    }
  }
  const auto meets = [&](const char* claim, const policy::Names& values) {
    return values.empty() || ClaimIsAnyOf(claims, claim, values);
  };
  const std::string advice = "; log in again with a stronger method";
  if (!GUARD("login.acr", meets("acr", identity.required_acr))) {
    return UnmetRequirement{"authn_context",
                            "the ID token's acr is not in identity.requireAcr" + advice};
  }
  if (!GUARD("login.amr", meets("amr", identity.required_amr))) {
    return UnmetRequirement{"authn_context",
                            "the ID token's amr has no method of identity.requireAmr" + advice};
  }
  return std::nullopt;
}

std::vector<std::string> CommaSeparated(const std::string& text) {
  std::vector<std::string> items;
  std::istringstream input(text);
  for (std::string item; std::getline(input, item, ',');) {
    if (!engine::Trim(item).empty()) {
      items.emplace_back(engine::Trim(item));
    }
  }
  return items;
}

std::vector<std::string> GroupsInLoginText(const std::string& text) {
  if (GUARD_AGAINST("login.one-group", text.find('=') != std::string::npos)) {
    return TypedGroups({text});
  }
  return CommaSeparated(text);
}

}  // namespace api
