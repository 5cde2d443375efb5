// `halo doctor` checks an installation and says what to do (docs/operate/monitoring.md).

#pragma once

#include "api/cli/core/command.h"
#include "api/identity/options.h"
#include "api/policy/proposals/forge_settings.h"
#include "projections/resources/tenant_scope.h"

namespace api::cli {

// A grant can name these on a server.
struct GrantTargets {
  TenantOptions tenants;
  projections::KindSet kinds;
};

// api/main reads the server's settings and fills this in.
struct DoctorConfig {
  std::string path;                       // It names the configuration file, if there is one.
  std::vector<std::string> server_flags;  // They are the command line of `halo-server serve`.
  std::string values_file;                // It has the values of a Helm release.
  std::string chart = "deploy/helm/halo";
  std::vector<std::string> refusals;  // No server would start with these settings.
  std::vector<std::string> doubts;    // They hold unless the server has further flags or files.
  // It is set if the settings were those of a server.
  std::optional<GrantTargets> grant_targets;
};

struct DoctorFlags {
  std::vector<std::string> servers;
  std::string ca_file;
  StorageFlags store;
  std::string expected_store;
  std::string policy_dir;
  std::string portal_config;
  std::string repo_directory;
  std::string repo_base = "main";
  proposals::ForgeSettings forge;
  std::string audit_config;
  std::string mirror_url_file;
  std::vector<std::string> cert_files;
  DoctorConfig config;
};

void AddDoctorFlags(Command& doctor, DoctorFlags& flags);

// Changes nothing. Fails with kAborted after its report if a check has failed.
absl::Status Doctor(const DoctorFlags& flags, Format format, std::ostream& out);

}  // namespace api::cli
