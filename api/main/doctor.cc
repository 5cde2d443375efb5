#include "api/main/doctor.h"

#include <algorithm>
#include <filesystem>

#include "api/cli/doctor/doctor.h"
#include "api/common/faults.h"
#include "api/main/command_flags.h"
#include "api/main/database_url.h"
#include "api/main/doctor_values.h"
#include "api/main/halos_flags.h"
#include "api/main/serve_config.h"
#include "api/main/values.h"
#include "api/main/variables.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::cli {
namespace {

// The doctor has these settings of the server as flags of its own.
Environment OwnFlagsOfDoctor(const DoctorFlags& flags) {
  return {{"config", flags.config.path},
          {"data-dir", flags.store.data_dir},
          {"database-url-file", flags.store.database_url_file},
          {"database-insecure-tls", flags.store.insecure_tls ? "true" : ""},
          {"policy-dir", flags.policy_dir},
          {"portal-config", flags.portal_config},
          {"mirror-url-file", flags.mirror_url_file},
          {"audit-config", flags.audit_config}};
}

Environment ParseServerFlags(const std::vector<std::string>& typed, Refusals& refusals) {
  std::vector<std::string> words = InOurSyntax(typed);
  CLI::App serve;
  serve.allow_extras()->set_help_flag();
  CommandFlags flags(serve, kServeCommand);
  flags.AddHalosFlags(serve, words);
  std::ranges::reverse(words);  // CLI11 reads them from the end.
  try {
    serve.parse(words);
  } catch (const CLI::ParseError& error) {
    refusals.Add(absl::InvalidArgumentError(error.what()));
  }
  bool may_be_value = false;  // The value of an unknown flag may be a secret.
  for (const std::string& word : serve.remaining()) {
    if (word.starts_with('-') || !may_be_value) {
      refusals.Add(absl::InvalidArgumentError("`halo-server serve` does not take `" +
                                              word.substr(0, word.find('=')) + "`"));
    }
    may_be_value = word.starts_with('-') && word.find('=') == std::string::npos;
  }
  return flags.Given();
}

Settings LoadSettingsForDoctor(DoctorFlags& flags, Refusals& refusals) {
  Environment given = OwnFlagsOfDoctor(flags);
  std::erase_if(given, [](const auto& flag) { return flag.second.empty(); });
  // A file in the usual places may be another program's, and need not be about a named target.
  const bool has_target =
      !flags.servers.empty() || given.contains("data-dir") || given.contains("database-url-file");
  given.merge(ParseServerFlags(flags.config.server_flags, refusals));
  // An operator's shell may have variables that the server never sees.
  const Environment environment = ReadEnvironment();
  for (const auto& variable : environment) {
    if (const absl::Status known = CheckVariables({variable}, given); !known.ok()) {
      flags.config.doubts.push_back(engine::MessageOf(known));
    }
  }
  return Settings::Inspect(std::move(given), environment,
                           UsualConfigFiles().first(has_target ? 0 : UsualConfigFiles().size()),
                           refusals);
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
absl::Status TakeTargetsForDoctor(const Settings& settings, DoctorFlags& flags) {
  RETURN_IF_ERROR(ReadBool(settings, "database-insecure-tls", flags.store.insecure_tls));
  RETURN_IF_ERROR(ReadText(settings, "policy-dir", flags.policy_dir));
  RETURN_IF_ERROR(ReadText(settings, "portal-config", flags.portal_config));
  RETURN_IF_ERROR(ReadText(settings, "mirror-url-file", flags.mirror_url_file));
  RETURN_IF_ERROR(ReadText(settings, "audit-config", flags.audit_config));
  if (flags.repo_directory.empty()) {
    RETURN_IF_ERROR(ReadText(settings, "policy-repo-dir", flags.repo_directory));
    RETURN_IF_ERROR(ReadText(settings, "policy-repo-base", flags.repo_base));
    RETURN_IF_ERROR(ReadText(settings, "forge", flags.forge.kind));
    RETURN_IF_ERROR(ReadText(settings, "forge-url", flags.forge.url));
    RETURN_IF_ERROR(ReadText(settings, "forge-token-file", flags.forge.token_file));
  }
  if (flags.cert_files.empty()) {
    RETURN_IF_ERROR(TakeCertificatesForDoctor(settings, flags.cert_files));
  }
  if (flags.store.data_dir.empty() && flags.store.database_url_file.empty()) {
    StorageFlags store = flags.store;
    RETURN_IF_ERROR(TakeStoreForDoctor(settings, store));
    flags.store = store;
  }
  return absl::OkStatus();
}

// The doctor's own flags only name what to check, which may be the store of another program.
bool AreOfServer(const Settings& settings, const DoctorFlags& flags) {
  const Environment own = OwnFlagsOfDoctor(flags);
  const auto is_of_server = [&own](const Settings::Line& line) { return !own.contains(line.name); };
  return settings.path().empty() ? !flags.config.server_flags.empty() ||
                                       std::ranges::any_of(settings.Dump(), is_of_server)
                                 : settings.has_file();
}

void TakeSettingsForDoctor(DoctorFlags& flags) {
  Refusals refusals;
  const Settings settings = LoadSettingsForDoctor(flags, refusals);
  flags.config.path = settings.path();
  refusals.Add(TakeTargetsForDoctor(settings, flags));
  // The doctor itself could not do what it was asked to, so none of these is in doubt.
  const std::size_t certain = refusals.all().size();
  if (AreOfServer(settings, flags)) {
    refusals.Add(ReadLogConfig(settings).status());
    const ServeConfig config = InspectServeConfig(settings, refusals);
    GrantTargets targets{config.server.identity.tenant, {}};
    for (const projections::EntityDescriptor& entity : config.server.registry.entities()) {
      targets.kinds.insert(entity.kind);
    }
    flags.config.grant_targets = std::move(targets);
  }
  for (std::size_t i = 0; i < refusals.all().size(); ++i) {
    const Refusals::Item& item = refusals.all()[i];
    for (const std::string& line : FaultsOf(item.why)) {
      if (item.is_lack && i >= certain) {
        flags.config.doubts.push_back("a server would not start: " + line);
      } else {
        flags.config.refusals.push_back(line);
      }
    }
  }
}

absl::Status DoctorWithSettings(const DoctorFlags& given, Format format, std::ostream& out) {
  DoctorFlags flags = given;
  std::vector<std::string>& words = flags.config.server_flags;
  for (const char* name : {"halo-server", "serve"}) {  // They begin a whole command line.
    if (!words.empty() && std::filesystem::path(words[0]).filename() == name) {
      words.erase(words.begin());
    }
  }
  if (!words.empty() && !words[0].starts_with('-')) {
    return absl::InvalidArgumentError(
        "the doctor takes only flags: its own, and after `--` those of `halo-server serve`");
  }
  engine::SetLogLevel(engine::Severity::kError);  // The report has what the warnings would say.
  InspectChartValues(flags.config);
  TakeSettingsForDoctor(flags);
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
