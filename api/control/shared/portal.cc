#include "api/control/shared/portal.h"

#include <algorithm>

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/common/faults.h"
#include "api/common/json.h"
#include "api/common/nearest.h"
#include "api/common/quoting.h"
#include "api/common/text_file.h"
#include "api/control/shared/halos_forge.h"
#include "api/http_client/transfer.h"
#include "api/identity/ed25519.h"
#include "api/identity/fetch.h"
#include "api/policy/proposals/pull_request.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api {
namespace {

constexpr std::size_t kMaxPortalBytes = std::size_t{1} << 20;
constexpr std::size_t kMinSessionKeyBytes = 32;

absl::StatusOr<std::string> AnyText(const std::string& text) {
  return text;
}

absl::StatusOr<std::string> UrlTemplate(const std::string& text) {
  const std::string sample = Substitute(text, {{"{", ""}, {"}", ""}});
  if (!IsWordWith(sample, "-._~:/?#[]@!$&'()*+,;=%") || OriginOfUrl(sample).host.empty() ||
      !(text.starts_with("https://") || text.starts_with("http://"))) {
    return absl::InvalidArgumentError(
        "must be an http or https URL, with special characters escaped");
  }
  return text;
}

absl::StatusOr<std::string> BaseUrl(const std::string& text) {
  if (!GUARD("portal.https", IsSecureUrl(text))) {
    return absl::InvalidArgumentError("must be an https URL (http is allowed only on loopback)");
  }
  if (text.find_first_of("?#{}") != std::string::npos) {
    return absl::InvalidArgumentError("must not have a query, a fragment or a placeholder");
  }
  return UrlTemplate(std::string(engine::Trim(text, "/")));
}

absl::StatusOr<std::string> RegistryName(const std::string& text) {
  static const RE2 name(R"((\w[\w.-]*|\[[0-9A-Fa-f:.]+\])(:\d+)?(/[a-z0-9]+([._-]+[a-z0-9]+)*)+)");
  if (!RE2::FullMatch(text, name) || OriginOfUrl("https://" + text).host.empty()) {
    return absl::InvalidArgumentError(
        "must be HOST[:PORT]/REPOSITORY, in lower case and without a scheme or a tag");
  }
  return text;
}

// The key is encoded again, so nothing else that the file holds is ever served.
absl::StatusOr<std::string> PublicKeyIn(const std::string& path) {
  ASSIGN_OR_RETURN(const std::string pem, ReadTextFile(path));
  ASSIGN_OR_RETURN(const VerifyingKey key, VerifyingKey::FromPublicPem(pem));
  return key.PublicPem();
}

absl::StatusOr<std::string> SecretIn(const std::string& path) {
  return ReadSecretFile(path, "the file is empty");
}

absl::StatusOr<std::string> SessionKeyIn(const std::string& path) {
  ASSIGN_OR_RETURN(std::string key, SecretIn(path));
  if (!GUARD("portal.session-key", key.size() >= kMinSessionKeyBytes)) {
    return absl::InvalidArgumentError(
        absl::StrFormat("the session key must have at least %d bytes", kMinSessionKeyBytes));
  }
  return key;
}

struct TextKey {
  std::string_view name;
  std::string Portal::* member;
  absl::StatusOr<std::string> (*read)(const std::string&);
};

constexpr TextKey kTextKeys[] = {
    {"baseURL", &Portal::base_url, BaseUrl},
    {"supportURL", &Portal::support_url, AnyText},
    {"registry", &Portal::registry, RegistryName},
    {"registryUser", &Portal::registry_user, AnyText},
    {"registryPasswordFile", &Portal::registry_password, SecretIn},
    {"pubKeyFile", &Portal::release_key_pem, PublicKeyIn},
    {"halodURL", &Portal::halod_url, UrlTemplate},
    {"devcontainerFeature", &Portal::devcontainer_feature, AnyText},
    {"devcontainerImage", &Portal::devcontainer_image, AnyText},
    {"codespacesURL", &Portal::codespaces_url, UrlTemplate},
    {"coderURL", &Portal::coder_url, UrlTemplate},
    {"policyRepoDir", &Portal::policy_repo_dir, AnyText},
    {"policySubdir", &Portal::policy_subdir, AnyText},
    {"policyBase", &Portal::policy_base, AnyText},
    {"forge", &Portal::forge, AnyText},
    {"forgeURL", &Portal::forge_url, AnyText},
    {"forgeTokenFile", &Portal::forge_token_file, AnyText},
    {"policyForge", &Portal::forge, ForgeKindOfHalos},
    {"policyForgeBaseURL", &Portal::forge_url, ForgeUrlOfHalos},
    {"sessionKeyFile", &Portal::session_key, SessionKeyIn},
    {"oidcClientSecretFile", &Portal::oidc_client_secret, SecretIn},
};

absl::Status SetChecksums(const JsonValue& value, Portal& portal) {
  static const RE2 platform("[a-z0-9]+-[a-z0-9]+");
  static const RE2 checksum("[0-9a-f]{64}");
  const std::string rule = "must map <os>-<arch> to 64 hex digits";
  if (!value.is_object()) {
    return absl::InvalidArgumentError(rule);
  }
  for (const auto& item : value.get_object()) {
    const std::string name = item.key();
    const std::string hex = engine::LowerCase(TextIn(value.get_object(), name));
    if (!RE2::FullMatch(name, platform) || !RE2::FullMatch(hex, checksum)) {
      return absl::InvalidArgumentError(
          absl::StrFormat("%s, which the entry %s does not", rule, YamlString(name)));
    }
    portal.halod_sha256[name] = hex;
  }
  return absl::OkStatus();
}

absl::Status SetIssuerTokenFiles(const JsonValue& value, Portal& portal) {
  if (!value.is_object()) {
    return absl::InvalidArgumentError("must map an issuer's URL to a file");
  }
  for (const auto& item : value.get_object()) {
    const std::string url = item.key();
    const std::string file = TextIn(value.get_object(), url);
    if (!IsSecureUrl(url) || file.empty()) {
      return absl::InvalidArgumentError(YamlString(url) + " must be an https URL with a file");
    }
    RETURN_IF_ERROR(ReadBearerFile(file).status());
    portal.issuer_token_files[url] = file;
  }
  return absl::OkStatus();
}

// Null and empty text leave a key unset, because Helm renders unset values that way.
absl::Status SetKey(std::string_view name, const JsonValue& value, Portal& portal) {
  if (name == "halodSHA256") {
    return value.is_null() ? absl::OkStatus() : SetChecksums(value, portal);
  }
  if (name == "issuerTokenFiles") {
    return value.is_null() ? absl::OkStatus() : SetIssuerTokenFiles(value, portal);
  }
  if (name == "registryPlainHTTP") {
    portal.registry_plain_http = value.is_bool() && value.get_bool();
    return value.is_bool() || value.is_null() ? absl::OkStatus()
                                              : absl::InvalidArgumentError("must be true or false");
  }
  const TextKey* key = std::ranges::find(kTextKeys, name, &TextKey::name);
  if (key == std::end(kTextKeys)) {
    std::vector<std::string> known = {"halodSHA256", "issuerTokenFiles", "registryPlainHTTP"};
    for (const TextKey& other : kTextKeys) {
      known.emplace_back(other.name);
    }
    return absl::InvalidArgumentError("unknown field" + DidYouMean(name, known));
  }
  if (!value.is_string() && !value.is_null()) {
    return absl::InvalidArgumentError("must be a string");
  }
  if (value.is_string() && !ViewOf(value).empty()) {
    ASSIGN_OR_RETURN(portal.*key->member, key->read(std::string(ViewOf(value))));
  }
  return absl::OkStatus();
}

// Halos' keys for the forge set the same members as Halo's, and Halos takes the token from a
// variable.
absl::Status CheckKeyOfHalos(const JsonObject& file, const char* name, const char* our_name,
                             const Portal& portal) {
  const TextKey& key = *std::ranges::find(kTextKeys, name, &TextKey::name);
  const std::string given = TextIn(file, name);
  const absl::StatusOr<std::string> value = key.read(given);
  if (given.empty() || !value.ok()) {
    return absl::OkStatus();
  }
  if (const std::string ours = TextIn(file, our_name); !ours.empty() && ours != *value) {
    return absl::InvalidArgumentError(
        absl::StrFormat("%s: contradicts %s; keep only one", name, our_name));
  }
  if (!value->empty() && !portal.policy_repo_dir.empty() && portal.forge_token_file.empty()) {
    return absl::InvalidArgumentError(absl::StrFormat(
        "%s: needs forgeTokenFile, because Halo reads no token from GITHUB_TOKEN or GITLAB_TOKEN",
        name));
  }
  return absl::OkStatus();
}

absl::Status CheckRegistryLogin(const Portal& portal) {
  if (portal.registry_user.empty() != portal.registry_password.empty()) {
    return absl::InvalidArgumentError("needs both registryUser and registryPasswordFile");
  }
  if (portal.registry_user.find(':') != std::string::npos) {
    return absl::InvalidArgumentError("cannot have a colon in registryUser");
  }
  if (!portal.registry_user.empty() && portal.registry_plain_http &&
      !IsSecureUrl("http://" + portal.registry)) {
    return absl::InvalidArgumentError("needs TLS: remove registryPlainHTTP");
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Portal> LoadPortal(const std::string& path) {
  ASSIGN_OR_RETURN(const std::string text, ReadTextFile(path));
  if (text.size() > kMaxPortalBytes) {
    return absl::InvalidArgumentError(path + " is larger than 1 MiB");
  }
  const JsonParse json = ParseJson(text);
  if (!json.ok()) {
    const auto line = 1 + std::ranges::count(text.substr(0, json.error.offset), '\n');
    return absl::InvalidArgumentError(absl::StrFormat(
        "%s:%d: %s (the file must be plain JSON, without comments or trailing commas)", path, line,
        json.error.message));
  }
  if (!json.value->is_object()) {
    return absl::InvalidArgumentError(path + " must hold a JSON object");
  }
  const JsonObject& file = json.value->get_object();
  Portal portal;
  Faults faults;
  for (const auto& item : file) {
    faults.Add(SetKey(item.key(), item.value(), portal),
               absl::StrFormat("%s: %s: ", path, YamlString(item.key())));
  }
  faults.Add(CheckKeyOfHalos(file, "policyForge", "forge", portal), path + ": ");
  faults.Add(CheckKeyOfHalos(file, "policyForgeBaseURL", "forgeURL", portal), path + ": ");
  // A key that was refused would seem to be missing.
  if (faults.status().ok()) {
    faults.Add(CheckRegistryLogin(portal), path + ": a login to the registry ");
  }
  if (!faults.status().ok()) {
    return absl::InvalidArgumentError(engine::MessageOf(faults.status()));
  }
  portal.registry_password_file = TextIn(file, "registryPasswordFile");
  return portal;
}

proposals::Repository CloneOf(const Portal& portal, const std::string& served_directory) {
  return {.directory = portal.policy_repo_dir,
          .base = portal.policy_base,
          .is_dedicated = true,
          .subdirectory = portal.policy_subdir,
          .served_directory = served_directory,
          .forge = {portal.forge, portal.forge_url, portal.forge_token_file, "forge", "forgeURL",
                    "forgeTokenFile"}};
}

}  // namespace api
