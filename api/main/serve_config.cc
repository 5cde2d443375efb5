#include "api/main/serve_config.h"

#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <system_error>
#include <utility>

#include "api/common/faults.h"
#include "api/http/process_memory.h"
#include "api/main/database_url.h"
#include "api/main/flag_rules.h"
#include "api/main/identity_config.h"
#include "api/main/listeners.h"
#include "api/main/values.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

absl::Status ReadRegistry(const Settings& settings, ServerOptions& server) {
  if (!settings.has_file() || !settings.file()->entities) {
    return absl::OkStatus();
  }
  auto registry = projections::Registry::Create(*settings.file()->entities);
  if (!registry.ok()) {
    return absl::FailedPreconditionError(engine::MessageOf(registry.status()));
  }
  server.registry = *std::move(registry);
  return absl::OkStatus();
}

// The deployer's document. Without one the stock kinds accept any object; kinds that somebody wrote
// down keep their word.
absl::Status ReadSpecSchemas(const Settings& settings, ServerOptions& server) {
  const auto said = settings.Find("server-openapi-schema-path");
  const std::string path = said ? said->text : "openapi/openapi.yaml";
  std::error_code error;
  if (!said && !std::filesystem::exists(path, error)) {
    if (!settings.has_file() || !settings.file()->entities) {
      return absl::OkStatus();
    }
    std::vector<projections::EntityDescriptor> kinds = *settings.file()->entities;
    for (auto& stock : std::span(kinds).first(settings.file()->stock_entities)) {
      stock.spec_schema_name.clear();
    }
    ASSIGN_OR_RETURN(const auto written, projections::Registry::Create(std::move(kinds)));
    auto schemas = SpecSchemas::WithoutDocument(written);
    if (!schemas.ok()) {
      return absl::FailedPreconditionError(engine::MessageOf(schemas.status()));
    }
    server.of<ResourcesCapability>().spec_schemas = *std::move(schemas);
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const std::string document, ReadFile(path));
  auto schemas = SpecSchemas::Create(document, server.registry);
  if (!schemas.ok()) {
    return absl::FailedPreconditionError(
        BeforeEachLine(path + ": ", engine::MessageOf(schemas.status())));
  }
  server.of<ResourcesCapability>().spec_schemas = *std::move(schemas);
  return absl::OkStatus();
}

absl::Status ReadConfiguredKinds(const Settings& settings, ServeConfig& config) {
  // Only some of the kinds are known then, and the file has been refused already.
  if (settings.IsRefused("entities") || settings.IsRefused("extra_entities")) {
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(ReadRegistry(settings, config.server));
  RETURN_IF_ERROR(ReadSpecSchemas(settings, config.server));
  std::ranges::copy(config.server.of<ResourcesCapability>().spec_schemas.warnings(),
                    std::back_inserter(config.warnings));
  return absl::OkStatus();
}

// What is asked for on the command line or in a HALO_ variable has to come true here, or it is a
// mistake. A file, or the variables of another server, may serve several deployments.
absl::Status CheckIdle(const Settings& settings, FlagEffect effect, std::string_view why,
                       ServeConfig& config) {
  // The mirror has a database even where the store has none.
  const auto for_mirror =
      settings.Find("mirror-url-file") ? settings.Find("database-insecure-tls") : std::nullopt;
  Faults faults;
  for (const Settings::Value& value : settings.Given(effect)) {
    if (for_mirror && value.source == for_mirror->source) {
      continue;
    }
    const bool is_ours = value.from_flag || value.source.starts_with("HALO_");
    if (!GUARD("serve.idle-flags", !is_ours)) {
      const std::string message = value.source + ": " + std::string(why);
      faults.Add(value.from_flag ? absl::InvalidArgumentError(message)
                                 : absl::FailedPreconditionError(message));
    } else {
      config.without_effect.push_back(value.source);
    }
  }
  return faults.status();
}

// Returns the directory below which snapshots are kept by default, or nothing if there is none.
std::string CacheHome() {
  for (const auto& [variable, below] :
       {std::pair("XDG_STATE_HOME", "/halo"), {"HOME", "/.local/state/halo"}}) {
    if (const char* path = std::getenv(variable); path != nullptr && path[0] == '/') {
      return std::string(path) + below;
    }
  }
  return "";
}

absl::Status ReadBackend(const Settings& settings, ServeConfig& config) {
  bool memory = false;
  RETURN_IF_ERROR(ReadBool(settings, "memory", memory));
  const bool data_dir = settings.Find("data-dir").has_value();
  ASSIGN_OR_RETURN(const bool postgres, HasDatabase(settings));
  if (int{memory} + int{data_dir} + int{postgres} > 1) {
    return absl::InvalidArgumentError(
        "only one of --memory, --data-dir and a database (--database-url-file) can keep the data");
  }
  RETURN_IF_ERROR(ReadText(settings, "data-dir", config.data_dir));
  RETURN_IF_ERROR(ReadBool(settings, "auto-migrate", config.auto_migrate));
  RETURN_IF_ERROR(ReadText(settings, "cache-dir", config.server.snapshot_dir));
  if (!postgres) {
    RETURN_IF_ERROR(CheckIdle(settings, FlagEffect::kOnDatabase,
                              "does nothing without a database: give --database-url-file, or "
                              "leave it out",
                              config));
    if (memory) {
      RETURN_IF_ERROR(CheckIdle(settings, FlagEffect::kOnDisk,
                                "does nothing with --memory, which keeps nothing", config));
    }
    config.backend = memory ? Backend::kMemory : Backend::kFile;
    if (memory) {
      config.server.snapshot_dir.clear();
    } else if (config.server.snapshot_dir.empty()) {
      config.server.snapshot_dir = config.data_dir + "/snapshots";
    }
    return absl::OkStatus();
  }
  config.backend = Backend::kPostgres;
  config.server.of<RecoveryCapability>().keeping.cache_home = CacheHome();
  ASSIGN_OR_RETURN(config.database, ReadDatabase(settings));
  config.server.database_address = AddressOfDatabase(config.database);
  ASSIGN_OR_RETURN(config.direct_database, ReadDirectDatabase(settings));
  return absl::OkStatus();
}

// Replicas may share their flags while only some run the controller, so the others only warn.
absl::Status CheckController(const Settings& settings, ServeConfig& config) {
  auto& capability = config.server.of<ControllerCapability>();
  if (capability.is_enabled) {
    return capability.Check();
  }
  for (const auto& flags :
       {capability.options.Flags(), config.server.of<EvidenceCapability>().Flags()}) {
    for (const Flag& flag : flags) {
      const auto value = settings.Find(flag.setting.flag);
      const bool notifies = capability.has_notices() && flag.setting.flag.starts_with("notify-");
      if (value && flag.setting.flag != "verdicts-file" && !notifies) {
        config.without_effect.push_back(value->source);
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace

std::vector<Flag> ServeFlags(ServeConfig& config) {
  ServerOptions& server = config.server;
  TransportOptions& transport = server.transport;
  std::vector<Flag> flags = {
      {{"workers", "", "", "N", "threads for blocking work, half of them for long reads (4)"},
       IntegerIn(server.workers, 1, 256)},
      {{"max-queue", "", "", "N", "requests that may wait at once; more get 503 (4096)"},
       IntegerIn(transport.max_queue, 1, 1'000'000)},
      {{"max-body", "", "", "BYTES", "the largest request body (8388608)"},
       IntegerIn(transport.max_body, 1, 1 << 30)},
      {{"max-client-memory", "", "", "SIZE",
        "memory for requests, unread responses and watches, at least 16MiB (192MiB, or 3/8 of a "
        "lower memory limit)"},
       [&transport](const std::string& text) {
         transport.budget.total = ParseSize(text).value_or(0);
         return transport.budget.total >= kLeastClientMemory
                    ? absl::OkStatus()
                    : absl::InvalidArgumentError("must be at least 16MiB, such as 500MB or 1GiB");
       }},
      {{"server-read-timeout", "", "server.timeouts.read", "DURATION",
        "timeout for receiving a request, at least 1s (30s)"},
       DurationIn(transport.read_timeout, "1s", "24h")},
      {{"server-write-timeout", "", "server.timeouts.write", "DURATION",
        "timeout for a client that stops reading its response, at least 1s (30s)"},
       DurationIn(transport.write_timeout, "1s", "24h")},
      {{"server-idle-timeout", "", "server.timeouts.idle", "DURATION",
        "idle HTTP connections are closed after this time, at least 1s (620s)"},
       DurationIn(transport.idle_timeout, "1s", "24h")},
      {{"database-request-timeout", "db-request-timeout", "database.pool.request_timeout",
        "DURATION", "timeout for each request and each store call (30s)"},
       DurationIn(transport.request_timeout)},
      {{"health-db-ping-timeout", "", "health.db_ping_timeout", "DURATION",
        "report not ready when the store takes longer than this to answer (2s)"},
       DurationIn(server.readiness.ping_timeout)},
      {{"shutdown-delay", "", "health.shutdown_delay", "DURATION",
        "how long to go on serving after SIGTERM, so that load balancers notice; 0 to 10m (5s)"},
       DurationIn(server.drain_grace, "0", "10m")},
      {{"health-shutdown-timeout", "", "health.shutdown_timeout", "DURATION",
        "how long shutdown waits for running requests, 1s to 120s (20s)"},
       DurationIn(config.shutdown_timeout, "1s", "120s")},
  };
  ForEachCapability(server.capabilities, [&flags](auto& capability) {
    if constexpr (requires { capability.Flags(); }) {
      std::ranges::copy(capability.Flags(), std::back_inserter(flags));
    }
  });
  flags.push_back(
      {{"leader-lease-ttl", "", "", "DURATION", "as --lease-ttl, but at least 3s"},
       DurationIn(server.of<MaintenanceCapability>().compaction.lease_ttl, "3s", "1h")});
  return flags;
}

ServeConfig InspectServeConfig(const Settings& settings, Refusals& refusals) {
  ServeConfig config;
  refusals.Add(ReadListeners(settings, config.server));
  config.server.drain_grace = std::chrono::seconds(5);
  config.server.transport.budget.total = DefaultClientMemory();
  config.server.of<ExportCapability>().variable = std::bind_front(&Settings::Variable, settings);
  for (const Flag& flag : ServeFlags(config)) {
    refusals.Add(ReadWith(settings, flag.setting.flag, flag.set));
  }
  config.server.readiness.max_age =
      config.server.readiness.ping_timeout + std::chrono::milliseconds(500);
  refusals.Add(ReadAccessLog(settings, config.server.access_log));
  ReadIdentity(settings, config, refusals);
  refusals.Add(ReadConfiguredKinds(settings, config));
  refusals.Add(ReadBackend(settings, config));
  refusals.Add(ReadTracing(settings, config.tracing, config.without_effect));
  CheckFlagRules(settings, config, refusals);
  refusals.Add(CheckController(settings, config));
  return config;
}

absl::StatusOr<ServeConfig> ReadServeConfig(const Settings& settings) {
  Refusals refusals;
  ServeConfig config = InspectServeConfig(settings, refusals);
  RETURN_IF_ERROR(refusals.first());
  return config;
}

absl::StatusOr<MigrateConfig> ReadMigrateConfig(const Settings& settings) {
  MigrateConfig config;
  ASSIGN_OR_RETURN(const bool postgres, HasDatabase(settings));
  RETURN_IF_ERROR(ReadBool(settings, "new-store", config.new_store));
  std::string streams;
  RETURN_IF_ERROR(ReadText(settings, "read-streams", streams));
  RETURN_IF_ERROR(ReadText(settings, "grant-read-to", config.grant_read_to));
  RETURN_IF_ERROR(ReadText(settings, "revoke-read-from", config.revoke_read_from));
  if (config.grant_read_to.empty() != streams.empty()) {
    return absl::InvalidArgumentError("give --grant-read-to and --read-streams together");
  }
  std::istringstream names(streams);
  for (std::string name; std::getline(names, name, ',');) {
    config.read_streams.push_back(name);
  }
  if (!postgres) {
    if (!config.grant_read_to.empty() || !config.revoke_read_from.empty()) {
      return absl::InvalidArgumentError(
          "a reading role needs Postgres, so give --database-url-file");
    }
    RETURN_IF_ERROR(ReadText(settings, "data-dir", config.data_dir));
    if (config.data_dir.empty()) {
      return absl::InvalidArgumentError("migrate needs --database-url-file or --data-dir");
    }
    return config;
  }
  ASSIGN_OR_RETURN(config.database, ReadDirectDatabase(settings));
  RETURN_IF_ERROR(ReadText(settings, "grant-to", config.grant_to));
  return config;
}

}  // namespace api
