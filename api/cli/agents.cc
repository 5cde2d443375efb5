// `halo agents list`, `delegate` and `egress`.

#include <cstdlib>

#include "api/cli/governance_commands.h"
#include "api/cli/local_policy.h"
#include "api/cli/report.h"
#include "api/cli/terminal.h"
#include "api/common/text_file.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api::cli {
namespace {

constexpr char kCredentialVariable[] = "HALO_CREDENTIAL";

// Returns an empty text if there is neither a file nor the variable.
absl::StatusOr<std::string> GivenCredential(const std::optional<std::string>& file) {
  if (!file && std::getenv(kCredentialVariable) == nullptr) {
    return "";
  }
  std::string credential = TrimmedVariable(kCredentialVariable);
  if (file) {
    ASSIGN_OR_RETURN(const std::string text, ReadTextFile(*file));
    credential = engine::Trim(text, " \t\r\n");
  }
  const std::string source = file.value_or(kCredentialVariable);
  // A failed delegation leaves it empty. The next one must not use the session, which allows more.
  if (GUARD_AGAINST("cli.empty-credential", credential.empty())) {
    return absl::FailedPreconditionError(source + " is empty");
  }
  if (credential.size() > 16'384 || Printable(credential) != credential) {
    return absl::FailedPreconditionError(source + " must hold one line of text, up to 16 KiB");
  }
  return credential;
}

void PrintAgents(const JsonValue& agents, std::ostream& out) {
  if (policy::IsEmptyValue(agents)) {
    out << "the policy allows no agents\n";
    return;
  }
  PrintList(
      ListAt(agents, "actors"),
      {{"AGENT", "name"}, {"HARNESSES", "harnesses"}, {"GROUPS", "groups"}, {"MODELS", "models"}},
      "no agents to delegate to", out);
  PrintList(ListAt(agents, "remote"),
            {{"REMOTE AGENT", "name"},
             {"SKILLS", "skills"},
             {"RINGS", "rings"},
             {"UNITS", "units"},
             {"CARD", "cardURL"}},
            "no remote agents", out << "\n");
  PrintFields(agents,
              {{"maximum depth", "maxDepth"},
               {"maximum seconds", "maxTTLSeconds"},
               {"allowed models", "allowedModels"},
               {"denied tools", "deniedTools"}},
              out << "\n");
}

void PrintCredential(const JsonValue& result, std::ostream& out) {
  out << Cell(result, "access_token") << "\n";
}

void PrintEgress(const JsonValue& result, std::ostream& out) {
  PrintFields(result,
              {{"allowed", "allow"},
               {"agent", "agent"},
               {"digest", "digest"},
               {"ring", "ring"},
               {"unit", "unit"}},
              out);
}

}  // namespace

absl::Status AgentsList(const PolicyFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(flags.directory));
  return PrintResult(MapAt(loaded->root.json, "agents"), format, out, PrintAgents);
}

absl::Status AgentsDelegate(const DelegateFlags& flags, Format format, std::ostream& out) {
  if (flags.actor.empty()) {
    return absl::InvalidArgumentError("the agent's name must not be empty");
  }
  ASSIGN_OR_RETURN(const std::string credential, GivenCredential(flags.credential_file));
  const std::string parent = credential.empty() ? TrimmedVariable("HALO_SESSION") : credential;
  if (parent.empty()) {
    return absl::FailedPreconditionError(
        "give the parent in --credential-file, HALO_CREDENTIAL or HALO_SESSION; an operator's "
        "token cannot delegate");
  }
  std::string scope;
  for (const std::string& model : flags.models) {
    scope.append(scope.empty() ? "model:" : " model:").append(engine::Trim(model));
  }
  const std::string form = EncodeForm(
      {{"grant_type", "urn:ietf:params:oauth:grant-type:token-exchange"},
       {"subject_token", parent},
       {"subject_token_type", credential.empty() ? "urn:halos:params:oauth:token-type:session"
                                                 : "urn:ietf:params:oauth:token-type:jwt"},
       {"actor_id", flags.actor},
       {"actor_harness", flags.harness},
       {"actor_session", flags.session},
       {"scope", scope},
       {"expires_in", flags.expires_in}});
  return PrintResult(
      HavingMember("access_token", CallWithForm(flags.server, "token/exchange", form)), format, out,
      PrintCredential);
}

absl::Status AgentsEgress(const EgressFlags& flags, Format format, std::ostream& out) {
  if (flags.agent.empty() && flags.url.empty()) {
    return absl::InvalidArgumentError("name the remote agent, or give its --url");
  }
  ASSIGN_OR_RETURN(const std::string credential, GivenCredential(flags.credential_file));
  if (credential.empty()) {
    return absl::FailedPreconditionError(
        "give the caller's credential in --credential-file or HALO_CREDENTIAL");
  }
  const JsonObject question{{"agent", flags.agent}, {"url", flags.url}, {"skill", flags.skill}};
  ASSIGN_OR_RETURN(
      const JsonValue decision,
      HavingMember("allow", CallWithBearer(flags.server, "agents/egress", question, credential)));
  RETURN_IF_ERROR(PrintResult(decision, format, out, PrintEgress));
  if (!GUARD("cli.egress-exit", FlagAt(decision, "allow"))) {
    return absl::PermissionDeniedError("the call is not allowed: " + Cell(decision, "reason"));
  }
  return absl::OkStatus();
}

}  // namespace api::cli
