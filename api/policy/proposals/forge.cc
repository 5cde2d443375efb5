#include "api/policy/proposals/forge.h"

#include <re2/re2.h>

#include "api/common/json_path.h"
#include "api/http_client/rate_limit.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::proposals {
namespace {

class GhForge final : public ForgeApi {
 public:
  GhForge(const Repository& repository, const Origin& origin, const Limit& limit)
      : repository_(repository), origin_(origin), limit_(limit) {}

  absl::StatusOr<Pulls> WithHead(const std::string& branch) override {
    ASSIGN_OR_RETURN(Pulls pulls, List("--head", branch, "url,body,state,isCrossRepository"));
    std::erase_if(pulls, [&](const Pull& pull) {
      return !pull.body.empty() && pull.body.find(branch) == std::string::npos;
    });
    return pulls;
  }

  absl::StatusOr<Pulls> Mentioning(const std::string& text) override {
    return List("--search", text + " in:body", "url,body");
  }

  absl::StatusOr<std::string> Create(const std::string& branch, const std::string& title,
                                     const std::string& body) override {
    std::vector<std::string> create = {"create", "--title", title, "--body",
                                       body,     "--head",  branch};
    if (!repository_.base.empty()) {
      create.insert(create.end(), {"--base", repository_.base});
    }
    absl::StatusOr<std::string> output = Run(create);
    // The forge refuses a second open pull request for a branch, and gh then names the first.
    static const RE2 existing(R"(already exists:? (https?://\S+))");
    if (std::string url; RE2::PartialMatch(engine::MessageOf(output.status()), existing, &url)) {
      return url;
    }
    if (output.ok() && (output->empty() || output->size() > kMaxPullUrlBytes)) {
      return absl::UnavailableError("gh pr create did not print a URL");
    }
    return output;
  }

  absl::Status Close(const Pull& pull) override { return Run({"close", pull.id}).status(); }

  absl::Status Probe() override { return Run({"list", "--json", "url", "--limit", "1"}).status(); }

 private:
  absl::StatusOr<std::string> Run(std::vector<std::string> arguments) const {
    arguments.insert(arguments.begin(), {"gh", "pr"});
    // By itself gh prefers a remote named `upstream`. It refuses a name that has no host.
    ProgramExtras extras;
    if (GUARD_AGAINST("forges.gh-repository", !origin_.project.empty())) {
      extras.variables = {"GH_REPO=" + OriginOfUrl(origin_.site).host + "/" + origin_.project};
    }
    const TransferRequest calls{.url = origin_.site, .rate_limit_scope = "gh " + origin_.site};
    RETURN_IF_ERROR(CheckNotPaused(calls));
    auto output = RunProgram(repository_.directory, std::move(arguments), limit_, extras);
    // gh shows GitHub's message, but not its headers.
    static const RE2 rate_limit("(API|secondary) rate limit");
    if (RE2::PartialMatch(engine::MessageOf(output.status()), rate_limit)) {
      StartPause(calls, kDefaultForgePause);
    }
    return output;
  }

  absl::StatusOr<Pulls> List(const char* filter, const std::string& value,
                             const char* fields) const {
    ASSIGN_OR_RETURN(const std::string output, Run({"list", "--state", "all", filter, value,
                                                    "--json", fields, "--limit", "20"}));
    const JsonValue listed = ParseJson(output).value.value_or(nullptr);
    if (!listed.is_array()) {
      return absl::UnavailableError("gh pr list did not print a list");
    }
    Pulls pulls;
    for (const JsonValue& found : listed.get_array()) {
      if (!FlagAt(found, "isCrossRepository")) {
        pulls.push_back({TextAt(found, "url"), TextAt(found, "url"),
                         engine::LowerCase(TextOr(found, "state", "open")), TextAt(found, "body")});
      }
    }
    return pulls;
  }

  const Repository& repository_;
  const Origin& origin_;
  const Limit& limit_;
};

}  // namespace

absl::StatusOr<std::optional<Pull>> ForgeApi::Find(const std::string& branch) {
  ASSIGN_OR_RETURN(const Pulls pulls, WithHead(branch));
  if (pulls.empty()) {
    return std::optional<Pull>();
  }
  const auto open = std::ranges::find_if(pulls, &Pull::is_open);
  return std::optional<Pull>(open == pulls.end() ? pulls.front() : *open);
}

std::unique_ptr<ForgeApi> ForgeOf(const Repository& repository, const Origin& origin,
                                  const Limit& limit) {
  if (origin.api.empty()) {
    return std::make_unique<GhForge>(repository, origin, limit);
  }
  return RestForgeOf(repository, origin, limit);
}

}  // namespace api::proposals
