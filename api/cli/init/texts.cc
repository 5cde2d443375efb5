// The files that `halo init` writes. Each answer goes into YAML through YamlString.

#include <absl/strings/str_format.h>

#include "api/cli/init/setup.h"
#include "api/common/json.h"
#include "api/common/quoting.h"
#include "api/http_client/transfer.h"
#include "api/identity/base64.h"
#include "api/identity/ed25519.h"
#include "api/identity/secrets.h"
#include "engine/base/bytes.h"
#include "engine/base/status_macros.h"

namespace api::cli::init {
namespace {

constexpr char kServerSettings[] =
    R"(# The settings of `halo-server serve --config`; docs/reference/settings.md explains them.
# A flag or a variable wins over this file. Restart the server after a change.
server:
  host: @HOST@
  port: @PORT@
  # Resources need a credential, also on this machine.
  jwt:
    enabled: true
  # To serve other machines without a proxy, set the host to 0.0.0.0, give portal.json an https
  # baseURL, and name a certificate:
  # tls:
  #   enabled: true
  #   cert_file: @CERTIFICATE@
  #   key_file: @KEY@

# The level info logs each request, and warn keeps a terminal quiet.
logging:
  level: @LEVEL@

# A flag such as --device-ttl has the key device_ttl here.
halo:
@STORE@  # The server reloads the policy and the operators' tokens when they change.
  policy_dir: @POLICY@
  admin_token_file: @OPERATORS@
  # This file has the server's URL and names the secrets of logins.
  portal_config: @PORTAL@
  # Gateways send this token. They verify the kill list with kill.pub, and the credentials of
  # workloads and agents with workload.pub. `halo audit verify` takes audit.pub.
  gateway_token_file: @GATEWAY@
  killswitch_key_file: @KILL@
  workload_key_file: @WORKLOAD@
  audit_signing_key_file: @AUDIT@
  # Set this to true only if your proxy logs people in and removes their own X-Halo-* headers.
  gateway_trust_subject: false
@PROXY@
@KINDS@)";

constexpr char kProxySettings[] =
    R"(  # A proxy on this machine ends TLS, and adds the client's address to X-Forwarded-For.
  trusted_proxy_cidrs: [127.0.0.1]
  # The metrics need no credential, so the proxy must not reach them. --metrics-listen serves them.
  metrics_on_main_listener: false
)";

constexpr char kWithStockKinds[] =
    "# Kinds of your own are served beside the stock ones (docs/fleet/kinds.md).\n";

constexpr char kWithoutStockKinds[] =
    R"(# The empty list leaves out HyperFleet's stock kinds. Remove it to get them.
entities: []
# Define kinds of your own with `halo kinds apply`, or here (docs/fleet/kinds.md).
)";

constexpr char kExampleKind[] = R"(# extra_entities:
#   - kind: Database
#     plural: databases
#     required_adapters: [provisioner]
)";

constexpr char kPolicyRoot[] =
    R"(# This folder is the policy (docs/control-plane/policy.md). It has no secret; keep it in git.
# `halo policy check` tests an edit, and the server takes it without a restart.
kind: Halos
org: @ORG@
@IDENTITY@# Everybody who can log in may enroll a machine.
selfService:
  enabled: true
  launchers: [laptop]
)";

constexpr char kWithoutIdentity[] =
    "# People can log in once a section `identity` names their provider "
    "(docs/control-plane/people.md).\n";

constexpr std::pair<const char*, const char*> kPolicyDocuments[] = {
    {"gateway.yaml", R"(# The Gateway maps the model names that tools use to providers.
# Replace these addresses and models with your own.
apiVersion: halos.dev/v1
kind: Gateway
name: gateway
baseURL: https://gateway.example.com
upstreams:
  main: {url: "https://models.example.com", kind: anthropic}
models:
  default: {upstream: main, model: medium-1}
)"},
    {"profiles.yaml", R"(# A Profile sets the tools, models and permissions that a ring gets.
apiVersion: halos.dev/v1
kind: Profile
name: base
harnesses:
  claude-code: {version: 2.1.280}
models: {default: default, allowed: [default]}
permissions: {mode: default, disableBypass: true, deny: ['Read(.env)']}
)"},
    {"rings.yaml", R"(# A Ring is a cohort of users. Each user is in the first ring that fits.
apiVersion: halos.dev/v1
kind: Ring
name: team
order: 0
profile: base
membership:
  users: [operator]
  groups: [platform]
---
apiVersion: halos.dev/v1
kind: Ring
name: everyone
order: 1
profile: base
membership:
  default: true
)"},
    {"toggles.yaml", R"(# A Toggle is a switch, and its rules may say who gets it.
# `halo kill new-checkout --reason TEXT` turns it off for everybody at once.
apiVersion: halos.dev/v1
kind: Toggle
name: new-checkout
description: Shows the new checkout.
owner: platform
expires: @EXPIRY@
axis: client
default: true
client:
  harnesses:
    claude-code: {env: {NEW_CHECKOUT: "1"}}
)"},
    {"experiments.yaml", R"(# An Experiment divides the users of some rings among variants.
# This one is a draft until you run `halo exp start larger-model`.
apiVersion: halos.dev/v1
kind: Experiment
name: larger-model
type: canary
axis: traffic
status: draft
rings: [team]
variants:
  - {name: control, weight: 90, control: true}
  - {name: larger, weight: 10, routes: {default: {upstream: main, model: large-1}}}
metrics:
  primary: {metric: halo.api.error_rate, direction: decrease}
stopping: {method: msprt, alpha: 0.05, minSamples: 500}
)"},
    {"rollouts.yaml", R"(# A Rollout widens a change in steps, and a gate can hold a step back.
apiVersion: halos.dev/v1
kind: Rollout
name: larger-model-upgrade
axis: traffic
status: draft
experiment: larger-model
change: {alias: default}
steps:
  - {name: tenth, strategy: canary, percent: 10, bake: 24h, minSamples: 500}
  - {name: half, strategy: canary, percent: 50, bake: 2d, gates: {approval: true}}
)"},
    {"units/payments/unit.yaml",
     R"(# A Unit is a team that may tighten the profiles of its members. It has a folder of its own.
apiVersion: halos.dev/v1
kind: Unit
name: payments
owners: [operator]
members:
  groups: [payments]
overlay:
  permissions: {deny: ['Read(cards/**)']}
)"}};

std::string YamlListOf(std::vector<std::string> texts) {
  for (std::string& text : texts) {
    text = YamlString(text);
  }
  return "[" + JoinTexts(texts, ", ") + "]";
}

std::string StoreSettings(const Setup& setup) {
  if (setup.database_url.empty()) {
    return absl::StrFormat(
        "  # One server keeps its data here. Replicas need Postgres: after the import, replace\n"
        "  # this key with database_url_file.\n"
        "  data_dir: %s\n",
        YamlString(setup.data_dir));
  }
  return absl::StrFormat(
      "  # Any number of replicas may share the database. Each applies pending migrations, if its\n"
      "  # role owns the tables.\n"
      "  database_url_file: %s\n"
      "  auto_migrate: true\n%s",
      YamlString(setup.PathOf("database-url")),
      setup.insecure_tls ? "  database_insecure_tls: true\n" : "");
}

std::string ExpectedStoreSetting(const Setup& setup) {
  if (setup.store_id.empty()) {
    return "";
  }
  return "  # The server refuses an empty store and any other, which would lack your kills.\n"
         "  expect_store: " +
         YamlString(setup.store_id) + "\n";
}

std::string KindSettings(const Setup& setup) {
  std::string text = setup.has_stock_kinds ? kWithStockKinds : kWithoutStockKinds;
  text += setup.kinds.empty() ? kExampleKind : "extra_entities:\n";
  for (const projections::EntityDescriptor& kind : setup.kinds) {
    absl::StrAppendFormat(&text, "  - kind: %s\n    plural: %s\n    required_adapters: %s\n",
                          YamlString(kind.kind), YamlString(kind.plural),
                          YamlListOf(kind.required_adapters));
  }
  return text;
}

std::string PortalSettings(const Setup& setup) {
  const auto member = [](const char* name, const std::string& value) {
    return absl::StrFormat("  \"%s\": %s", name, CanonicalJson(JsonValue(value)));
  };
  std::vector<std::string> members = {member("baseURL", setup.url),
                                      member("sessionKeyFile", setup.PathOf("session-key"))};
  if (!setup.client_secret.empty()) {
    members.push_back(member("oidcClientSecretFile", setup.PathOf("client-secret")));
  }
  return "{\n" + JoinTexts(members, ",\n") + "\n}\n";
}

std::string IdentitySection(const Setup& setup) {
  if (setup.issuer.empty()) {
    return kWithoutIdentity;
  }
  std::string text = absl::StrFormat(
      "# People log in with this provider (docs/control-plane/people.md).\n"
      "identity:\n  issuer: %s\n  clientID: %s\n",
      YamlString(setup.issuer), YamlString(setup.client_id));
  if (!setup.admin_groups.empty()) {
    text += "  adminGroups: " + YamlListOf(setup.admin_groups) + "\n";
  }
  if (!setup.allowed_domains.empty()) {
    text += "  allowedDomains: " + YamlListOf(setup.allowed_domains) + "\n";
  }
  return text;
}

// In PKCS #8, an Ed25519 key is a fixed header and 32 random bytes (RFC 8410, section 7).
std::string NewPrivateKeyPem() {
  const std::string der =
      engine::FromHex("302e020100300506032b657004220420").value_or("") + RandomBytes(32);
  const std::string label = " PRIVATE KEY-----\n";
  return "-----BEGIN" + label + EncodeBase64(der) + "\n-----END" + label;
}

}  // namespace

std::string ServerSettings(const Setup& setup) {
  const UrlOrigin listener = OriginOfUrl(setup.is_behind_proxy() ? kLocalUrl : setup.url);
  const auto path = [&setup](const char* name) { return YamlString(setup.PathOf(name)); };
  return Substitute(kServerSettings,
                    {{"@HOST@", YamlString(listener.host)},
                     {"@PORT@", listener.port},
                     {"@LEVEL@", setup.is_service || setup.is_behind_proxy() ? "info" : "warn"},
                     {"@CERTIFICATE@", path("tls.crt")},
                     {"@KEY@", path("tls.key")},
                     {"@STORE@", StoreSettings(setup) + ExpectedStoreSetting(setup)},
                     {"@POLICY@", path("policy")},
                     {"@OPERATORS@", path("admin-tokens")},
                     {"@PORTAL@", path("portal.json")},
                     {"@GATEWAY@", path("gateway-token")},
                     {"@KILL@", path("kill.pem")},
                     {"@WORKLOAD@", path("workload.pem")},
                     {"@AUDIT@", path("audit.pem")},
                     {"@PROXY@", setup.is_behind_proxy() ? kProxySettings : ""},
                     {"@KINDS@", KindSettings(setup)}});
}

absl::StatusOr<std::vector<File>> FilesOf(const Setup& setup) {
  const auto token = [] { return engine::ToHex(RandomBytes(32)) + "\n"; };
  std::vector<File> files = {{"portal.json", PortalSettings(setup)},
                             {"admin-tokens", "operator:" + token(), true},
                             {"gateway-token", token(), true},
                             {"session-key", token(), true}};
  for (const std::string name : {"kill", "workload", "audit"}) {
    const std::string pem = NewPrivateKeyPem();
    ASSIGN_OR_RETURN(const Ed25519Key key, Ed25519Key::FromPrivatePem(pem));
    files.push_back({name + ".pem", pem, true});
    files.push_back({name + ".pub", key.PublicPem()});
  }
  if (!setup.client_secret.empty()) {
    files.push_back({"client-secret", setup.client_secret + "\n", true});
  }
  if (!setup.database_url.empty()) {
    files.push_back({"database-url", setup.database_url + "\n", true});
  }
  files.push_back(
      {"policy/halos.yaml", Substitute(kPolicyRoot, {{"@ORG@", YamlString(setup.org)},
                                                     {"@IDENTITY@", IdentitySection(setup)}})});
  constexpr std::int64_t kMicrosOfAYear = 365LL * 86'400 * 1'000'000;
  const std::string expiry =
      engine::FormatTimestamp({engine::SystemClock().Now().micros + kMicrosOfAYear}).substr(0, 10);
  for (const auto& [name, text] : kPolicyDocuments) {
    files.push_back({std::string("policy/") + name, Substitute(text, {{"@EXPIRY@", expiry}})});
  }
  return files;
}

}  // namespace api::cli::init
