// Checks that the clones of the portal and the controller can open pull requests.

#include "api/cli/doctor/checks.h"
#include "api/control/controller/options.h"
#include "api/policy/proposals/forge_check.h"
#include "engine/base/status_message.h"

namespace api::cli::doctor {
namespace {

constexpr std::chrono::seconds kForgeCheckTime(30);

void CheckForgeOfClone(const proposals::Repository& clone, Findings& findings) {
  if (clone.directory.empty()) {
    return;
  }
  const auto url = proposals::CheckForge(clone, {engine::Deadline::After(kForgeCheckTime)});
  if (url.ok()) {
    findings.Ok("forge", clone.settings.directory + " can open pull requests on " + *url);
  } else {
    findings.Fail(
        "forge",
        clone.settings.directory + " cannot open pull requests: " + engine::MessageOf(url.status()),
        "Check the clone's origin and the token's rights, as the server's user.");
  }
}

}  // namespace

void CheckForges(const DoctorFlags& flags, Findings& findings) {
  if (!flags.portal_config.empty()) {
    // CheckFiles reports a file that does not load.
    const Portal portal = LoadPortal(flags.portal_config).value_or(Portal());
    CheckForgeOfClone(CloneOf(portal, flags.policy_dir), findings);
  }
  controller::Options options;
  options.repo_directory = flags.repo_directory;
  options.repo_base = flags.repo_base;
  options.forge = flags.forge;
  CheckForgeOfClone(options.Clone(flags.policy_dir), findings);
}

}  // namespace api::cli::doctor
