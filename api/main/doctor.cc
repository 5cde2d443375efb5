#include "api/main/doctor.h"

#include <filesystem>

#include "api/cli/doctor/doctor.h"
#include "api/main/database_url.h"
#include "api/main/serve_config.h"
#include "api/main/values.h"
#include "api/main/variables.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::cli {
namespace {

absl::StatusOr<Settings> LoadSettingsForDoctor(DoctorFlags& flags) {
  Environment given = {{"config", flags.config.path},
                       {"data-dir", flags.store.data_dir},
                       {"database-url-file", flags.store.database_url_file},
                       {"database-insecure-tls", flags.store.insecure_tls ? "true" : ""},
                       {"policy-dir", flags.policy_dir},
                       {"portal-config", flags.portal_config},
                       {"mirror-url-file", flags.mirror_url_file},
                       {"audit-config", flags.audit_config}};
  std::erase_if(given, [](const auto& flag) { return flag.second.empty(); });
  // An operator's shell may have variables that the server never sees.
  Environment environment;
  for (const auto& [name, value] : ReadEnvironment()) {
    Environment one;
    one[name] = value;
    if (const absl::Status known = CheckVariables(one, given); known.ok()) {
      environment.merge(one);
    } else {
      flags.config.doubts.push_back(engine::MessageOf(known));
    }
  }
  // A file in the usual places may be another program's, and need not be about a named target.
  const bool has_target =
      !flags.servers.empty() || given.contains("data-dir") || given.contains("database-url-file");
  return Settings::Load(std::move(given), std::move(environment),
                        UsualConfigFiles().first(has_target ? 0 : UsualConfigFiles().size()));
}

absl::Status TakeStoreForDoctor(const Settings& settings, StorageFlags& store) {
  bool in_memory = false;
  RETURN_IF_ERROR(ReadBool(settings, "memory", in_memory));
  RETURN_IF_ERROR(ReadText(settings, "data-dir", store.data_dir));
  RETURN_IF_ERROR(ReadText(settings, "database-url-file", store.database_url_file));
  ASSIGN_OR_RETURN(const bool has_database, HasDatabase(settings));
  std::error_code error;
  if (has_database && !store.data_dir.empty()) {
    return absl::FailedPreconditionError("the settings name both a data directory and a database");
  }
  if (has_database && store.database_url_file.empty()) {
    ASSIGN_OR_RETURN(const auto database, ReadDatabase(settings));
    store.database_url = database.url;
  } else if (!has_database && !in_memory && store.data_dir.empty() && settings.has_file() &&
             std::filesystem::exists(ServeConfig().data_dir, error)) {
    store.data_dir = ServeConfig().data_dir;
  }
  return absl::OkStatus();
}

// A listener without a certificate of its own has the server's.
absl::Status TakeCertificatesForDoctor(const Settings& settings, std::vector<std::string>& files) {
  for (const std::string section : {"server", "metrics", "health"}) {
    bool has_tls = false;
    std::string file;
    RETURN_IF_ERROR(ReadBool(settings, section + ".tls.enabled", has_tls));
    RETURN_IF_ERROR(ReadText(settings, "server.tls.cert_file", file));
    RETURN_IF_ERROR(ReadText(settings, section + ".tls.cert_file", file));
    if (has_tls && !file.empty()) {
      files.push_back(file);
    }
  }
  return absl::OkStatus();
}

// Fills in what the flags leave open.
absl::Status TakeSettingsForDoctor(DoctorFlags& flags) {
  ASSIGN_OR_RETURN(const Settings settings, LoadSettingsForDoctor(flags));
  flags.config.path = settings.path();
  RETURN_IF_ERROR(ReadBool(settings, "database-insecure-tls", flags.store.insecure_tls));
  RETURN_IF_ERROR(ReadText(settings, "policy-dir", flags.policy_dir));
  RETURN_IF_ERROR(ReadText(settings, "portal-config", flags.portal_config));
  RETURN_IF_ERROR(ReadText(settings, "mirror-url-file", flags.mirror_url_file));
  if (flags.cert_files.empty()) {
    RETURN_IF_ERROR(TakeCertificatesForDoctor(settings, flags.cert_files));
  }
  if (flags.store.data_dir.empty() && flags.store.database_url_file.empty()) {
    StorageFlags store = flags.store;
    RETURN_IF_ERROR(TakeStoreForDoctor(settings, store));
    flags.store = store;
  }
  if (settings.has_file()) {
    if (const auto config = ReadServeConfig(settings); !config.ok()) {
      flags.config.doubts.push_back("a server would not start: " +
                                    engine::MessageOf(config.status()));
    } else {
      GrantTargets targets{config->server.identity.tenant, {}};
      for (const projections::EntityDescriptor& entity : config->server.registry.entities()) {
        targets.kinds.insert(entity.kind);
      }
      flags.config.grant_targets = std::move(targets);
    }
  }
  return absl::OkStatus();
}

absl::Status DoctorWithSettings(const DoctorFlags& given, Format format, std::ostream& out) {
  engine::SetLogLevel(engine::Severity::kError);  // The report has what the warnings would say.
  DoctorFlags flags = given;
  flags.config.refusal = TakeSettingsForDoctor(flags);
  return Doctor(flags, format, out);
}

}  // namespace

void AddDoctorCommand(Command& halo) {
  Command& doctor =
      halo.AddCommand("doctor", "check an installation and say what to do, worst first",
                      "halo doctor --server https://halo.example.com --database-url-file url.txt");
  AddDoctorFlags(doctor, doctor.Bind(DoctorWithSettings));
}

}  // namespace api::cli
