// Checks the files that a server would be given: certificates, policy, portal file and sinks.

#include <algorithm>

#include <absl/strings/str_format.h>

#include "api/cli/control/local_policy.h"
#include "api/cli/core/client.h"
#include "api/cli/doctor/checks.h"
#include "api/common/faults.h"
#include "api/common/text_file.h"
#include "api/control/audit/export/config.h"
#include "engine/base/status_message.h"

namespace api::cli::doctor {
namespace {

void CheckCertificateFile(const std::string& path, Findings& findings) {
  if (const absl::StatusOr<std::string> pem = ReadTextFile(path); pem.ok()) {
    JudgeCertificates(path, *pem, findings);
  } else {
    findings.Fail("certificates", engine::MessageOf(pem.status()),
                  "Check the path and its rights.");
  }
}

std::optional<Portal> CheckPortalFile(const std::string& path, Findings& findings) {
  absl::StatusOr<Portal> portal = LoadPortal(path);
  if (!portal.ok()) {
    for (const std::string& fault : FaultsOf(portal.status())) {
      findings.Fail("portal", fault,
                    "Correct the file. Relative paths in it begin at the working directory.");
    }
    return std::nullopt;
  }
  findings.Ok("portal", path + " is valid");
  return *std::move(portal);
}

void CheckPolicyDirectory(const DoctorFlags& flags, const std::optional<Portal>& portal,
                          Findings& findings) {
  const std::string& directory = flags.policy_dir;
  const CheckedPolicy checked = CheckDirectory(directory).value_or(CheckedPolicy());
  for (const policy::Issue& issue : checked.issues) {
    if (issue.is_error) {
      findings.Fail("policy", issue.ToString(), "Correct the policy.");
    } else {
      findings.Warn("policy", issue.ToString(),
                    "Make sure that this is what you want, or change the policy.");
    }
  }
  if (checked.accepted == nullptr) {
    findings.Fail("policy", "a server would refuse the policy in " + directory,
                  "Run `halo policy check` on it, and correct what that names.");
    return;
  }
  const policy::Policy& accepted = *checked.accepted;
  findings.policy_digests[directory] = accepted.digest;
  if (std::ranges::none_of(checked.issues, &policy::Issue::is_error)) {
    findings.Ok("policy", "the policy in " + directory + " is valid");
  }
  CheckTeamsOfPolicy(accepted, flags.config, findings);
  CheckLogin(accepted, portal ? &*portal : nullptr, findings);
  CheckWorkloadIssuers(accepted, portal.value_or(Portal()), findings);
  CheckReleases(accepted, portal.value_or(Portal()), findings);
}

void CheckAuditConfig(const std::string& path, Findings& findings) {
  const auto config = ReadAuditConfig(
      path, [](std::string_view name) { return TrimmedVariable(std::string(name).c_str()); });
  if (!config.ok()) {
    for (const std::string& fault : FaultsOf(config.status())) {
      findings.Fail("sinks", fault, "Correct the file, or set the variables that it names.");
    }
    return;
  }
  findings.Ok("sinks", absl::StrFormat("%s names %d sinks", path, config->sinks.size()));
  if (config->rotates) {
    findings.Warn("sinks", "the rotation in " + path + " has no effect",
                  "Remove it. --retention-audit removes old entries without any rotation.");
  }
  for (const SinkConfig& sink : config->sinks) {
    if (!sink.cert_file.empty()) {
      CheckCertificateFile(sink.cert_file, findings);
    }
  }
}

}  // namespace

void CheckFiles(const DoctorFlags& flags, Findings& findings) {
  for (const std::string& path : flags.cert_files) {
    CheckCertificateFile(path, findings);
  }
  const std::optional<Portal> portal =
      flags.portal_config.empty() ? std::nullopt : CheckPortalFile(flags.portal_config, findings);
  if (!flags.policy_dir.empty()) {
    CheckPolicyDirectory(flags, portal, findings);
  }
  if (!flags.audit_config.empty()) {
    CheckAuditConfig(flags.audit_config, findings);
  }
}

}  // namespace api::cli::doctor
