#include "api/control/tokens/credential_groups.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "api/identity/secrets.h"
#include "api/policy/group_order.h"
#include "engine/base/guard.h"

namespace api {
namespace {

// A jti without a mark has 22 random characters.
constexpr std::size_t kMarkPosition = 22;
constexpr std::string_view kMarkPrefix = "-groups-";
// The form of a delegation has 16 KiB for the parent and the other parameters.
constexpr std::size_t kMaxIssuedBytes = std::size_t{15} << 10;

std::string MarkOfNamedGroups(const policy::Policy& policy) {
  const policy::NameSet& named = policy.groups;
  const std::string text = CanonicalJson(JsonTexts(policy::Names(named.begin(), named.end())));
  return std::string(kMarkPrefix) + TokenHash(text).substr(0, 16);
}

// 8 KiB hold the 200 ids of an Entra token, and leave room for the other claims. The other limits
// are those that docs/openapi/control-plane.json promises to the readers of a credential.
bool FitInCredential(const policy::Names& groups) {
  return groups.size() <= 512 &&
         std::ranges::all_of(groups,
                             [](const std::string& group) { return group.size() <= 256; }) &&
         CanonicalJson(JsonTexts(groups)).size() <= 8192;
}

}  // namespace

policy::Names NamedGroups(const policy::Policy& policy, policy::Names groups) {
  std::erase_if(groups, [&](const std::string& group) { return !policy.groups.contains(group); });
  return groups;
}

std::string NarrowGroups(const policy::Policy& policy, Credential& credential) {
  credential.groups = policy::NamedGroupsFirst(&policy, std::move(credential.groups));
  if (GUARD("credential.groups-fit", FitInCredential(credential.groups))) {
    return "";
  }
  const std::size_t count = credential.groups.size();
  credential.groups = NamedGroups(policy, std::move(credential.groups));
  return credential.groups.size() == count ? "" : MarkOfNamedGroups(policy);
}

std::string WhyTooLarge(const CredentialKey& key, const Credential& credential) {
  if (const std::size_t bytes = key.SignedBytes(credential);
      !GUARD("credential.size", bytes <= kMaxIssuedBytes)) {
    return absl::StrFormat(
        "the credential would have %d bytes with its %d groups, but the limit is %d; the policy "
        "must name fewer of the subject's groups",
        bytes, credential.groups.size(), kMaxIssuedBytes);
  }
  return "";
}

bool MayLackNamedGroups(const policy::Policy& policy, const Credential& credential) {
  const std::string& first =
      credential.ancestors.empty() ? credential.jti : credential.ancestors.back();
  const std::string mark = first.substr(std::min(first.size(), kMarkPosition));
  return mark.starts_with(kMarkPrefix) && mark != MarkOfNamedGroups(policy);
}

}  // namespace api
