#include "api/control/controller/options.h"

#include "api/common/text_file.h"
#include "api/control/controller/channels.h"
#include "api/identity/fetch.h"
#include "engine/base/status_message.h"

namespace api::controller {
namespace {

Flag::Setter SecretFileTo(std::string& out, bool is_url) {
  return [&out, is_url](const std::string& path) {
    // The error of a missing file would quote the URL.
    if (path.find("://") != std::string::npos) {
      return absl::FailedPreconditionError("give the path of a file, not a URL");
    }
    const absl::StatusOr<std::string> text = ReadSecretFile(path);
    if (!text.ok()) {
      return absl::FailedPreconditionError(engine::MessageOf(text.status()));
    }
    out = *text;
    return !is_url || IsSecureUrl(out)
               ? absl::OkStatus()
               : absl::FailedPreconditionError("the URL must be https, or http on loopback");
  };
}

}  // namespace

std::vector<Flag> Options::Flags() {
  return {
      {{"interval", "", "", "DURATION",
        "the pause between the controller's ticks, at least 1m (5m)"},
       DurationIn(interval, "1m", "8760h")},
      {{"policy-repo-dir", "", "", "DIR",
        "a dedicated clone for the controller's pull requests; it is reset each time"},
       TextTo(repo_directory)},
      {{"policy-repo-subdir", "", "", "PATH", "the policy's path inside that clone"},
       TextTo(repo_subdirectory)},
      {{"policy-repo-base", "", "", "BRANCH", "the branch that those pull requests target (main)"},
       TextTo(repo_base)},
      {{"forge", "", "", "KIND",
        "what hosts that clone's origin: github, gitlab, gitea or forgejo"},
       TextTo(forge.kind)},
      {{"forge-url", "", "", "URL", "the forge's URL, if it does not follow from origin"},
       TextTo(forge.url)},
      {{"forge-token-file", "", "", "FILE", "holds the forge's token; without it, Halo runs gh"},
       TextTo(forge.token_file)},
      {{"notify-slack-url-file", "", "", "FILE", "holds the Slack URL for notifications"},
       SecretFileTo(slack_url, true)},
      {{"notify-webhook-url-file", "", "", "FILE", "holds the URL that gets those events as JSON"},
       SecretFileTo(webhook_url, true)},
      {{"notify-webhook-secret-file", "", "", "FILE", "holds the key that signs the webhook"},
       SecretFileTo(webhook_secret, false)},
  };
}

proposals::Repository Options::Clone(const std::string& served_directory) const {
  return {.directory = repo_directory,
          .base = repo_base,
          .is_dedicated = true,
          .subdirectory = repo_subdirectory,
          .served_directory = served_directory,
          .settings = {"--policy-repo-dir", "--policy-repo-subdir", "--policy-repo-base"},
          .forge = forge};
}

absl::Status Options::Apply(Setup& setup) const {
  if (!slack_url.empty()) {
    setup.channels["slack"] = SlackChannel(slack_url);
  }
  if (!webhook_url.empty()) {
    setup.channels["webhook"] = WebhookChannel(webhook_url, webhook_secret);
  } else if (!webhook_secret.empty()) {
    return absl::FailedPreconditionError(
        "--notify-webhook-secret-file needs --notify-webhook-url-file");
  }
  if (repo_directory.empty()) {
    return absl::OkStatus();
  }
  const proposals::Repository repository = Clone(setup.policy_directory);
  setup.forge = std::bind_front(proposals::OpenPullRequest, repository);
  setup.search = std::bind_front(proposals::FindByIntent, repository);
  return CheckRepository(repository);
}

}  // namespace api::controller
