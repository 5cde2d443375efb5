#include "api/main/settings.h"

#include <algorithm>
#include <array>
#include <deque>
#include <filesystem>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/common/text_file.h"
#include "api/main/halos_flags.h"
#include "api/main/serve_config.h"
#include "api/main/variables.h"
#include "engine/base/log_format.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

constexpr unsigned kCopying = kImportCommand | kExportCommand;
constexpr unsigned kAll = kServeCommand | kMigrateCommand | kCopying;

// What can be said on the command line.
constexpr auto kFlags = std::to_array<Setting>({
    {"config", "", "", "FILE", "YAML configuration file", kAll},
    {"listen", "", "", "HOST:PORT", "where to serve (127.0.0.1:8080); port 0 picks one"},
    {"metrics-on-main-listener", "", "", "BOOL", "serve /metrics beside the API too (true)"},
    {"metrics-listen", "", "", "HOST:PORT", "a further listener for /metrics (off)"},
    {"health-listen", "", "", "HOST:PORT", "a further listener for /healthz and /readyz (off)"},
    {"data-dir", "", "halo.data_dir", "DIR",
     "keep everything in this directory (serve: ./halo-data)", kAll},
    {"cache-dir", "", "halo.cache_dir", "DIR",
     "keep snapshots here (DATA_DIR/snapshots, or below ~/.local/state/halo)", kServeCommand,
     FlagEffect::kOnDisk},
    {"memory", "", "", "", "keep data in memory only, for trying things out"},
    {"database-url-file", "", "halo.database_url_file", "FILE",
     "store data in Postgres; the file holds the connection URL", kAll},
    {"direct-database-url-file", "", "halo.direct_database_url_file", "FILE",
     "URL file for the same database without the pooler, for leases, notifications and migrations",
     kAll, FlagEffect::kOnDatabase},
    {"database-pooler", "", "", "auto|none|transaction",
     "whether connections go through a pooler (auto: detect it for each connection)", kAll,
     FlagEffect::kOnDatabase},
    {"auto-migrate", "", "halo.auto_migrate", "", "apply pending migrations first",
     kServeCommand | kImportCommand, FlagEffect::kOnDatabase},
    {"require-store", "", "halo.require_store", "", "never make a store, also with --auto-migrate"},
    {"hyperfleet-tables", "", "", "refuse|import|ignore",
     "what an empty store does beside HyperFleet's rows (refuse with --config, else ignore)",
     kServeCommand, FlagEffect::kOnDatabase},
    {"database-max-conns", "db-max-open-connections", "database.pool.max_connections", "N",
     "maximum number of connections, at least 5 (16)", kServeCommand, FlagEffect::kOnDatabase},
    {"database-max-idle-conns", "db-max-idle-connections", "database.pool.max_idle_connections",
     "N", "idle connections that are kept (10)", kServeCommand, FlagEffect::kOnDatabase},
    {"database-conn-max-lifetime", "db-conn-max-lifetime", "database.pool.conn_max_lifetime",
     "DURATION", "older connections are closed (5m)", kServeCommand, FlagEffect::kOnDatabase},
    {"database-conn-max-idle-time", "db-conn-max-idle-time", "database.pool.conn_max_idle_time",
     "DURATION", "connections idle for longer are closed (1m)", kServeCommand,
     FlagEffect::kOnDatabase},
    {"database-connect-attempts", "db-conn-retry-attempts", "database.pool.conn_retry_attempts",
     "N", "connection attempts at startup (10)", kAll, FlagEffect::kOnDatabase},
    {"database-connect-interval", "db-conn-retry-interval", "database.pool.conn_retry_interval",
     "DURATION", "pause between connection attempts (3s)", kAll, FlagEffect::kOnDatabase},
    {"require-synchronous", "", "", "", "refuse a database whose commits do not wait for a standby",
     kAll, FlagEffect::kOnDatabase},
    {"database-insecure-tls", "", "", "", "allow other hosts without sslmode=verify-full", kAll,
     FlagEffect::kOnDatabase},
    {"mirror-url-file", "", "", "FILE",
     "keep read-only tables of the state in a Postgres; the file holds its URL"},
    {"server-openapi-schema-path", "", "server.openapi_schema_path", "FILE",
     "the OpenAPI document with the schemas of specs (openapi/openapi.yaml, if it is there)"},
    {"log-level", "l", "logging.level", "debug|info|warn|error", "what is logged (info)", kAll},
});

// Only the commands `migrate`, `import` and `export` take these flags.
constexpr auto kStoreCommandFlags = std::to_array<Setting>({
    {"grant-to", "", "", "ROLE", "grant this role the privileges that a server needs",
     kMigrateCommand},
    {"grant-read-to", "", "", "ROLE",
     "let this role read the streams of --read-streams, and no others", kMigrateCommand},
    {"read-streams", "", "", "NAMES", "the streams for --grant-read-to, separated by commas",
     kMigrateCommand},
    {"revoke-read-from", "", "", "ROLE", "take back what --grant-read-to gave this role",
     kMigrateCommand},
    {"new-store", "", "", "", "make the store if there is none, also beside another schema's",
     kMigrateCommand},
    {"from-data-dir", "", "", "DIR", "the data directory of a stopped Halo or Halos server",
     kImportCommand},
    {"from-hyperfleet-url-file", "", "", "FILE", "a file with the URL of a HyperFleet database",
     kImportCommand},
    {"from-halos-url-file", "", "", "FILE", "a file with the URL of the database of Halos' server",
     kImportCommand},
    {"to-data-dir", "", "", "DIR", "the new data directory", kExportCommand},
    {"format", "", "", "halo|jsonl", "its layout; jsonl is that of Halos' own server (halo)",
     kExportCommand},
    {"to-hyperfleet-url-file", "", "", "FILE",
     "a file with the URL of an empty, migrated HyperFleet database", kExportCommand},
    {"dry-run", "", "", "", "check the source and the target, and change nothing", kCopying},
    {"output", "", "", "text|json", "the format of the report (text)", kCopying},
});

// Who may use the routes of resources.
constexpr auto kCallers = std::to_array<Setting>({
    {"server-jwt-enabled", "", "server.jwt.enabled", "",
     "resources need a credential, such as a token of server.jwt.configs; false opens them (true)"},
    {"server-tenant-enabled", "", "server.tenant.enabled", "",
     "tell tenants apart by the headers of server.tenant.dimensions"},
    {"server-tenant-claims-enabled", "", "server.tenant.claims_enabled", "",
     "take tenants from the claims of the validated token, not from headers"},
    {"server-tenant-system-header", "", "server.tenant.system_header", "NAME",
     "the header that is `true` for a system caller"},
    {"trusted-proxy-cidrs", "", "halo.trusted_proxy_cidrs", "CIDR,...",
     "trust X-Forwarded-For and the headers of tenants and identities from these networks (none)"},
});

// Keys of the file of the resource API's other servers, with their flags.
constexpr auto kKeys = std::to_array<Setting>({
    {"server-host", "", "server.host", "HOST", "host part of --listen"},
    {"server-port", "", "server.port", "PORT", "port part of --listen"},
    {"server-https-enabled", "", "server.tls.enabled", "BOOL", "serve TLS"},
    {"server-https-cert-file", "", "server.tls.cert_file", "FILE", "certificates, PEM"},
    {"server-https-key-file", "", "server.tls.key_file", "FILE", "private key, PEM"},
    {"server-hostname", "", "server.hostname", "NAME", "host name in log lines (this machine's)"},
    {"db-dialect", "", "database.dialect", "postgres", "only postgres is supported", kAll,
     FlagEffect::kOnDatabase},
    {"db-host", "", "database.host", "HOST", "database host; the --db-* flags replace a URL file",
     kAll},
    {"db-port", "", "database.port", "PORT", "database port (5432)", kAll},
    {"db-name", "", "database.name", "NAME", "database name (hyperfleet)", kAll},
    {"db-username", "", "database.username", "NAME", "database user (hyperfleet)", kAll},
    {"db-password", "", "database.password", "TEXT",
     "database password; other local users can see it, so prefer a file", kAll},
    {"db-ssl-mode", "", "database.ssl.mode", "MODE", "disable, require, verify-ca, verify-full",
     kAll, FlagEffect::kOnDatabase},
    {"db-root-cert-file", "", "database.ssl.root_cert_file", "FILE",
     "CA certificates for verifying the database server", kAll, FlagEffect::kOnDatabase},
    {"db-debug", "", "database.debug", "BOOL", "a log line for each statement", kServeCommand,
     FlagEffect::kOnDatabase},
    {"", "", "database.pool.advisory_lock_timeout", "DURATION", "", 0, FlagEffect::kOnDatabase},
    {"log-format", "f", "logging.format", "json|text", "log format (json)", kAll},
    {"log-output", "", "logging.output", "stderr|stdout", "log destination (stderr)", kAll},
    {"log-masking-enabled", "", "logging.masking.enabled", "BOOL", "mask secrets in logs (true)",
     kAll},
    {"log-masking-sensitive-headers", "", "logging.masking.headers", "NAME,...",
     "headers to mask although the log shows them by default", kAll},
    {"log-masking-sensitive-fields", "", "logging.masking.fields", "WORD,...",
     "words in names of fields that hold secrets", kAll},
    {"", "", "logging.otel.enabled", "BOOL", "", 0},
    {"", "", "tracing.enabled", "BOOL", "", 0},
    {"", "", "tracing.service_name", "NAME", "", 0},
    {"metrics-host", "", "metrics.host", "HOST", "host part of --metrics-listen"},
    {"metrics-port", "", "metrics.port", "PORT", "port part of --metrics-listen"},
    {"metrics-tls-enabled", "", "metrics.tls.enabled", "BOOL", "serve TLS"},
    {"metrics-tls-cert-file", "", "metrics.tls.cert_file", "FILE", "certificates, PEM"},
    {"metrics-tls-key-file", "", "metrics.tls.key_file", "FILE", "private key, PEM"},
    {"metrics-label-metrics-inclusion-duration", "", "metrics.label_metrics_inclusion_duration",
     "DURATION", "has no effect", kServeCommand, FlagEffect::kNone},
    {"health-host", "", "health.host", "HOST", "host part of --health-listen"},
    {"health-port", "", "health.port", "PORT", "port part of --health-listen"},
    {"health-tls-enabled", "", "health.tls.enabled", "BOOL", "serve TLS"},
    {"health-tls-cert-file", "", "health.tls.cert_file", "FILE", "certificates, PEM"},
    {"health-tls-key-file", "", "health.tls.key_file", "FILE", "private key, PEM"},
});

// Files that hold the value of the key without `_file`.
constexpr auto kFileKeys = std::to_array<Setting>({
    {"", "", "database.host_file", "FILE", "", 0},
    {"", "", "database.port_file", "FILE", "", 0},
    {"", "", "database.name_file", "FILE", "", 0},
    {"", "", "database.username_file", "FILE", "", 0},
    {"", "", "database.password_file", "FILE", "", 0},
});

// Listeners have keys for their host and port. The audit's sinks decide which variables are known,
// which is checked before the file is read. No file may switch the login off.
bool GetsKeyByRule(const Setting& setting) {
  return setting.key.empty() && (setting.commands & kServeCommand) != 0 &&
         setting.flag != "config" && setting.flag != "audit-config" &&
         !setting.flag.ends_with("listen") && !setting.flag.starts_with("dev-insecure-");
}

}  // namespace

std::span<const std::string_view> UsualConfigFiles() {
  static constexpr std::string_view kFiles[] = {"/etc/hyperfleet/config.yaml",
                                                "./configs/config.yaml"};
  return kFiles;
}

std::span<const Setting> AllSettings() {
  static const std::vector<Setting> all = [] {
    std::vector<Setting> settings(kFlags.begin(), kFlags.end());
    settings.insert(settings.end(), kStoreCommandFlags.begin(), kStoreCommandFlags.end());
    ServeConfig unused;
    std::ranges::transform(ServeFlags(unused), std::back_inserter(settings), &Flag::setting);
    for (const auto table : std::array<std::span<const Setting>, 3>{kCallers, kKeys, kFileKeys}) {
      settings.insert(settings.end(), table.begin(), table.end());
    }
    static std::deque<std::string> keys;
    for (Setting& setting : settings) {
      if (GetsKeyByRule(setting)) {
        std::ranges::replace(keys.emplace_back("halo.").append(setting.flag), '-', '_');
        setting.key = keys.back();
      }
    }
    return settings;
  }();
  return all;
}

absl::StatusOr<std::string> ReadFile(const std::string& path) {
  return ReadTextFile(path);
}

absl::StatusOr<Settings> Settings::Load(std::map<std::string, std::string, std::less<>> flags,
                                        Environment environment,
                                        std::span<const std::string_view> usual_files) {
  RETURN_IF_ERROR(CheckVariables(environment, flags));
  Refusals refusals;
  Settings settings = Inspect(std::move(flags), std::move(environment), usual_files, refusals);
  RETURN_IF_ERROR(refusals.first());
  return settings;
}

Settings Settings::Inspect(std::map<std::string, std::string, std::less<>> flags,
                           Environment environment, std::span<const std::string_view> usual_files,
                           Refusals& refusals) {
  Settings settings;
  settings.flags_ = std::move(flags);
  refusals.Add(AdoptHalosFlags(settings.flags_, settings.typed_names_));
  settings.environment_ = WithoutServiceLinks(std::move(environment));
  settings.path_ = settings.FindFile(usual_files);
  if (!settings.path_.empty()) {
    settings.ReadConfigFile(refusals);
  }
  for (const Value& value : settings.Given(FlagEffect::kNone)) {
    if (value.text != "false") {
      settings.without_effect_.push_back(value.source);
    }
  }
  return settings;
}

void Settings::ReadConfigFile(Refusals& refusals) {
  const absl::StatusOr<std::string> text = ReadFile(path_);
  if (!text.ok()) {
    return refusals.Add(text.status());
  }
  Refusals of_file;
  std::optional<ConfigFile> file = InspectConfigFile(*text, of_file);
  for (const Refusals::Item& item : of_file.all()) {
    refusals.Add(absl::FailedPreconditionError(path_ + ": " + engine::MessageOf(item.why)));
  }
  // The file is not in place yet, so this finds only a flag or a variable. The reverse stays a
  // conflict: a unit's --data-dir must not hide the database that the file names.
  if (file && Find("database-url-file")) {
    file->values.erase("halo.data_dir");
  }
  file_ = std::move(file);
}

std::string Settings::FindFile(std::span<const std::string_view> usual_files) const {
  if (const std::optional<Value> path = Find("config")) {
    return path->text;
  }
  if (const auto other = environment_.find("HYPERFLEET_CONFIG");
      other != environment_.end() && !other->second.empty()) {
    return other->second;
  }
  for (const std::string_view usual : usual_files) {
    std::error_code error;
    if (std::filesystem::exists(usual, error)) {
      return std::string(usual);
    }
  }
  return "";
}

std::optional<Settings::Value> Settings::Find(std::string_view flag_or_key) const {
  const auto setting = std::ranges::find_if(AllSettings(), [flag_or_key](const Setting& candidate) {
    return candidate.flag == flag_or_key || candidate.key == flag_or_key;
  });
  return setting == AllSettings().end() ? std::nullopt : Find(*setting);
}

std::string Settings::Variable(std::string_view name) const {
  const auto found = environment_.find(name);
  return found == environment_.end() ? "" : found->second;
}

std::vector<Settings::Line> Settings::Dump() const {
  std::vector<Line> lines;
  for (const Setting& setting : AllSettings()) {
    if (const std::optional<Value> value = Find(setting)) {
      const bool is_secret = setting.key == "database.password" || setting.value == "URL";
      const bool by_flag = setting.key.empty() || setting.key.starts_with("halo.");
      lines.push_back({by_flag ? setting.flag : setting.key,
                       is_secret ? std::string(engine::kRedacted) : value->text});
    }
  }
  return lines;
}

std::vector<Settings::Value> Settings::Given(FlagEffect effect) const {
  std::vector<Value> given;
  for (const Setting& setting : AllSettings()) {
    if (setting.effect == effect) {
      if (std::optional<Value> value = Find(setting)) {
        given.push_back(*std::move(value));
      }
    }
  }
  return given;
}

std::optional<Settings::Value> Settings::Find(const Setting& setting) const {
  if (const auto flag = flags_.find(setting.flag); flag != flags_.end()) {
    const auto typed = typed_names_.find(setting.flag);
    const std::string& name = typed == typed_names_.end() ? flag->first : typed->second;
    return Value{flag->second, "--" + name, true, false, setting.alias};
  }
  std::vector<std::string> names;
  if (!setting.flag.empty()) {
    names.push_back(VariableName("HALO_", setting.flag));
  }
  if (setting.alias.size() > 1) {
    names.push_back(VariableName("HALO_", setting.alias));
  }
  if (!setting.key.empty()) {
    names.push_back(VariableName("HYPERFLEET_", setting.key));
  }
  for (const std::string& name : names) {
    const auto found = environment_.find(name);
    if (found != environment_.end() && !found->second.empty()) {
      return Value{found->second, name};
    }
  }
  if (file_) {
    const auto found = file_->values.find(setting.key);
    if (found != file_->values.end() && !found->second.empty()) {
      return Value{found->second, absl::StrFormat("%s in %s", setting.key, path_), false, true};
    }
  }
  return std::nullopt;
}

}  // namespace api
