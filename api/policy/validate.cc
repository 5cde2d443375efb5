#include "api/policy/validate.h"

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/policy/assign.h"
#include "api/policy/fields.h"
#include "api/policy/governance.h"
#include "api/policy/messages.h"
#include "api/policy/role_bindings.h"
#include "api/policy/teams.h"
#include "api/policy/unenforced.h"
#include "api/policy/workloads.h"
#include "engine/base/guard.h"
#include "engine/base/status_message.h"

namespace api::policy {
namespace {

void CheckHeaders(const Policy& policy, Findings& findings) {
  std::vector<const Document*> documents = DocumentsOf(policy);
  documents.push_back(&policy.root);
  NameSet old_files;
  NameSet names;
  for (const Document* document : documents) {
    if (TextAt(document->json, "apiVersion") == kOldApiVersion &&
        old_files.insert(document->file).second) {
      findings.Warn(*document, "apiVersion",
                    absl::StrFormat("%s uses the deprecated apiVersion %s; %s means the same",
                                    document->file, kOldApiVersion, kApiVersion));
    }
    const std::string kind = TextAt(document->json, "kind");
    if (!names.insert(MemberPath(kind, document->name)).second) {
      findings.Error(*document, "",
                     absl::StrFormat("duplicate %s %s", kind, Quoted(document->name)));
    }
  }
}

void CheckLoginIssuer(const Document& root, const Identity& identity, Findings& findings) {
  if (!identity.client_id.empty() && identity.issuer.empty()) {
    findings.Warn(root, "identity.clientID", "identity has no issuer, so nobody can log in");
  }
  if (GUARD_AGAINST("policy.open-issuer", LetsEverybodyLogIn(identity))) {
    findings.Error(root, "identity.issuer",
                   "this issuer serves everybody, so Halo lets nobody log in; set "
                   "identity.allowedDomains or identity.requiredClaims");
  }
}

// Halo refuses a login whose token has too many groups to list, which is what `deny` asks for.
void CheckGroupsOverage(const Document& root, Findings& findings) {
  constexpr char kPath[] = "identity.groupsOverage";
  if (!ValueAt(root.json, kPath).is_null() && TextAt(root.json, kPath) != "deny") {
    findings.Error(root, kPath,
                   "Halo does not ask Microsoft Graph for groups, so it refuses a login with too "
                   "many; write `deny`, and make Entra ID send only the application's groups or "
                   "let SCIM supply them with --scim-authoritative");
  }
}

void CheckGateway(const Document& gateway, Findings& findings) {
  const JsonArray& budgets = ListAt(gateway.json, "budgets");
  for (std::size_t i = 0; i < budgets.size(); ++i) {
    if (!TextAt(budgets[i], "period").empty() && TextAt(budgets[i], "window") != "rolling") {
      findings.Warn(gateway, ElementPath("budgets", i) + ".period",
                    "the period counts only with `window: rolling`");
    }
  }
  for (const auto& upstream : MapAt(gateway.json, "upstreams")) {
    const bool is_vertex = TextAt(upstream.value(), "kind") == "vertex";
    for (const std::string& field : is_vertex ? Names{"project", "region"} : Names{"url"}) {
      if (TextAt(upstream.value(), field).empty()) {
        findings.Error(gateway, MemberPath(MemberPath("upstreams", upstream.key()), field),
                       field + " is required");
      }
    }
  }
}

void CheckProfile(const Profile& profile, bool is_shipped, Findings& findings) {
  if (!profile.resolved.ok()) {
    findings.Error(profile, "extends", engine::MessageOf(profile.resolved.status()));
    return;
  }
  const JsonValue& merged = *profile.resolved;
  const NameSet allowed = NameSetAt(merged, "models.allowed");
  const auto check_model = [&](const std::string& path) {
    const std::string model = TextAt(merged, path);
    if (FlagAt(merged, "models.enforce") && !model.empty() && !allowed.contains(model)) {
      findings.Error(profile, path, Quoted(model) + " is not in models.allowed, which is enforced");
    }
  };
  check_model("models.default");
  for (const auto& harness : MapAt(merged, "harnesses")) {
    const std::string path = MemberPath("harnesses", harness.key());
    check_model(path + ".model");
    if (is_shipped && TextAt(harness.value(), "version").empty()) {
      findings.Error(profile, path + ".version", "a profile that users get must pin a version");
    }
  }
  if (FlagAt(merged, "permissions.sandboxRequired") &&
      TextAt(merged, "permissions.sandbox") == "off") {
    findings.Error(profile, "permissions.sandboxRequired", "the sandbox is required but off");
  }
}

void CheckRings(const Policy& policy, Findings& findings) {
  int buckets = 0;
  int defaults = 0;
  const Ring* previous = nullptr;
  for (const Ring& ring : policy.rings) {
    if (previous != nullptr && previous->order == ring.order) {
      findings.Error(ring, "order", "ring " + Quoted(previous->name) + " has the same order");
    }
    previous = &ring;
    for (const std::string& user : NamesAt(ring.json, "membership.users")) {
      if (const Ring* first = RingOf(policy, user, {}); first != &ring) {
        findings.Error(
            ring, "membership.users",
            absl::StrFormat("ring %s takes %s first", Quoted(first->name), Quoted(user)));
      }
    }
    const bool had_room = buckets <= kBuckets;
    buckets += had_room ? BucketsOfPercent(ring.percent) : 0;
    if (had_room && buckets > kBuckets) {
      findings.Add({true, "rings", "the percentages of the rings add up to more than 100",
                    ring.file, ring.LineOf("membership.percent")});
    }
    if (ring.is_default && ++defaults > 1) {
      findings.Error(ring, "membership.default", "an earlier ring is already the default");
    }
  }
  if (defaults == 0 && buckets < kBuckets) {
    findings.Error(policy.root, "rings", "no ring is the default, so some users have no ring");
  }
}

void CheckExperiment(const Experiment& experiment, Findings& findings) {
  int controls = 0;
  bool has_weight = false;
  for (const Variant& variant : experiment.variants) {
    controls += variant.control ? 1 : 0;
    has_weight = has_weight || variant.weight > 0;
  }
  if (controls > 1) {
    findings.Error(experiment, "variants", "only one variant can be the control");
  }
  if (!has_weight && !experiment.variants.empty()) {
    findings.Error(experiment, "variants", "no variant has a positive weight");
  }
}

void CheckToggle(const Toggle& toggle, Findings& findings) {
  if (TextAt(toggle.json, "expires").empty()) {
    findings.Warn(toggle, "expires", "the toggle has no expiry date");
  } else if (!toggle.LastDay()) {
    findings.Error(toggle, "expires", "expires must be a date written as YYYY-MM-DD");
  }
  for (const char* axis : {"client", "traffic"}) {
    if (!ValueAt(toggle.json, axis).is_null() && TextAt(toggle.json, "axis") != axis) {
      findings.Error(toggle, axis, absl::StrFormat("this payload needs `axis: %s`", axis));
    }
  }
}

void CheckRollout(const Document& rollout, Findings& findings) {
  NameSet steps = {""};
  std::size_t index = 0;
  for (const JsonValue& step : ListAt(rollout.json, "steps")) {
    const std::string path = ElementPath("steps", index++);
    steps.insert(TextAt(step, "name"));
    if (!ParseBake(TextAt(step, "bake"))) {
      findings.Error(rollout, path + ".bake", "bake must be a duration such as 90m, 24h or 14d");
    }
    for (const std::string& gate : UnjudgedGates(step)) {
      findings.Warn(rollout, MemberPath(path + ".gates", gate),
                    "Halo cannot judge this gate, so it holds the step; judge it yourself and run "
                    "`halo rollout advance`, or remove the field");
    }
    const std::string strategy = TextAt(step, "strategy");
    if (IsOneOf(strategy, "progressive, blue-green") && TextAt(step, "ring").empty()) {
      findings.Error(rollout, path + ".ring", "a " + strategy + " step needs a ring");
    }
    if (IsOneOf(strategy, "canary, holdout, dark-launch") &&
        ValueAt(rollout.json, "experiment").is_null()) {
      findings.Error(rollout, "experiment", "a " + strategy + " step needs an experiment");
    }
  }
  if (const std::string live = TextAt(rollout.json, "step"); !steps.contains(live)) {
    findings.Error(rollout, "step", "unknown step " + Quoted(live));
  }
}

void CheckArtifacts(const Document& root, const Contents& contents, Findings& findings) {
  std::size_t index = 0;
  for (const JsonValue& artifact : ListAt(root.json, "supplyChain.artifacts")) {
    const std::string position = ElementPath("supplyChain.artifacts", index++);
    const auto found = contents.artifacts.find(TextAt(artifact, "path"));
    if (found == contents.artifacts.end()) {
      continue;
    }
    const std::string path = absl::StrFormat("supplyChain.artifacts[%s]", TextAt(artifact, "name"));
    const absl::StatusOr<std::string>& digest = found->second;
    if (!digest.ok()) {
      findings.Add({true, path, engine::MessageOf(digest.status()), root.file,
                    root.LineOf(position + ".path")});
    } else if (TextOr(artifact, "digest", *digest) != *digest) {
      findings.Add({true, path + ".digest", "the artifact's files have another digest: " + *digest,
                    root.file, root.LineOf(position + ".digest")});
    }
  }
}

}  // namespace

bool LetsEverybodyLogIn(const Identity& identity) {
  // Anybody can get an account at these. The GUID is Entra's tenant of personal accounts.
  static const RE2 open_to_all(
      R"((?i)(https://)?((accounts\.google\.com|gitlab\.com|login\.live\.com|appleid\.apple\.com|)"
      R"(slack\.com|login\.salesforce\.com|codeberg\.org)\.?(:443)?|)"
      R"((login\.microsoftonline\.(com|us)|login\.windows\.net|sts\.windows\.net)(:443)?/)"
      R"((common|organizations|consumers|\{tenantid\})|)"
      R"(.*/9188040d-6c67-4c5b-b112-36a304b66dad)(/.*)?)");
  // Anybody can have a verified address, too.
  const auto& claims = identity.required_claims;
  const bool is_only_verified =
      claims && claims->size() == 1 && claims->front().claim == "email_verified";
  const bool is_restricted = identity.allowed_domains || (claims && !is_only_verified);
  return !is_restricted && RE2::FullMatch(identity.issuer, open_to_all);
}

NameSet ShippedProfiles(const Policy& policy) {
  NameSet names;
  for (const Ring& ring : policy.rings) {
    names.insert(ring.profile);
  }
  for (const Experiment& experiment : policy.experiments) {
    for (const Variant& variant : experiment.variants) {
      names.insert(variant.profile);
    }
  }
  return names;
}

void Validate(const Policy& policy, const Contents& contents, Findings& findings) {
  CheckFields(policy, findings);
  CheckLoginIssuer(policy.root, policy.identity, findings);
  CheckGroupsOverage(policy.root, findings);
  CheckTeams(policy.root, findings);
  CheckRoleBindings(policy.root, findings);
  CheckWorkloads(policy, findings);
  CheckAgents(policy, findings);
  CheckDelegation(policy.root, findings);
  CheckUnits(policy, findings);
  CheckOverlays(policy, findings);
  const Governance governance = Governance::Of(policy);
  for (const auto& [path, message] : governance.faults) {
    findings.Error(policy.root, path, message);
  }
  if (policy.gateway) {
    CheckGateway(*policy.gateway, findings);
  } else {
    findings.Error(policy.root, "gateway", "the policy has no Gateway document");
  }
  const NameSet shipped = ShippedProfiles(policy);
  for (const Profile& profile : policy.profiles) {
    CheckProfile(profile, shipped.contains(profile.name), findings);
  }
  CheckRings(policy, findings);
  for (const Experiment& experiment : policy.experiments) {
    CheckExperiment(experiment, findings);
  }
  for (const Document& rollout : policy.rollouts) {
    CheckRollout(rollout, findings);
  }
  CheckArtifacts(policy.root, contents, findings);
  CheckHeaders(policy, findings);
  for (const Toggle& toggle : policy.toggles) {
    CheckToggle(toggle, findings);
  }
}

}  // namespace api::policy
