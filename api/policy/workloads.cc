#include "api/policy/workloads.h"

#include <re2/re2.h>

#include "api/policy/fields.h"
#include "engine/base/guard.h"
#include "engine/base/sha256.h"
#include "engine/base/text.h"

namespace api::policy {
namespace {

// These issuers sign tokens for all their customers. The claims tell the customers apart.
struct PublicIssuer {
  std::string_view prefix;
  std::string_view claims;
};
constexpr PublicIssuer kPublicIssuers[] = {
    {"token.actions.githubusercontent.com/",
     "repository_owner_id, repository_owner, repository, repository_id"},
    {"gitlab.com/", "namespace_id, namespace_path, project_id, project_path"},
    {"agent.buildkite.com/", "organization_id, organization_slug"},
    {"oidc.circleci.com/org/", "oidc.circleci.com/org-id"},
    {"accounts.google.com/", "email, sub"},
    {"login.microsoftonline.com/", "tid"},
    {"sts.windows.net/", "tid"},
};

// Returns an empty text for an unknown issuer.
std::string KnownTenantClaims(const std::string& url) {
  static const RE2 origin(R"(^https://([^/:]*[^/:.])\.?(:\d*)?)");
  std::string address = engine::LowerCase(url) + "/";
  RE2::Replace(&address, origin, R"(\1)");
  for (const PublicIssuer& issuer : kPublicIssuers) {
    if (address.starts_with(issuer.prefix)) {
      return std::string(issuer.claims);
    }
  }
  return "";
}

// A literal names a tenant, and so does a literal prefix that ends at `/` or `:`.
bool NamesOneTenant(const std::string& pattern) {
  static const RE2 literal(R"([^*?\[\\]+(/\*)?)");
  static const RE2 prefix(R"(^([^*?\[\\]+[/:]))");
  // Kubernetes, GitHub, GitLab, Buildkite, AWS and SPIFFE begin every tenant's subjects with these.
  static const RE2 shared(R"((system(:serviceaccount)?|repo|project_path|organization|)"
                          R"(arn(:[a-z-]*){0,3}|\w+:/?)[/:])");
  std::string head;
  return RE2::FullMatch(pattern, literal) ||
         (RE2::PartialMatch(pattern, prefix, &head) &&
          GUARD("policy.shared_prefix", !RE2::FullMatch(head, shared)));
}

bool PinsTenant(const WorkloadRule& rule, std::string_view claims) {
  return std::ranges::any_of(rule.matches, [claims](const ClaimMatch& match) {
    return IsOneOf(match.claim, claims) && NamesOneTenant(match.pattern);
  });
}

// Returns a hash of what each issuer's name stands for. Two issuers of one name both count.
std::map<std::string, std::string> IssuerHashes(const Document& root) {
  const std::string shared_audience = engine::Sha256Of(TextAt(root.json, "workloads.audience"));
  std::map<std::string, std::string> hashes;
  for (const JsonValue& issuer : ListAt(root.json, "workloads.issuers")) {
    std::string& hash = hashes[TextAt(issuer, "name")];
    hash += CanonicalJson(issuer);
    hash += TextAt(issuer, "audience").empty() ? shared_audience : "";
    hash = engine::Sha256Of(hash);
  }
  return hashes;
}

}  // namespace

void CheckWorkloads(const Policy& policy, Findings& findings) {
  const Document& root = policy.root;
  std::map<std::string, std::string> tenant_claims;
  NameSet urls;
  std::size_t index = 0;
  for (const WorkloadIssuer& issuer : policy.workloads.issuers) {
    const std::string path = ElementPath("workloads.issuers", index++);
    if (!urls.insert(issuer.url).second) {
      findings.Error(root, path + ".url", "another issuer has the same url");
    }
    const std::string known = KnownTenantClaims(issuer.url);
    const std::string& named = issuer.tenant_claim;
    if (known.empty() && (named.empty() || named.size() > engine::kMaxJsonKeyBytes)) {
      findings.Error(root, path + ".tenantClaim",
                     "tenantClaim must name the claim that identifies your tenant at this issuer");
    } else if (!known.empty() && !named.empty() && !IsOneOf(named, known)) {
      findings.Error(root, path + ".tenantClaim", "tenantClaim must be one of " + known);
    } else {
      tenant_claims[issuer.name] = named.empty() ? known : named;
    }
  }
  index = 0;
  for (const WorkloadRule& rule : policy.workloads.rules) {
    const std::string path = ElementPath("workloads.rules", index++);
    const auto claims = tenant_claims.find(rule.issuer);
    if (claims != tenant_claims.end() &&
        !GUARD("policy.tenant_pinned", PinsTenant(rule, claims->second))) {
      findings.Error(
          root, path + ".match",
          "the rule must pin a tenant claim to a literal, or to a prefix that has your tenant's "
          "name and ends at `/` or `:`: " +
              claims->second);
    }
  }
}

std::vector<WorkloadRule> UnchangedWorkloadRules(const Policy& good, const Document& newer_root) {
  auto old_issuers = IssuerHashes(good.root);
  auto new_issuers = IssuerHashes(newer_root);
  NameSet new_rules;
  for (const JsonValue& rule : ListAt(newer_root.json, "workloads.rules")) {
    new_rules.insert(CanonicalJson(rule));
  }
  std::vector<WorkloadRule> kept;
  for (const WorkloadRule& rule : good.workloads.rules) {
    const bool is_same = new_rules.contains(rule.canonical_json) &&
                         old_issuers[rule.issuer] == new_issuers[rule.issuer];
    if (GUARD("policy.withdrawn_rules", is_same)) {
      kept.push_back(rule);
    }
  }
  return kept;
}

}  // namespace api::policy
