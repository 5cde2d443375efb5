// The part of the field table that describes halos.yaml.

#include "api/policy/field_table.h"
#include "api/policy/fields.h"

namespace api::policy {
namespace table {

constexpr TextFormat kDigest = {"sha256:[0-9a-f]{64}", "`sha256:` and 64 lower-case hex digits"};
constexpr TextFormat kHttpsUrl = {
    R"(https://([\p{L}\w.-]+|\[[0-9A-Fa-f:.]+\])(:\d+)?([/?][^\x00- #]*)?)",
    "an https URL without credentials or a fragment"};
constexpr TextFormat kIssuerUrl = {
    R"((https://([\p{L}\w.-]+|\[[0-9A-Fa-f:.]+\])|http://(localhost|127(\.\d{1,3}){3}|\[::1\])))"
    R"((:\d+)?(/[^\x00- ?#]*)?)",
    "an https URL (or http on loopback) without credentials, a query or a fragment"};
// Literal or escaped characters, and classes of at least one character or range.
constexpr TextFormat kGlob = {R"(([^\[\\]|\\.|\[(\^([^\]\\-]|\\.)|[^\]\\^-]|\\.)(-([^\]\\-]|\\.))?)"
                              R"((([^\]\\-]|\\.)(-([^\]\\-]|\\.))?)*\])*)",
                              "a valid glob pattern"};
constexpr TextFormat kClaimValue = {R"([^\x00- \x7f]{1,256})",
                                    "1 to 256 characters without blanks"};
constexpr TextFormat kClaimText = {R"(\S(.*\S)?)", "text that is not empty or enclosed in blanks"};
constexpr TextFormat kDomain = {R"([\p{L}\p{M}\p{N}_-]+(\.[\p{L}\p{M}\p{N}_-]+)*)",
                                "a domain such as example.com, without `@` or `*`"};
constexpr TextFormat kSubject = {R"(workload:([^{}]|\{[^{}]+\})+)",
                                 "`workload:` followed by text with balanced braces"};

constexpr Field kRoles[] = {
    Texts("viewer", "The groups that may read the fleet, the policy, kills and resources."),
    Texts("operator",
          "The groups that may read, kill, restore, and propose an experiment's status."),
    Texts("approver", "The groups that may read, and decide the requests of others."),
    Texts("auditor", "The groups that may read the audit."),
    Texts("admin", "The groups that may do everything."),
};
constexpr Field kTeam[] = {
    Texts("groups", "The groups whose members get the grant.", kRequired),
    Text("role", "Whether they only read resources, or also change them.", kRequired)
        .OneOf("viewer, editor"),
    Text("tenant", "The value of each dimension; without it the grant has all tenants.", kDecides)
        .Map(),
    Texts("kinds", "The kinds of resources; without it the grant has all kinds.", kDecides),
};
constexpr Field kTeams =
    Record("teams", kTeam, "Grants on resources; a faulty entry grants nothing.").List();
constexpr Field kRoleBinding[] = {
    Text("role", "The role that the entry gives.", kRequired)
        .OneOf("viewer, operator, approver, auditor, admin"),
    Texts("groups", "The groups whose members get the role; an entry needs this or `users`."),
    Texts("users", "The ids of people who get the role, in any case."),
    Any("scope", "Halos' limit to rings or units, which Halo cannot enforce, so it is an error.",
        kDecides),
};
constexpr Field kRoleBindings =
    Record("roleBindings", kRoleBinding, "Further holders of roles; a faulty entry grants nothing.")
        .List();
constexpr unsigned kLimitsLogins = kRestricts | kWarnsIfEmpty | kDecides;
constexpr Field kIdentity[] = {
    Text("issuer", "The provider's URL, exactly as its discovery document writes it."),
    Text("clientID", "The id of Halo's client at the provider."),
    Text("audience",
         "The audience of the provider's tokens for gateways; the default is `clientID`.",
         kForGateways),
    Text("userClaim", "The claim that has the user's id.", kDecides).Default("email"),
    Text("groupsClaim", "The claim that has the user's groups.", kDecides).Default("groups"),
    Texts("scopes",
          "The scopes that a login asks for beside `openid profile email`, or in their place if "
          "the list has `openid`.")
        .Like(kClaimValue),
    Text("caFile", "A PEM file on the server with the provider's private certificate authority."),
    TextOrList("allowedDomains",
               "The only domains whose people may log in; an empty value admits nobody.",
               kLimitsLogins | kLoginRule)
        .Like(kDomain),
    TextOrList(
        "requiredClaims",
        "For each claim, the values of which a login needs one; an empty value admits nobody.",
        kLimitsLogins | kLoginRule)
        .Like(kClaimText)
        .Map(),
    Texts("adminGroups", "The groups that have the role `admin`, beside those of `roles.admin`.",
          kDecides),
    Record("roles", kRoles, "The groups that have each role."),
    // Any value is decoded, so that a fault costs only its entry.
    kTeams.Element().With(&Field::type, Field::Type::kAny).With(&Field::read_as, &kTeams),
    Any("groupsOverage",
        "The answer to a token with too many groups to list; any value but `deny` is an error."),
    TextOrList("requireAcr", "The classes of authentication, of which a login's `acr` must be one.",
               kLimitsLogins)
        .Like(kClaimValue),
    TextOrList("requireAmr", "The methods, such as `mfa`, of which a login's `amr` must have one.",
               kLimitsLogins)
        .Like(kClaimValue),
    Carried(kRoleBindings.name, kRoleBindings.about).With(&Field::read_as, &kRoleBindings),
};
constexpr Field kSelfService[] = {
    Flag("enabled", "Whether users may use launchers and ask for access.").Default("false"),
    Texts("launchers", "The ways in which users may set up a machine; `laptop` enrolls a device.")
        .OneOf("devcontainer, codespaces, coder, laptop"),
    Texts("requestable", "The kinds of access that users may ask for.")
        .OneOf("mcp-server, model, ring-opt-in, harness"),
    Record("catalog", kServer, "The MCP servers that users may ask for, and that units may add.",
           kNamed)
        .List(),
    Integer("enrollmentTTLSeconds", "How long the token that enrolls a device is valid.")
        .Default("900"),
};

constexpr Field kIssuer[] = {
    Text("name", "The name by which rules refer to the issuer.", kRequired),
    Text("url", "The issuer's URL, as in the claim `iss`.", kRequired).Like(kIssuerUrl),
    Text("audience", "The audience of this issuer's tokens, in the place of `workloads.audience`."),
    Text("tenantClaim",
         "The claim that names your tenant; it is required unless Halo knows the issuer."),
    Text("caFile", "A PEM file on the server with the issuer's private certificate authority."),
    Flag("allowReuse", "Whether a token may be exchanged more than once.").Default("false"),
};
constexpr Field kWorkloadRule[] = {
    Text("name", "The rule's name, which credentials and the audit show.", kRequired),
    Text("issuer", "The issuer to whose tokens the rule applies.", kRequired).Naming("issuer"),
    Text("match", "For each claim, the pattern that it must match; one must pin your tenant.",
         kShown | kDecides)
        .Like(kGlob)
        .Map(),
    Text("subject", "The credential's subject, in which `{claim}` stands for that claim's value.",
         kRequired)
        .Like(kSubject),
    Texts("groups", "The credential's groups."),
    Integer("maxTTLSeconds", "The longest life of the credential; 0 means the default.")
        .UpTo(3600)
        .Default("900"),
};
constexpr Field kWorkloads[] = {
    Text("audience", "The audience that a job's token must have.", kRequired),
    Record("issuers", kIssuer, "The systems whose OIDC tokens Halo accepts.", kShown | kNamed)
        .List(),
    Record("rules", kWorkloadRule, "The rules, of which the issuer's first that matches decides.",
           kShown | kNamed)
        .List(),
    Flag("experiments", "Whether the calls of workloads take part in experiments.", kForGateways),
};

constexpr Field kActor[] = {
    Name("The agent's name, which a delegation gives as `actor_id`."),
    AllowList("harnesses", "The only harnesses in which the agent may run.").Naming("harness"),
    AllowList("groups", "The only groups for whose users the agent may act."),
    AllowList("models", "The only models that the agent may call, from those of `allowedModels`.")
        .Naming("model alias"),
};
constexpr Field kRemote[] = {
    Name("The remote agent's name."),
    Text("cardURL", "The address of the agent's card; a question by URL must have its origin.",
         kRequired)
        .Like(kHttpsUrl),
    Text("digest", "The digest that the card must have, which Halo returns with its decision.",
         kRequired)
        .Like(kDigest),
    Text("publicKey",
         "The PEM key that signs the card: Ed25519, P-256, P-384, or RSA of at least 2048 bits.",
         kForOthers),
    Text("jwksURL", "The address of the keys that sign the card.", kForOthers).Like(kHttpsUrl),
    AllowList("skills", "The only skills that may be called."),
    AllowList("rings",
              "The rings that may call the agent; without `rings` and `units`, everybody may.")
        .Naming("ring"),
    AllowList("units", "The units that may call the agent, with those below them.").Naming("unit"),
};
constexpr Field kAgents[] = {
    Integer("maxDepth", "The most agents in a chain of delegations; 0 means the default.")
        .UpTo(5)
        .Default("2"),
    Integer("maxTTLSeconds", "The longest life of an agent's credential; 0 means the default.")
        .UpTo(3600)
        .Default("900"),
    Flag("experiments", "Whether the calls of agents take part in experiments.", kForGateways),
    AllowList("allowedModels", "The only models that any agent may call.").Naming("model alias"),
    Texts("deniedTools", "The tools that an agent's model call may not declare.", kForGateways),
    Record("actors", kActor, "The agents to which people and workloads may delegate.", kNamed)
        .List(),
    Record("remote", kRemote, "The agents of other systems that may be called.", kNamed).List(),
};
constexpr Field kDelegation[] = {
    Flag("allowHooks", "Whether units may add hooks.").Default("false"),
    Texts("envKeys",
          "The environment variables that units may add; none may redirect traffic or run code."),
};

// The decoder carries this section as it is written, so that a fault in it fails no load and stops
// no kill. governance.cc reads it by these records.
constexpr Field kGovernedScope[] = {
    Texts("rings", "The entry covers a change that reaches one of these rings.").Naming("ring"),
    Texts("units", "The entry covers a change that reaches one of these units.").Naming("unit"),
};
constexpr Field kGoverned = Record(
    "scope", kGovernedScope, "The changes that the entry covers; without a scope it covers all.");
constexpr Field kWeeklyBounds[] = {
    Text("from", "The day and local time of the start, such as `Fri 18:00`.", kRequired),
    Text("to", "The day and local time of the end, such as `Mon 06:00`.", kRequired),
};
constexpr Field kFreezeFields[] = {
    Name("The window's name, which cannot be `incident`."),
    Text("reason", "The text that people see when the freeze stops them.", kRequired),
    kGoverned,
    Text("timezone", "The IANA zone of the local times, such as `America/New_York`.")
        .Default("UTC"),
    Text("start",
         "The start of a single window: a local time such as `2026-12-18T18:00`, a date, or RFC "
         "3339."),
    Text("end", "The end of a single window, which is not part of it."),
    Record("weekly", kWeeklyBounds,
           "A window that returns each week, in the place of `start` and `end`."),
};
constexpr Field kApprovalFields[] = {
    Name("The rule's name."),
    kGoverned,
    Integer("quorum", "How many people must approve.", kRequired).From(1),
    Texts("groups", "The groups, of which each approver must be in one.", kRequired),
    Flag("distinctGroups", "Whether each approval must stand for another group.").Default("false"),
    Text("ticket",
         "An RE2 pattern that the whole ticket must match; without it no ticket is needed."),
};
constexpr Field kGovernanceFields[] = {
    Record("freezes", kFreezeFields,
           "The times at which rollouts and experiments wait; kills and rollbacks do not.", kNamed)
        .List(),
    Record("approvals", kApprovalFields,
           "The approvals that access requests and the steps of rollouts need.", kNamed)
        .List(),
};
constexpr Field kGovernanceSection =
    Record("governance", kGovernanceFields, "Freeze windows and quorums of approvals.");

// Halo reads only these keys of this section, in directory.cc and validate.cc.
constexpr Field kArtifactFields[] = {
    Text("name", "The name by which a profile's `extensions.artifacts` refers to the artifact."),
    Text("path",
         "The artifact's file or folder in the policy directory, from which Halo loads no "
         "document."),
    Text("digest",
         "The digest that the files must have; `halo policy check` prints theirs if it differs."),
};
constexpr Field kSupplyChainFields[] = {
    Record("artifacts", kArtifactFields, "The skills, hooks and other files that releases deliver.",
           kOpen)
        .List(),
};
constexpr Field kSupplyChainSection = Record(
    "supplyChain", kSupplyChainFields,
    "Halos' rules for the contents of releases; Halo checks only the artifacts' files.", kOpen);

constexpr Field CarriedAndRead(const Field& section) {
  return Carried(section.name, section.about).Map().With(&Field::read_as, &section);
}

// Simple mode
constexpr Field kTool[] = {
    Text("version", "The version to install.").Like(kVersion),
    Text("model", "The model that this tool starts with, in the place of `default`.")
        .Naming("model alias"),
};
constexpr Field kProvider[] = {
    Text("name", "The provider of each model that names none; with `multi`, each must name one.",
         kRequiredElsewhere)
        .OneOf("anthropic, bedrock, vertex, openai, gemini, multi"),
    Text("region",
         "The region; the default is `us-east-1` for `bedrock` and `global` for `vertex`."),
    Text("project", "The Google Cloud project, which `vertex` requires."),
    Text("url", "The base URL, in the place of the provider's own.").Like(kHttpUrl),
};

constexpr Field kRoot[] = {
    FormatVersion(0),
    Text("kind", "The kind of this file, which may be left out.", kCheckedElsewhere).OneOf("Halos"),
    Text("org", "The name of your organisation.", kRequiredElsewhere),
    Record("identity", kIdentity, "The OIDC provider at which people log in, and their roles.",
           kShown),
    Record("selfService", kSelfService,
           "The devices and the access that users may get for themselves.", kShown),
    Record("workloads", kWorkloads, "The CI jobs that may exchange their tokens for credentials.",
           kKeptEmpty),
    Record("agents", kAgents, "The AI agents that may get credentials, and their limits.",
           kKeptEmpty),
    Record("delegation", kDelegation, "The additions that units may make to profiles."),
    Carried("vendorAdmin", "Halos' settings for the admin consoles of the harnesses' vendors.",
            kForOthers)
        .Map(),
    Carried("cloudAgents", "Halos' settings for agents that run at a vendor or in CI.", kForOthers)
        .Map(),
    CarriedAndRead(kSupplyChainSection),
    Carried("mcp", "Halos' registry of approved MCP servers.", kForOthers).Map(),
    CarriedAndRead(kGovernanceSection),
    Record("tools", kTool, "Simple mode: the coding tools that users get.",
           kShorthand | kByHarness | kCheckedElsewhere | kForDevices)
        .Map(),
    Record("provider", kProvider, "Simple mode: the provider of the models.",
           kShorthand | kKeptEmpty | kCheckedElsewhere | kForGateways),
    TextOrList("models",
               "Simple mode: for each alias, a model or a failover list. The alias `default` is "
               "required, and `openai/gpt-5` picks another provider.",
               kForGateways)
        .Map(),
    Text("gateway", "Simple mode: the address to which harnesses send their model calls.",
         kCheckedElsewhere)
        .Like(kHttpUrl),
    Text("gatewayEngine", "Simple mode: the program that is the gateway.",
         kCheckedElsewhere | kForGateways)
        .OneOf(kEngines)
        .Default("halo-proxy"),
    Text("telemetry", "Simple mode: the URL of your OpenTelemetry collector.", kForDevices),
    Texts("team",
          "Simple mode: the users (with `@`) and groups of the first ring; the default is "
          "`identity.adminGroups`, else `<org>-ai-platform`.",
          kDecides),
    Text("safety", "Simple mode: how tight the permissions of the generated profile are.",
         kDecides | kCheckedElsewhere | kForDevices)
        .OneOf("strict, standard, relaxed")
        .Default("standard"),
    Text("rollout",
         "Simple mode: the rings between the team and everyone else, which are none, 5 and 25 %, "
         "or 1, 5 and 25 %.",
         kDecides | kCheckedElsewhere)
        .OneOf("fast, standard, careful")
        .Default("standard"),
};

}  // namespace table

const Field& RootRecord() {
  static constexpr Field kRecord =
      table::Record("Halos", table::kRoot,
                    "This file is the root of a policy. Any key of simple mode makes it generate a "
                    "Gateway, a Profile and Rings.");
  return kRecord;
}

}  // namespace api::policy
