// The REST APIs of GitHub, GitLab, Gitea and Forgejo. The last two have the same one.

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/http_client/rate_limit.h"
#include "api/http_client/uplink.h"
#include "api/policy/proposals/forge.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::proposals {
namespace {

constexpr std::chrono::seconds kForgeCallTime(30);
constexpr std::size_t kMaxForgeAnswerBytes = std::size_t{16} << 20;
constexpr int kPullsPerPage = 50;
constexpr int kPagesOfPulls = 4;

// What a forge calls the parts of a pull request.
struct ForgeWords {
  const char* collection;
  const char* head;
  const char* base;
  const char* body;
  const char* url;
  const char* number;
  const char* head_name;
  const char* head_repository;
  const char* base_repository;
};
constexpr ForgeWords kGitHubWords = {"/pulls",   "head",         "base",
                                     "body",     "html_url",     "number",
                                     "head.ref", "head.repo.id", "base.repo.id"};
constexpr ForgeWords kGitLabWords = {"/merge_requests", "source_branch",     "target_branch",
                                     "description",     "web_url",           "iid",
                                     "source_branch",   "source_project_id", "target_project_id"};

std::string ForgeExplanation(const JsonValue& answer) {
  std::string text;
  for (const char* member : {"message", "errors", "error", "error_description"}) {
    if (const JsonValue& value = ValueAt(answer, member); !value.is_null()) {
      text += ": " + (value.is_string() ? TextAt(value, "") : CanonicalJson(value));
    }
  }
  return text;
}

// Returns whether a pause follows the refusal. GitHub's secondary limit may show only in the text.
bool PauseIfRateLimited(const TransferRequest& request, const TransferAnswer& answer) {
  const bool names_limit = answer.body.find("rate limit") != std::string::npos;
  if (answer.wait == engine::Duration::zero() &&
      (answer.status == 429 || (answer.status == 403 && names_limit))) {
    StartPause(request, kDefaultForgePause);
  }
  return !CheckNotPaused(request).ok();
}

class RestForge final : public ForgeApi {
 public:
  RestForge(const Repository& repository, const Origin& origin, const Limit& limit)
      : settings_(repository.forge),
        origin_(origin),
        limit_(limit),
        words_(is_gitlab() ? kGitLabWords : kGitHubWords),
        project_(is_gitlab() ? "/projects/" + PercentEncode(origin.project)
                             : "/repos/" + PercentEncode(origin.project, "-_./")),
        pulls_(project_ + words_.collection),
        base_(repository.base) {}

  absl::StatusOr<Pulls> WithHead(const std::string& branch) override {
    if (!is_github() && !is_gitlab()) {
      // Gitea cannot filter its list by the head.
      RETURN_IF_ERROR(LearnBase());
      const std::string path =
          pulls_ + "/" + PercentEncode(base_) + "/" + PercentEncode(branch, "-_./");
      ASSIGN_OR_RETURN(const JsonValue found, Call("GET", path, {}, /*may_be_absent=*/true));
      return found.is_null() ? Pulls() : PullsIn(JsonArray(1, found));
    }
    const std::string owner = origin_.project.substr(0, origin_.project.find('/'));
    ASSIGN_OR_RETURN(
        const JsonArray listed,
        List(absl::StrFormat("&%s=%s", words_.head,
                             PercentEncode(is_github() ? owner + ":" + branch : branch))));
    // All empty arrays of Boost.JSON share a table, which `erase` would write to without a lock.
    JsonArray matching;
    for (const JsonValue& pull : listed) {
      if (TextAt(pull, words_.head_name) == branch) {
        matching.push_back(pull);
      }
    }
    return PullsIn(matching);
  }

  // The newest pull requests are read, because a search index lags.
  absl::StatusOr<Pulls> Mentioning(const std::string& text) override {
    Pulls found;
    for (int page = 1; page <= kPagesOfPulls && found.empty(); ++page) {
      ASSIGN_OR_RETURN(const JsonArray listed, List(absl::StrFormat("&page=%d", page)));
      if (listed.empty()) {
        break;
      }
      ASSIGN_OR_RETURN(found, PullsIn(listed));
      std::erase_if(found,
                    [&](const Pull& pull) { return pull.body.find(text) == std::string::npos; });
    }
    return found;
  }

  absl::StatusOr<std::string> Create(const std::string& branch, const std::string& title,
                                     const std::string& body) override {
    RETURN_IF_ERROR(LearnBase());
    // GitLab obeys a line such as `/merge`, and may misjudge where a code block ends.
    static const RE2 quick_action("(?m)^/");
    std::string text = body;
    if (GUARD_AGAINST("forges.quick-actions", is_gitlab())) {
      RE2::GlobalReplace(&text, quick_action, "\u200D/");
    }
    const JsonObject fields{
        {"title", title}, {words_.head, branch}, {words_.base, base_}, {words_.body, text}};
    const absl::StatusOr<JsonValue> created = Call("POST", pulls_, CanonicalJson(fields));
    if (created.ok()) {
      return UrlIn(*created);
    }
    // The branch may have one already, or only the answer was lost.
    const std::optional<Pull> existing = Find(branch).value_or(std::nullopt);
    if (existing && existing->is_open()) {
      return existing->url;
    }
    return created.status();
  }

  absl::Status Close(const Pull& pull) override {
    return Call(is_gitlab() ? "PUT" : "PATCH", pulls_ + "/" + pull.id,
                is_gitlab() ? R"({"state_event":"close"})" : R"({"state":"closed"})")
        .status();
  }

  absl::Status Probe() override { return List("", 1).status(); }

 private:
  bool is_github() const { return origin_.kind == "github"; }
  bool is_gitlab() const { return origin_.kind == "gitlab"; }

  absl::Status Unexpected(const char* what) const {
    return absl::UnavailableError(absl::StrFormat("%s did not answer with %s; check %s",
                                                  origin_.api, what, settings_.kind_name));
  }

  std::string AdviceOn(int status) const {
    if (status / 100 == 3) {
      return "; Halo follows no redirect, so correct the URL of origin";
    }
    if (status == 401) {
      return absl::StrFormat("; check the token in %s", settings_.token_name);
    }
    return status != 403 && status != 404
               ? ""
               : absl::StrFormat("; check %s, and that the token may write pull requests there",
                                 settings_.kind_name);
  }

  // Returns null for a 404 if the thing may be absent.
  absl::StatusOr<JsonValue> Call(const char* method, const std::string& path,
                                 std::optional<std::string_view> body = {},
                                 bool may_be_absent = false) const {
    RETURN_IF_ERROR(limit_.Check());
    ASSIGN_OR_RETURN(const std::string token, ReadForgeToken(settings_));
    const TransferRequest request{
        .url = origin_.api + path,
        .timeout = std::clamp<engine::Duration>(limit_.deadline.Remaining(),
                                                std::chrono::milliseconds(1), kForgeCallTime),
        .max_answer_bytes = kMaxForgeAnswerBytes,
        .headers = {{"Authorization", "Bearer " + token},
                    {"Accept", "application/json"},
                    {"Content-Type", "application/json"}},
        .body = body,
        .rate_limit_scope = origin_.api + "\n" + token};
    const absl::StatusOr<TransferAnswer> answer =
        Uplink("", "", [this] { return limit_.Check().ok(); }).Call(method, request);
    const std::string label = absl::StrFormat("%s %s", method, request.url);
    if (!answer.ok()) {
      RETURN_IF_ERROR(limit_.Check());
      return absl::UnavailableError(label + " failed: " + engine::MessageOf(answer.status()));
    }
    if (answer->status == 404 && may_be_absent) {
      return JsonValue();
    }
    JsonValue json = ParseJson(answer->body).value.value_or(nullptr);
    if (answer->status / 100 != 2) {
      return absl::UnavailableError(absl::StrFormat(
          "%s answered %d%s%s", label, answer->status, SafeMessage(ForgeExplanation(json), token),
          PauseIfRateLimited(request, *answer) ? "; " + engine::MessageOf(CheckNotPaused(request))
                                               : AdviceOn(answer->status)));
    }
    if (json.is_null()) {
      return Unexpected("JSON");
    }
    return json;
  }

  // The newest come first.
  absl::StatusOr<JsonArray> List(const std::string& query, int size = kPullsPerPage) const {
    const char* size_name = is_github() || is_gitlab() ? "per_page" : "limit";
    ASSIGN_OR_RETURN(JsonValue listed, Call("GET", absl::StrFormat("%s?state=all&%s=%d%s", pulls_,
                                                                   size_name, size, query)));
    if (!listed.is_array()) {
      return Unexpected("a list of pull requests");
    }
    return std::move(listed.get_array());
  }

  absl::StatusOr<std::string> UrlIn(const JsonValue& pull) const {
    std::string url = TextAt(pull, words_.url);
    if (!IsHttpUrl(url) || url.size() > kMaxPullUrlBytes) {
      return Unexpected("the URL of a pull request");
    }
    return url;
  }

  // Forgejo lists null for a pull request that it cannot load.
  absl::StatusOr<Pulls> PullsIn(const JsonArray& listed) const {
    Pulls pulls;
    for (const JsonValue& pull : listed) {
      if (pull.is_null() ||
          GUARD_AGAINST("forges.forks", NumberAt(pull, words_.head_repository) !=
                                            NumberAt(pull, words_.base_repository))) {
        continue;
      }
      ASSIGN_OR_RETURN(const std::string url, UrlIn(pull));
      std::string state = TextAt(pull, "merged_at").empty() ? TextAt(pull, "state") : "merged";
      state = state == "closed" || state == "merged" ? state : "open";
      pulls.push_back({url, absl::StrFormat("%.0f", NumberAt(pull, words_.number)), state,
                       TextAt(pull, words_.body)});
    }
    return pulls;
  }

  absl::Status LearnBase() {
    if (base_.empty()) {
      ASSIGN_OR_RETURN(const JsonValue project, Call("GET", project_));
      base_ = TextAt(project, "default_branch");
    }
    return base_.empty() ? Unexpected("a default branch") : absl::OkStatus();
  }

  const ForgeSettings& settings_;
  const Origin& origin_;
  const Limit& limit_;
  const ForgeWords& words_;
  const std::string project_;
  const std::string pulls_;
  std::string base_;
};

}  // namespace

std::unique_ptr<ForgeApi> RestForgeOf(const Repository& repository, const Origin& origin,
                                      const Limit& limit) {
  return std::make_unique<RestForge>(repository, origin, limit);
}

}  // namespace api::proposals
