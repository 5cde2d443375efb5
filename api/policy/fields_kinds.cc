// The part of the field table that describes the kinds of document.

#include "api/policy/field_table.h"
#include "api/policy/fields.h"

namespace api::policy {
namespace table {

constexpr TextFormat kDate = {R"(\d{4}-\d\d-\d\d)", "a date written as YYYY-MM-DD"};
constexpr char kProtocols[] = "anthropic-messages, bedrock-invoke, openai-responses, gemini";

// Parts of several kinds.
constexpr Field kDocumentVersion = FormatVersion(kRequiredElsewhere);
constexpr Field kName = Name("The name, which is unique within the kind.");
constexpr Field kLabels = Text("labels", "Notes of your own, which have no effect.").Map();
constexpr Field KindIs(std::string_view kind) {
  return Text("kind", "The kind of the document.", kCheckedElsewhere | kRequiredElsewhere)
      .OneOf(kind);
}
constexpr Field kAxis =
    Text("axis",
         "Where the change happens: on devices (`client`) or in the gateway's routes (`traffic`).",
         kShown)
        .OneOf("client, traffic");
constexpr Field kTarget[] = {
    Text("upstream", "The provider to call; it is required unless the engine is `external`.",
         kShown)
        .Naming("upstream"),
    Text("model", "The provider's id of the model.", kRequired),
    Number("weight", "The target's share of the calls among those of its priority."),
    Integer("priority", "The order of failover; the lowest is tried first.").Default("0"),
    Integer("timeoutSeconds", "How long to wait for the headers of the response."),
};
constexpr Field kModelRoute[] = {
    Text("upstream", "The provider to call, if the route has no `targets`.").Naming("upstream"),
    Text("model", "The provider's id of the model, if the route has no `targets`."),
    Record("targets", kTarget, "Several models that share the calls or stand in for each other.")
        .List(),
};
constexpr Field kHook[] = {
    Text("event", "The harness's event that runs the hook, such as `PreToolUse`.", kRequired),
    Text("matcher", "The tools for which the hook runs."),
    Text("command", "The command to run.", kRequired),
};
constexpr Field kGoal[] = {
    Text("metric", "The metric's name, such as `halo.api.error_rate`.", kShown),
    Text("direction", "Which way is better; only Halo's own metrics can do without it.", kShown)
        .OneOf("increase, decrease"),
    Number("maxRegression", "How much worse a guardrail may get, as a share of the control's mean.")
        .Default("0"),
};

// Profile
constexpr Field kHarness[] = {
    Text("version", "The version to install; a profile that users get must have or inherit one.",
         kShown)
        .Like(kVersion),
    Text("model", "The model that this harness starts with, in the place of `models.default`.")
        .Naming("model alias"),
    Any("overrides", "Settings in the harness's own format, which apply last.").Map(),
};
constexpr Field kModels[] = {
    Text("default", "The model that harnesses start with.", kShown).Naming("model alias"),
    Texts("allowed", "The models on offer; without the list, all are.", kDecides)
        .Naming("model alias"),
    Flag("enforce", "Whether other models are refused, and not only hidden.", kDecides),
};
constexpr Field kPermissions[] = {
    Text("mode", "How much a harness may do without asking, from least to most.")
        .OneOf("plan, default, acceptEdits, auto"),
    Texts("allow", "The actions that need no confirmation, such as `Bash(git status)`."),
    Texts("deny", "The actions that are forbidden, such as `Read(./.env)`.", kAddsUp),
    Texts("ask", "The actions that the user must confirm.", kDecides),
    Flag("disableBypass", "Whether the harness's mode that skips all permissions is turned off.",
         kDecides),
    Text("sandbox", "Where the harness's commands may write.", kDecides)
        .OneOf("read-only, workspace-write, off"),
    Flag("sandboxRequired", "Whether a harness refuses to run if its sandbox is unavailable."),
};
constexpr Field kMcp[] = {
    Flag("managedOnly", "Whether servers that the profile does not list are blocked.", kDecides),
    Record("servers", kServer, "The servers that users get.", kNamed).List(),
    Texts("denied", "The names of servers that users may not have.", kAddsUp),
};
constexpr Field kHooks[] = {
    Flag("managedOnly", "Whether hooks that the profile does not list are blocked.", kDecides),
    Record("items", kHook, "The hooks that users get.", kAddsUp).List(),
};
constexpr Field kTelemetry[] = {
    Flag("enabled", "Whether harnesses send telemetry.", kShown),
    Text("otlpEndpoint", "The URL of your OpenTelemetry collector."),
    Text("protocol", "The protocol that the collector takes.").OneOf("grpc, http/protobuf"),
    Flag("logPrompts", "Whether the telemetry includes the text of prompts."),
    Text("attributes", "Further resource attributes, by name.").Map(),
};
constexpr Field kEgress[] = {
    Texts("allowedDomains", "The hosts that may be reached; `*.example.com` means all subdomains.",
          kDecides),
    Text(
        "default",
        "Whether to `allow` or `deny` other hosts; if any host is allowed, the default is `deny`."),
    Texts("deniedDomains", "The hosts that may not be reached, even if they are allowed too.",
          kAddsUp),
    Texts("presets", "Named sets of further allowed hosts, such as `package-registries` or `vcs`."),
};
constexpr Field kSandbox[] = {
    Text("mode", "Another place for the value of `permissions.sandbox`."),
    Texts("writableRoots", "The directories outside the workspace that may be written."),
    Texts("protectedPaths", "The paths that may be neither read nor written.", kAddsUp),
};
constexpr Field kMarketplace[] = {
    Text("source", "How the entry names the marketplace.", kRequired)
        .OneOf("github, git, url, hostPattern"),
    Text("repo", "The repository as `OWNER/NAME`, for the source `github`."),
    Text("url", "The address, for the sources `git` and `url`."),
    Text("ref", "The git ref, for the sources `github` and `git`."),
    Text("hostPattern", "A regular expression for hosts, for the source `hostPattern`."),
};
constexpr Field kPlugins[] = {
    Texts("enabled", "The plugins that are always on, each as `PLUGIN@MARKETPLACE`."),
    Texts("blocked", "The plugins that are always off.", kAddsUp),
};
constexpr Field kExtensionSet[] = {
    Texts("deny", "The names of those that may not load.", kAddsUp),
    Flag("pluginOnly", "Whether those of a user or a project are blocked."),
};
constexpr Field kStatusLine[] = {
    Text("command", "The command that prints the line."),
    Integer("padding", "The space beside the line."),
};
constexpr Field kExtensions[] = {
    Record("marketplaces", kMarketplace,
           "The only sources of plugins; without the list, any is allowed.")
        .List(),
    Record("blockedMarketplaces", kMarketplace, "The sources of plugins that are forbidden.",
           kAddsUp)
        .List(),
    Record("plugins", kPlugins, "The plugins that are forced on or off."),
    Record("skills", kExtensionSet, "Limits on skills."),
    Record("subagents", kExtensionSet, "Limits on subagents."),
    Text("outputStyle", "The name of the harness's output style."),
    Record("statusLine", kStatusLine, "The harness's status line."),
    Texts("artifacts", "The entries of `supplyChain.artifacts` that users get.").Naming("artifact"),
};
constexpr Field kAgentLimits[] = {
    Integer("maxDepth", "A lower limit than `agents.maxDepth` of `halos.yaml`; 0 keeps that one.")
        .UpTo(5),
    AllowList("remote", "The only remote agents that these users' agents may call.")
        .Naming("remote agent"),
};

// A unit's overlay has these too.
constexpr Field ModelsPart(unsigned traits) {
  return Record("models", kModels, "The models that users may choose.", kForDevices | traits);
}
constexpr Field PermissionsPart(unsigned traits) {
  return Record("permissions", kPermissions, "The actions that harnesses may take.",
                kForDevices | traits);
}
constexpr Field McpPart(unsigned traits) {
  return Record("mcp", kMcp, "The MCP servers of the harnesses.", kForDevices | traits);
}
constexpr Field HooksPart(unsigned traits) {
  return Record("hooks", kHooks, "The commands that run at a harness's events.",
                kForDevices | traits);
}
constexpr Field TelemetryPart(unsigned traits) {
  return Record("telemetry", kTelemetry, "The measurements that harnesses send.",
                kForDevices | traits);
}
constexpr Field EgressPart(unsigned traits) {
  return Record("egress", kEgress, "The network access of harnesses.", kForDevices | traits);
}
constexpr Field kSandboxPart =
    Record("sandbox", kSandbox, "The files that a harness's commands may touch.", kForDevices);
constexpr Field kAgentsPart =
    Record("agents", kAgentLimits, "Further limits on the agents to which these users delegate.");
constexpr Field kInstructionsPart = Text(
    "instructions", "Text that every harness gives its model, as in `AGENTS.md`.", kForDevices);
constexpr Field kEnvPart =
    Text("env", "The environment variables of every harness, by name.", kForDevices).Map();

constexpr Field kProfile[] = {
    kDocumentVersion,
    KindIs("Profile"),
    kName,
    kLabels,
    Text("extends", "The name of the profile over which this one merges.", kDecides),
    Record("harnesses", kHarness, "The coding tools that users get.",
           kShown | kByHarness | kForDevices)
        .Map(),
    ModelsPart(kShown),
    PermissionsPart(kShown),
    McpPart(kShown),
    HooksPart(kShown),
    TelemetryPart(kShown),
    EgressPart(kShown),
    kSandboxPart,
    Record("extensions", kExtensions, "Plugins, skills and other additions to harnesses.",
           kForDevices),
    kAgentsPart,
    Text("login", "The only way in which users may log in to a harness.", kForDevices)
        .OneOf("subscription, api"),
    kInstructionsPart,
    kEnvPart,
};

// Ring
constexpr Field kMembership[] = {
    Texts("users", "The ids of users, who are in this ring whatever their groups are."),
    Texts("groups", "The groups whose users are in this ring."),
    Number("percent", "The share of the users whom no ring lists by id or group.").UpTo(100),
    Flag("default", "Whether this ring takes everybody who is left; only one ring may."),
    Flag("optIn", "Whether users may ask to join."),
};
constexpr Field kRing[] = {
    kDocumentVersion,
    KindIs("Ring"),
    kName,
    kLabels,
    Integer("order", "The ring's unique place; the lowest takes its users first.",
            kShown | kDecides)
        .Signed()
        .Default("0"),
    Text("profile", "The settings that the members get.", kRequired | kGenerated).Naming("profile"),
    Text("release", "The digest of the release to which the ring is pinned; rollouts set it."),
    Record("membership", kMembership, "The users who are in the ring.", kShown | kDecides),
    Text("posture", "How a gateway treats a member whose devices are not compliant.",
         kDecides | kForGateways)
        .OneOf("off, warn, enforce")
        .Default("warn"),
    Text("versionGate", "How a gateway treats a harness of another version than the profile's.",
         kDecides | kForGateways)
        .OneOf("off, warn, enforce")
        .Default("warn"),
};

// Experiment
constexpr Field kVariant[] = {
    Name("The variant's name."),
    Number("weight", "The variant's share of the users, relative to the other weights.",
           kShown | kKeptBlank),
    Record("routes", kModelRoute, "The routes that replace the Gateway's, on the axis `traffic`.",
           kRoute | kByAlias | kForGateways)
        .Map(),
    Text("profile", "The profile that replaces the ring's, on the axis `client`.", kForDevices)
        .Naming("profile"),
    Flag("control", "Whether this is the variant with which the other is compared."),
};
constexpr Field kMetrics[] = {
    Record("primary", kGoal, "The metric that must get better for a promotion.", kShown),
    Record("guardrails", kGoal, "The metrics that cause a rollback if they get worse.").List(),
};
constexpr Field kStopping[] = {
    Text("method", "The statistical test; only `msprt` allows repeated looks.", kShown)
        .OneOf("msprt, fixed")
        .Default("msprt"),
    Number("alpha", "The accepted chance of a false verdict.").UpTo(1).Default("0.05"),
    Integer("minSamples", "The samples that each variant needs before a metric is judged.",
            kKeptBlank),
    Integer("maxDays", "The days after its start at which a run expires; 0 sets no limit.",
            kKeptBlank | kDecides),
    Number("maxSpendUSD", "The cost in dollars at which a run expires; 0 sets no limit.",
           kKeptBlank | kDecides),
};
constexpr Field kExperiment[] = {
    kDocumentVersion,
    KindIs("Experiment"),
    kName,
    kLabels,
    Text("type", "How users meet the treatment; with `shadow` it only gets copies of their calls.",
         kShown | kKeptBlank)
        .OneOf("ab, canary, shadow"),
    kAxis,
    Text("status", "The experiment's state; only a `running` one assigns users.")
        .OneOf("draft, running, paused, concluded"),
    Texts("rings", "The rings whose users take part.", kRequired).Naming("ring"),
    Record("variants", kVariant,
           "The alternatives; a verdict needs the control and exactly one other.",
           kRequired | kNamed)
        .List(),
    Number("sampleRate", "The share of the calls that a `shadow` experiment mirrors.", kForGateways)
        .UpTo(1),
    Text("turns", "The turns of a session that a `shadow` experiment mirrors.", kForGateways)
        .OneOf("first, all")
        .Default("first"),
    Record("metrics", kMetrics, "The measurements that decide the verdict.", kShown),
    Record("stopping", kStopping, "The rules for when to decide or give up.", kShown),
    Text("salt",
         "The text that is hashed with a user's id to pick a variant; the default is the name."),
};

// Gateway
constexpr Field kGatewayAuth[] = {
    Text("helperCommand", "The command that prints a token for the gateway.", kForDevices),
    Integer("ttlSeconds", "How long such a token may be used.", kForDevices),
    Text("identityHeader", "The header in which a proxy in front of the gateway names the user.",
         kForGateways),
};
constexpr Field kCredential[] = {
    Text("env", "The gateway's environment variable that has the key."),
    Text("file", "The gateway's file that has the key."),
    Text("scheme", "The kind of header in which the key is sent.").OneOf("api-key, bearer"),
};
constexpr Field kUpstream[] = {
    Text("url", "The provider's base URL; it is required except for `vertex`.").Like(kHttpUrl),
    Text("kind", "The API that the provider has.", kShown)
        .OneOf("orchestrator, anthropic, bedrock, vertex, openai, azure-openai, gemini"),
    Text("project", "The Google Cloud project, which `vertex` requires."),
    Text("apiVersion", "The version of the API, for `azure-openai`."),
    Record("credential", kCredential,
           "The place of the provider's key, which stays out of the policy."),
    Text("region", "The region, for `bedrock` and `vertex`; the latter requires it."),
    Texts("serves", "The protocols that an `orchestrator` answers.").OneOf(kProtocols),
};
constexpr Field kPrice[] = {
    Number("inputPerMTok", "The dollars for a million input tokens.", kShown),
    Number("outputPerMTok", "The dollars for a million output tokens.", kShown),
    Number("cacheReadPerMTok", "The dollars for a million tokens that are read from the cache.",
           kKeptEmpty),
    Number("cacheWritePerMTok", "The dollars for a million tokens that are written to the cache.",
           kKeptEmpty),
};
constexpr Field kBudget[] = {
    Name("The name to which the counters belong; a renamed budget starts at zero."),
    Text("scope", "Whether there is a counter for each user, group or ring, or one for all.",
         kRequired)
        .OneOf("user, group, ring, org"),
    Texts("groups", "The only groups whose calls count; the scope `group` requires them.",
          kRestricts),
    Texts("rings", "The only rings whose calls count.", kRestricts).Naming("ring"),
    Text("window", "The time over which spending adds up, in UTC; a week starts on Monday.",
         kRequired)
        .OneOf("day, week, month, rolling"),
    Text("period", "The length of a `rolling` window, from `1h` to `90d`."),
    Number("limitUSD",
           "The limit in dollars; a budget needs this or `limitTokens`, and 0 allows nothing.",
           kRestricts),
    Integer("limitTokens", "The limit in tokens; 0 allows nothing.", kRestricts),
    Text("action", "Whether calls are refused once a limit is reached.", kRequired)
        .OneOf("warn, enforce"),
    Number("alertAt", "The shares of the limit at which gateways alert.")
        .UpTo(1)
        .List()
        .Default("[0.8]"),
};
constexpr Field kGateway[] = {
    kDocumentVersion,
    KindIs("Gateway"),
    kName,
    kLabels,
    Text("baseURL", "The address to which harnesses send their model calls.",
         kRequired | kGenerated)
        .Like(kHttpUrl),
    Text("protocols", "The protocol that each harness speaks to the gateway.",
         kByHarness | kForDevices)
        .OneOf(kProtocols)
        .Map(),
    Record("auth", kGatewayAuth, "The way in which callers prove who they are.", kShown),
    Record("models", kModelRoute,
           "The route of each model alias, which is the name that harnesses ask for.",
           kShown | kRoute | kForGateways)
        .Map(),
    Record("upstreams", kUpstream, "The providers of models, by names of your choice.",
           kShown | kForGateways)
        .Map(),
    Text("engine", "The program that is the gateway; an `external` one chooses its own upstreams.",
         kForGateways)
        .OneOf(kEngines)
        .Default("halo-proxy"),
    Record("pricing", kPrice, "The prices, by the provider's id of the model.",
           kDecides | kForGateways)
        .Map(),
    Record("budgets", kBudget,
           "The limits on spending; Halo counts, and gateways refuse the calls.", kNamed | kDecides)
        .List(),
    Carried("dlp", "The rules by which gateways look for secrets and other data in calls.",
            kForGateways)
        .Map(),
};

// Toggle
constexpr Field kToggleRule[] = {
    Text("name", "The name by which explanations and proposals refer to the rule."),
    Texts("rings", "The user must be in one of these rings.", kRestricts).Naming("ring"),
    Texts("groups", "The user must be in one of these groups.", kRestricts),
    Texts("users", "The user must have one of these ids.", kRestricts),
    Number("percent", "The user must be in this share of all users; 0 is nobody.", kRestricts)
        .UpTo(100),
    Text("effect", "The toggle's state for a user who meets all conditions.", kRestricts)
        .OneOf("on, off")
        .Default("on"),
};
constexpr Field kPatch[] = {
    Record("mcpServers", kServer, "Further MCP servers.", kNamed).List(),
    Record("hooks", kHook, "Further hooks.").List(),
    Text("env", "Further environment variables, by name.").Map(),
    Any("overrides", "Further settings in the harness's own format.").Map(),
};
constexpr Field kClient[] = {
    Record("harnesses", kPatch, "The additions to each harness.", kShown | kByHarness).Map(),
};
constexpr Field kTraffic[] = {
    Record("routes", kModelRoute, "The routes that replace the Gateway's.",
           kShown | kRoute | kByAlias)
        .Map(),
};
constexpr Field kToggle[] = {
    kDocumentVersion,
    KindIs("Toggle"),
    kName,
    kLabels,
    Text("description", "A note on the toggle's purpose."),
    Text("owner", "The person or team to ask about the toggle.", kShown),
    Text("expires", "The last day, in UTC; afterwards the toggle still works but gives a warning.",
         kCheckedElsewhere)
        .Like(kDate),
    Flag("default", "Whether the toggle is on for a user whom no rule matches.", kShown)
        .Default("false"),
    kAxis,
    Record("rules", kToggleRule, "The rules, of which the first that matches decides.", kDecides)
        .List(),
    Record("client", kClient, "The change while the toggle is on, for the axis `client`.",
           kForDevices),
    Record("traffic", kTraffic, "The change while the toggle is on, for the axis `traffic`.",
           kForGateways),
};

// Rollout
constexpr Field kChange[] = {
    Text("release", "The digest of the release that a step gives to its ring."),
    Text("version", "The release's version, for people to read."),
    Text("alias", "The model that gets the treatment's route when the rollout completes.")
        .Naming("model alias"),
};
constexpr Field kBaseline[] = {
    Text("release", "The digest of the release that the rings get back."),
};
constexpr Field kScorecard[] = {
    Text("file", "The path of a JSON file in the policy directory.", kRequired),
    Text("variant", "The name of the file's variant that is judged.", kShown),
    Number("minPass1", "The least `pass1` that the variant needs.").UpTo(1),
    Number("maxRegression", "How far below 0 the variant's `delta` may be.", kKeptEmpty),
    Number("nonInferiorityMargin",
           "Halos' bound on the interval of `delta`; Halo cannot judge it, and holds the step.",
           kKeptEmpty),
    Number("nonInferiorityAlpha", "The level of the interval for `nonInferiorityMargin`.",
           kKeptEmpty),
    Number("maxCostOfPassRatio",
           "Halos' limit on the cost of a solved task; Halo cannot judge it, and holds the step."),
};
constexpr Field kGates[] = {
    Record("guardrails", kGoal,
           "Further guardrails, which replace the experiment's of the same metric.")
        .List(),
    Record("scorecard", kScorecard, "The results of an evaluation that must be good enough."),
    Number("minCacheReadRatio",
           "Halos' least share of cached tokens; Halo cannot judge it, and holds the step."),
    Flag("approval", "Whether a person must approve the advance.", kKeptBlank),
};
constexpr Field kStep[] = {
    Name("The step's name."),
    Text("strategy",
         "How the step exposes the change; `progressive` and `blue-green` move a whole ring, and "
         "the others need an experiment.",
         kRequired)
        .OneOf("canary, holdout, dark-launch, progressive, blue-green"),
    Text("ring", "The ring that gets the release; `progressive` and `blue-green` require it.")
        .Naming("ring"),
    Number("percent",
           "The share that gets the treatment (`canary`), stays on control (`holdout`) or is "
           "mirrored (`dark-launch`).")
        .UpTo(100),
    Text("bake", "The least time that the step must have traffic, such as `90m`, `24h` or `14d`."),
    Integer("minSamples", "The samples of the primary metric that each variant needs."),
    Record("gates", kGates, "Further conditions for the advance from this step.",
           kShown | kDecides),
    Text("onFailure", "The change that the controller proposes when a gate fails.")
        .OneOf("rollback, pause")
        .Default("rollback"),
};
constexpr Field kRollout[] = {
    kDocumentVersion,
    KindIs("Rollout"),
    kName,
    kLabels,
    kAxis,
    Text("status", "The rollout's state; the controller moves only an `active` one.")
        .OneOf("draft, active, paused, aborted, completed"),
    Text("step", "The name of the live step; the controller's pull requests set it."),
    Text("experiment", "The experiment that splits the users and gives the evidence.")
        .Naming("experiment"),
    Record("change", kChange, "The new state.", kShown),
    Record("baseline", kBaseline, "The state to which a rollback returns.", kShown),
    Record("steps", kStep, "The steps, in their order.", kRequired | kNamed).List(),
};

// Unit
constexpr Field kMembers[] = {
    Texts("groups", "The groups whose users are members."),
    Texts("users", "The ids of further members; only a unit with a parent may have them."),
};
constexpr Field kOverlay[] = {
    ModelsPart(0), PermissionsPart(0), McpPart(0),        HooksPart(0), TelemetryPart(0),
    EgressPart(0), kSandboxPart,       kInstructionsPart, kEnvPart,     kAgentsPart,
};
constexpr Field kUnit[] = {
    kDocumentVersion,
    KindIs("Unit"),
    kName,
    kLabels,
    Text("description", "A note on the team."),
    Text("parent", "The unit above, whose overlay applies first.", kDecides).Naming("unit"),
    Texts("owners", "Those who answer for the unit's directory; Halo grants them nothing.",
          kRequired),
    Record("members", kMembers, "The users in the unit, who must be in all its ancestors too.",
           kRequired | kDecides),
    Record("overlay", kOverlay,
           "The changes to the members' profiles, which may only tighten them.", kShown),
};

constexpr Field kKinds[] = {
    Record("Profile", kProfile,
           "A Profile has the tool versions, models and permissions that users get."),
    Record("Ring", kRing, "A Ring is a cohort of users who get one profile."),
    Record("Experiment", kExperiment,
           "An Experiment divides the users of some rings among variants, and compares them."),
    Record("Gateway", kGateway,
           "The one Gateway says where model calls go, and what they may cost."),
    Record("Toggle", kToggle, "A Toggle is a switch with rules that say for whom it is on."),
    Record("Rollout", kRollout,
           "A Rollout exposes a change in steps, each with gates that must pass."),
    Record("Unit", kUnit,
           "A Unit is a team that may tighten the profiles of its members. It needs a directory of "
           "its own."),
};

}  // namespace table

const Field& KindRecords() {
  static constexpr Field kRecord = table::Record("", table::kKinds, "The kinds of document.");
  return kRecord;
}

}  // namespace api::policy
