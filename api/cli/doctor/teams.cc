// Checks `identity.teams` against the servers that are to enforce it.

#include "api/policy/teams.h"

#include <absl/strings/str_format.h>

#include "api/access/authorization.h"
#include "api/cli/core/grants.h"
#include "api/cli/doctor/checks.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "engine/base/status_message.h"
#include "engine/state/follower.h"
#include "projections/all.h"
#include "projections/kinds.h"

namespace api::cli::doctor {
namespace {

void JudgeIssueOfTeams(const std::string& path, const std::string& message, Findings& findings) {
  if (path.starts_with(policy::kTeamsPath)) {
    findings.Warn("teams", path + ": " + message, "Correct the entry in halos.yaml.");
  }
}

void JudgeGrantOfTeam(const Grant& grant, const std::string& place, const GrantTargets& targets,
                      Findings& findings) {
  const auto warn = [&](const std::string& why) {
    findings.Warn("teams",
                  absl::StrFormat("the grant %s does not fit %s: %s", grant.ToString(), place, why),
                  "Correct identity.teams, or add what it names to the server.");
  };
  if (const absl::Status known = CheckDimensions(grant.tenant, targets.tenants); !known.ok()) {
    warn(engine::MessageOf(known));
  }
  for (const std::string& kind : grant.kinds) {
    if (targets.kinds.contains(kind)) {
      continue;
    }
    const bool is_of_server = findings.grant_targets.contains(place);
    if (!is_of_server && !findings.journal_kinds) {
      findings.all.push_back(
          {Grade::kSkip, "teams",
           absl::StrFormat("the kind %s is not in %s, and the journal was not read", kind, place),
           "That needs --server and a viewer, or a store that can be read."});
    } else if (is_of_server || !findings.journal_kinds->contains(kind)) {
      warn("there is no kind " + kind);
    }
  }
}

void CheckTenantsHaveTeams(const ServerFlags& server, Findings& findings) {
  constexpr std::size_t kMaxNamed = 10;
  const JsonValue answer = CallServer(server, "tenants").value_or(JsonValue());
  std::vector<std::string> names;
  std::size_t count = 0;
  for (const JsonValue& tenant : ListAt(answer, "tenants")) {
    if (ValueAt(tenant, "hasTeam") == JsonValue(false) && count++ < kMaxNamed) {
      names.push_back(projections::TenancyText(TenancyAt(tenant, "tenancy")));
    }
  }
  if (count > kMaxNamed) {
    names.push_back(absl::StrFormat("and %d more", count - kMaxNamed));
  }
  if (count > 0) {
    findings.Warn("teams", "no team covers these tenants of resources: " + JoinTexts(names, "; "),
                  "A resource keeps its tenant, so give a renamed team its old one in "
                  "identity.teams too.");
  }
}

// Returns null if the stream cannot be replayed, which the checks of the journal report.
engine::ViewPtr ViewOfStream(engine::Journal& journal, engine::StreamId stream) {
  auto only = projections::MainProjections();
  std::erase_if(only, [stream](const auto& one) { return one->stream() != stream; });
  engine::Follower follower(std::move(only));
  const auto deadline = engine::Deadline::After(std::chrono::seconds(30));
  return follower.Replay(journal, std::nullopt, deadline).ok() ? follower.view() : nullptr;
}

}  // namespace

void CheckTenantsOfJournal(engine::Journal& journal, const TenantOptions& tenants,
                           Findings& findings) {
  const engine::ViewPtr view =
      tenants.is_undecided ? ViewOfStream(journal, schemas::kResourcesStream) : nullptr;
  if (const absl::Status checked = view ? CheckStoredTenants(tenants, *view) : absl::OkStatus();
      !checked.ok()) {
    findings.Fail("config", engine::MessageOf(checked), kRefusalAdvice);
  }
}

void NoteKindsOfJournal(engine::Journal& journal, Findings& findings) {
  const engine::ViewPtr view = ViewOfStream(journal, schemas::kKindsStream);
  if (view == nullptr) {
    return;
  }
  if (const auto stored = engine::ImageIn<projections::StoredKinds>(*view); stored.ok()) {
    findings.journal_kinds.emplace();
    for (const auto& row : (*stored)->rows()) {
      findings.journal_kinds->emplace(schemas::Text(row.entry->table().name()));
    }
  }
}

void CheckTeamsOfServer(const std::string& name, const ServerFlags& server, Findings& findings) {
  const JsonValue me = CallServer(server, "me").value_or(JsonValue());
  // A confined caller sees only some of the kinds.
  if (std::ranges::count(NamesAt(me, "permissions"), "read") == 0) {
    return;
  }
  const JsonValue served = CallServer(server, "policy").value_or(JsonValue());
  for (const JsonValue& issue : ListAt(served, "issues")) {
    JudgeIssueOfTeams(TextAt(issue, "path"), TextAt(issue, "message"), findings);
  }
  CheckTenantsHaveTeams(server, findings);
  if (const auto kinds = CallServer(server, "kinds"); kinds.ok()) {
    GrantTargets& targets = findings.grant_targets[name];
    targets.tenants = TenantOptionsIn(me);
    for (const JsonValue& kind : ListAt(*kinds, "kinds")) {
      targets.kinds.insert(TextAt(kind, "kind"));
    }
  }
}

void CheckTeamsOfPolicy(const policy::Policy& policy, const DoctorConfig& config,
                        Findings& findings) {
  if (!MapAt(policy.root.json, "identity").contains("teams")) {
    return;
  }
  for (const policy::Issue& issue : policy.issues) {
    JudgeIssueOfTeams(issue.path, issue.message, findings);
  }
  std::map<std::string, GrantTargets> places = findings.grant_targets;
  if (places.empty() && config.grant_targets) {
    places[config.path] = *config.grant_targets;
  }
  if (places.empty()) {
    findings.all.push_back(
        {Grade::kSkip, "teams",
         "dimensions and kinds are not checked; that needs --config, or --server and a viewer"});
  }
  for (const auto& [place, targets] : places) {
    for (const policy::Team& team : policy.identity.teams) {
      JudgeGrantOfTeam(team.grant, place, targets, findings);
    }
    findings.Ok("teams", "identity.teams fits " + place);
  }
}

}  // namespace api::cli::doctor
