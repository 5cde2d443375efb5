// `halo agents`.

#include <cstdlib>

#include "api/cli/control/local_policy.h"
#include "api/cli/control/policy_source.h"
#include "api/cli/core/nouns.h"
#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/common/text_file.h"
#include "api/common/typed_token.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api::cli {
namespace {

constexpr char kCredentialVariable[] = "HALO_CREDENTIAL";

struct DelegateFlags {
  ServerFlags server;
  std::optional<std::string> credential_file;
  std::string actor;
  std::string harness;
  std::string session;
  std::vector<std::string> models;
  std::string expires_in;
};

struct EgressFlags {
  ServerFlags server;
  std::optional<std::string> credential_file;
  std::string agent;
  std::string url;
  std::string skill;
};

struct RevokeFlags {
  ServerFlags server;
  std::string jti;
  std::string subject;
  std::string reason;
};

// Returns an empty text if there is neither a file nor the variable.
absl::StatusOr<std::string> GivenCredential(const std::optional<std::string>& file) {
  if (!file && std::getenv(kCredentialVariable) == nullptr) {
    return "";
  }
  std::string credential = TrimmedVariable(kCredentialVariable);
  if (file) {
    ASSIGN_OR_RETURN(credential, ReadSecretFile(*file, nullptr));
  }
  credential = OnlyTokenIn(credential).value_or(credential);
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

void PrintNewRevocation(const JsonValue& revocation, std::ostream& out) {
  PrintRevocations(JsonObject{{"revocations", JsonArray(1, revocation)}}, out);
}

absl::Status AgentsList(const SourceFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const bool is_remote, ReadsServer(flags));
  if (is_remote) {
    ASSIGN_OR_RETURN(const JsonValue answer,
                     HavingMember("agents", CallServer(flags.server, "policy")));
    return PrintResult(MapAt(answer, "agents"), format, out, PrintAgents);
  }
  ASSIGN_OR_RETURN(const auto loaded, LoadAccepted(flags.directory));
  return PrintResult(MapAt(loaded->root.json, "agents"), format, out, PrintAgents);
}

absl::Status AgentsDelegate(const DelegateFlags& flags, Format format, std::ostream& out) {
  if (flags.actor.empty()) {
    return absl::InvalidArgumentError("the agent's name must not be empty");
  }
  ASSIGN_OR_RETURN(const std::string credential, GivenCredential(flags.credential_file));
  ASSIGN_OR_RETURN(const std::string parent,
                   credential.empty() ? SessionOf(flags.server) : credential);
  if (parent.empty()) {
    return absl::FailedPreconditionError(
        "give the parent in --credential-file, HALO_CREDENTIAL or HALO_SESSION, or run "
        "`halo login`; an operator's token cannot delegate");
  }
  // The token endpoint would not tell the user to log in again.
  if (credential.empty() && TrimmedVariable("HALO_SESSION").empty()) {
    RETURN_IF_ERROR(CallWithSession(flags.server, "/api/v1/capabilities").status());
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

// Prints the decision, and fails if the call is not allowed.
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

absl::Status AgentsRevoke(const RevokeFlags& flags, Format format, std::ostream& out) {
  if (flags.jti.empty() == flags.subject.empty()) {
    return absl::InvalidArgumentError("exactly one of --jti and --subject is required");
  }
  if (engine::Trim(flags.reason).empty()) {
    return absl::InvalidArgumentError("--reason is required");
  }
  const char* kind = flags.jti.empty() ? "subject" : "jti";
  const JsonObject body{{kind, flags.jti.empty() ? flags.subject : flags.jti},
                        {"reason", flags.reason}};
  return PrintResult(
      HavingMember(kind, CallServer(flags.server, "revocations", CanonicalJson(body))), format, out,
      PrintNewRevocation);
}

absl::Status AgentsRevocations(const ServerFlags& flags, Format format, std::ostream& out) {
  return PrintResult(HavingMember("revocations", CallServer(flags, "revocations")), format, out,
                     PrintRevocations);
}

template <class Flags>
Flags& BindWithCredential(Command& command, CommandFunction<Flags> function) {
  Flags& flags = command.Bind(function);
  AddServerFlags(command, flags.server).help = "the server's URL (HALO_SERVER)";
  command.Add("--credential-file", &flags.credential_file,
              "a file with the credential of a workload or an agent (or set HALO_CREDENTIAL)");
  return flags;
}

void AddAgentsDelegate(Command& agents) {
  Command& command = agents.AddCommand(
      "delegate", "print a credential for an agent, made from a credential or your session",
      "halo agents delegate planner --harness codex --expires-in 300");
  auto& flags = BindWithCredential(command, AgentsDelegate);
  command.Add("AGENT,--actor", &flags.actor, "a name in agents.actors", {.required = true});
  command.Add("--harness", &flags.harness, "the harness that the agent runs in");
  command.Add("--actor-session", &flags.session, "an id for this run of the agent");
  command.Add("--models", &flags.models, "allow only these model aliases", {.delimiter = ','});
  command.Add("--expires-in", &flags.expires_in, "the credential's life in seconds");
}

void AddAgentsEgress(Command& agents) {
  Command& command =
      agents.AddCommand("egress", "check whether a credential may call a remote agent",
                        "halo agents egress billing --skill quote --credential-file planner.jwt");
  auto& flags = BindWithCredential(command, AgentsEgress);
  command.Add("AGENT,--agent", &flags.agent, "a name in agents.remote");
  command.Add("--url", &flags.url, "the URL to call");
  command.Add("--skill", &flags.skill, "the skill to use");
}

}  // namespace

void PrintRevocations(const JsonValue& result, std::ostream& out) {
  JsonArray rows;
  for (const JsonValue& revocation : ListAt(result, "revocations")) {
    JsonObject row = MapAt(revocation, "");
    const std::string kind = row.contains("jti") ? "jti" : "subject";
    row["what"] = kind + " " + TextAt(revocation, kind);
    rows.push_back(std::move(row));
  }
  PrintList(
      rows,
      {{"REVOKED", "what"}, {"BY", "by"}, {"AT", "at"}, {"UNTIL", "expires"}, {"REASON", "reason"}},
      "no active revocations", out);
}

void AddAgentCommands(Command& halo) {
  Command& agents = halo.AddCommand("agents", "list agents, and make, check or revoke credentials",
                                    "halo agents revocations");
  BindEither(agents.AddCommand("list", "list the agents that the policy allows",
                               "halo agents list --policy-dir ./policy"),
             AgentsList);
  AddAgentsDelegate(agents);
  AddAgentsEgress(agents);
  Command& revoke =
      agents.AddCommand("revoke", "revoke credentials; this cannot be undone",
                        "halo agents revoke --subject agent:planner --reason compromised");
  auto& flags = BindRemote(revoke, AgentsRevoke);
  revoke.Add("--jti", &flags.jti, "one credential and all that were exchanged from it");
  revoke.Add("--subject", &flags.subject, "agent:NAME, workload:SUBJECT or a user's id");
  revoke.Add("--reason", &flags.reason, "the reason for the audit", {.required = true});
  Command& list =
      agents.AddCommand("revocations", "list the active revocations", "halo agents revocations");
  AddServerFlags(list, list.Bind(AgentsRevocations));
}

}  // namespace api::cli
