#include "api/main/reserved_flags.h"

#include "api/http_client/transfer.h"
#include "api/identity/fetch.h"
#include "api/text_file.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api {
namespace {

absl::Status AcceptAnyText(const std::string& /*text*/) {
  return absl::OkStatus();
}

// Returns a setter that gives the contents of the named file to `check`.
Flag::Setter FileWith(const Flag::Setter& check) {
  return [check](const std::string& path) -> absl::Status {
    ASSIGN_OR_RETURN(const std::string text, ReadTextFile(path));
    const absl::Status status = engine::Trim(text, " \t\r\n").empty()
                                    ? absl::InvalidArgumentError("the file is empty")
                                    : check(text);
    return status.ok() ? status
                       : absl::FailedPreconditionError(path + ": " + engine::MessageOf(status));
  };
}

absl::Status CheckWebhookUrl(const std::string& text) {
  return IsSecureUrl(engine::Trim(text, " \t\r\n"))
             ? absl::OkStatus()
             : absl::InvalidArgumentError("the URL must be https, or http on loopback");
}

absl::Status CheckClickHouseUrl(const std::string& url) {
  const std::string scheme = OriginOfUrl(url).scheme;
  return scheme == "http" || scheme == "https"
             ? absl::OkStatus()
             : absl::FailedPreconditionError("the URL must be http or https");
}

Flag Ineffective(std::string_view flag, std::string_view value, Flag::Setter check) {
  return {{flag, "", "", value, "has no effect in this version", kServeCommand, Effect::kNone},
          std::move(check)};
}

Flag Unsupported(std::string_view flag, std::string_view value, Flag::Setter check) {
  return {{flag, "", "", value, "is refused: this version does not have the feature"},
          std::move(check)};
}

}  // namespace

std::vector<Flag> ReservedFlags::Flags() {
  return {
      Unsupported("controller", "", SwitchTo(controller)),
      Ineffective("interval", "DURATION", DurationIn(interval, "1m", "8760h")),
      Ineffective("verdicts-file", "FILE", AcceptAnyText),
      Ineffective("clickhouse-url", "URL", CheckClickHouseUrl),
      Ineffective("clickhouse-database", "NAME", AcceptAnyText),
      Ineffective("clickhouse-user", "NAME", AcceptAnyText),
      Ineffective("clickhouse-password-file", "FILE",
                  [](const std::string& path) { return ReadTextFile(path).status(); }),
      Ineffective("notify-slack-url-file", "FILE", FileWith(CheckWebhookUrl)),
      Ineffective("notify-webhook-url-file", "FILE", FileWith(CheckWebhookUrl)),
      Ineffective("notify-webhook-secret-file", "FILE", FileWith(AcceptAnyText)),
      Ineffective("policy-repo-dir", "DIR", TextTo(policy_repo_dir)),
      Ineffective("policy-repo-subdir", "PATH", AcceptAnyText),
      Ineffective("policy-repo-base", "BRANCH", AcceptAnyText),
  };
}

}  // namespace api
