#include "api/policy/proposals/forge_check.h"

#include <absl/strings/str_format.h>

#include "api/policy/proposals/forge.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::proposals {

absl::StatusOr<std::string> CheckForge(const Repository& repository, const Limit& limit) {
  RETURN_IF_ERROR(CheckRepository(repository));
  ASSIGN_OR_RETURN(const Origin origin, FindOrigin(repository, limit));
  const absl::Status readable = ForgeOf(repository, origin, limit)->Probe();
  if (absl::IsUnavailable(readable) && origin.api.empty()) {
    return absl::UnavailableError(absl::StrFormat(
        "%s; with %s Halo needs no gh", engine::MessageOf(readable), repository.forge.token_name));
  }
  RETURN_IF_ERROR(readable);
  ASSIGN_OR_RETURN(const std::string base,
                   RunGitOnOrigin(repository, origin,
                                  {"ls-remote", "origin", "refs/heads/" + repository.base}, limit));
  if (base.empty()) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "origin has no branch %s; check %s", repository.base, repository.settings.base));
  }
  // A deletion needs no commit, which a new clone lacks.
  RETURN_IF_ERROR(
      RunGitOnOrigin(repository, origin,
                     {"push", "--dry-run", "--no-verify", "origin", ":refs/heads/halos/check"},
                     limit)
          .status());
  return origin.site.empty() ? "origin" : origin.site + "/" + origin.project;
}

ForgeCheckAtStart::ForgeCheckAtStart(Repository repository) : repository_(std::move(repository)) {
  if (repository_.directory.empty()) {
    return;
  }
  const absl::StatusOr<Origin> origin =
      FindOrigin(repository_, {engine::Deadline::After(std::chrono::seconds(10))});
  if (!origin.ok()) {
    Report(origin.status());
  } else if (!origin->site.empty()) {
    thread_ = engine::Thread("forge", [this] {
      const auto may_continue = [this] {
        return is_stopping_ ? absl::CancelledError("the server is stopping") : absl::OkStatus();
      };
      Report(CheckForge(repository_, {.may_continue = may_continue}));
    });
  }
}

void ForgeCheckAtStart::Report(const absl::StatusOr<std::string>& url) const {
  if (url.ok()) {
    engine::Log(engine::Severity::kInfo, "pull requests can be opened", {{"repository", *url}});
  } else if (!is_stopping_) {
    engine::Log(
        engine::Severity::kWarning, "pull requests cannot be opened",
        {{"setting", repository_.settings.directory}, {"error", engine::MessageOf(url.status())}});
  }
}

}  // namespace api::proposals
