#include "tests/control_plane/requests/forge_server.h"

#include <fstream>

#include <absl/strings/str_format.h>

#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/identity/base64.h"

namespace plane {
namespace {

api::Response ForgeRefusal(int status, const std::string& message) {
  return api::JsonResponse(status, api::CanonicalJson(api::JsonObject{{"message", message}}));
}

}  // namespace

ForgeServer::ForgeServer(const ForgeManner& manner, const Forge& forge)
    : manner_(manner), forge_(forge) {
  using api::Method;
  std::string pattern;
  for (char name = 'a'; name < 'k'; ++name) {
    absl::StrAppendFormat(&pattern, "/{%c}", name);
    for (const Method method : {Method::kGet, Method::kPost, Method::kPut, Method::kPatch}) {
      router_.Handle(method, pattern, [this](const api::RequestPtr& request, api::Responder reply) {
        engine::MutexLock lock(mutex_);
        reply.Answer(Answer(*request));
      });
    }
  }
  url_ = "http://" + transport_.Listen("127.0.0.1:0", router_).value();
  transport_.Start();
}

std::string ForgeServer::UrlOf(std::size_t number) const {
  const char* word = Is("github") ? "pull" : Is("gitlab") ? "-/merge_requests" : "pulls";
  return absl::StrFormat("%s/%s/%s/%d", url_, manner_.project, word, number);
}

ForgeServer::State ForgeServer::state() const {
  engine::MutexLock lock(mutex_);
  return state_;
}

void ForgeServer::Change(const std::function<void(State&)>& change) {
  engine::MutexLock lock(mutex_);
  change(state_);
}

api::Response ForgeServer::Answer(const api::Request& request) {
  const std::string path(request.path());
  const std::string credential(request.Header("Authorization").value_or(""));
  ++state_.requests;
  state_.credentials += credential.empty() ? 0 : 1;
  if (!state_.redirects_to.empty()) {
    return ForgeRefusal(301, "Moved Permanently")
        .With("Location", state_.redirects_to + std::string(request.target()));
  }
  if (const std::string git = CloneUrl().substr(url_.size()); path.starts_with(git)) {
    const std::string login = absl::StrFormat("%s:%s", manner_.git_user, state_.token);
    return credential == "Basic " + api::EncodeBase64(login)
               ? AnswerGit(request, path.substr(git.size()))
               : api::TextResponse(401, "Unauthorized").With("WWW-Authenticate", "Basic realm=git");
  }
  if (credential != "Bearer " + state_.token) {
    return ForgeRefusal(401, "access token does not exist: " + credential);
  }
  if (state_.refusal) {
    ++state_.refused;
    return *state_.refusal;
  }
  if (state_.is_api_down) {
    return api::TextResponse(502, "<html>Bad Gateway</html>");
  }
  if (path == manner_.api_path) {
    return api::JsonResponse(200, R"({"default_branch":"main"})");
  }
  const std::string pulls =
      std::string(manner_.api_path) + (Is("gitlab") ? "/merge_requests" : "/pulls");
  if (!path.starts_with(pulls)) {
    return ForgeRefusal(404, "Not Found");
  }
  if (request.method() == api::Method::kGet) {
    return AnswerRead(request, path.substr(pulls.size()));
  }
  const api::JsonValue fields = api::ParseJson(request.body()).value.value();
  if (request.method() == api::Method::kPost && path == pulls) {
    return AnswerCreate(fields);
  }
  if (request.method_name() != (Is("gitlab") ? "PUT" : "PATCH") ||
      request.body() != (Is("gitlab") ? R"({"state_event":"close"})" : R"({"state":"closed"})")) {
    return ForgeRefusal(405, "Method Not Allowed");
  }
  const std::size_t number = std::stoul(path.substr(pulls.size() + 1));
  state_.pulls.at(number - 1).is_open = false;
  return api::JsonResponse(Is("github") || Is("gitlab") ? 200 : 201,
                           api::CanonicalJson(Shown(number)));
}

api::Response ForgeServer::AnswerGit(const api::Request& request, const std::string& path) const {
  const std::string input = forge_.Run("printf %s \"$PWD/input\"");
  std::ofstream(input, std::ios::binary) << request.body();
  const std::string output = forge_.Run(absl::StrFormat(
      "GIT_PROJECT_ROOT=$PWD GIT_HTTP_EXPORT_ALL=1 REMOTE_USER=halo PATH_INFO=/remote%s "
      "REQUEST_METHOD=%s QUERY_STRING=%s CONTENT_TYPE=%s HTTP_CONTENT_ENCODING=%s "
      "git http-backend < input",
      path, request.method_name(), api::ShellWord(request.query()),
      api::ShellWord(request.Header("Content-Type").value_or("")),
      api::ShellWord(request.Header("Content-Encoding").value_or(""))));
  api::Response response = api::TextResponse(200, output.substr(output.find("\r\n\r\n") + 4));
  const std::size_t type = output.find("application/");
  response.content_type = output.substr(type, output.find('\r', type) - type);
  return response;
}

api::Response ForgeServer::AnswerRead(const api::Request& request, const std::string& path) const {
  const bool is_gitea = Is("gitea") || Is("forgejo");
  api::JsonArray listed;
  if (Is("forgejo")) {
    listed.emplace_back(nullptr);
  }
  for (std::size_t number = state_.pulls.size(); number > 0; --number) {
    const Pull& pull = state_.pulls[number - 1];
    if (is_gitea && !pull.is_fork && path == "/" + pull.base + "/" + pull.head) {
      return api::JsonResponse(200, api::CanonicalJson(Shown(number)));
    }
    const auto head = request.Query(Is("gitlab") ? "source_branch" : "head");
    if ((pull.is_open || request.Query("state") == "all") &&
        (is_gitea || !head || *head == (Is("github") ? "acme:" : "") + pull.head)) {
      listed.emplace_back(Shown(number));
    }
  }
  if (!path.empty()) {
    return ForgeRefusal(404, "The target couldn't be found.");
  }
  return api::JsonResponse(
      200, request.Query("page").value_or("1") == "1" ? api::CanonicalJson(listed) : "[]");
}

api::Response ForgeServer::AnswerCreate(const api::JsonValue& fields) {
  const Pull pull{api::TextAt(fields, Is("gitlab") ? "source_branch" : "head"),
                  api::TextAt(fields, Is("gitlab") ? "target_branch" : "base"),
                  api::TextAt(fields, Is("gitlab") ? "description" : "body")};
  if (pull.head.empty() || pull.base.empty() || api::TextAt(fields, "title").empty()) {
    return ForgeRefusal(422, "a field is missing");
  }
  for (const Pull& other : state_.pulls) {
    if (other.head == pull.head && other.is_open && !other.is_fork) {
      return api::JsonResponse(manner_.duplicate_status, manner_.duplicate_answer);
    }
  }
  state_.pulls.push_back(pull);
  state_.is_api_down = std::exchange(state_.loses_next_answer, false);
  return state_.is_api_down
             ? api::TextResponse(502, "<html>Bad Gateway</html>")
             : api::JsonResponse(201, api::CanonicalJson(Shown(state_.pulls.size())));
}

api::JsonObject ForgeServer::Shown(std::size_t number) const {
  const Pull& pull = state_.pulls[number - 1];
  const int source = pull.is_fork ? 8 : 7;
  const std::string text =
      Is("gitlab")
          ? absl::StrFormat(R"({"id":900,"iid":%d,"web_url":"%s","state":"%s","merged_at":null,)"
                            R"("source_branch":"%s","source_project_id":%d,"target_project_id":7})",
                            number, UrlOf(number), pull.is_open ? "opened" : "closed", pull.head,
                            source)
          : absl::StrFormat(
                R"({"id":900,"number":%d,"html_url":"%s","state":"%s","merged_at":null,)"
                R"("head":{"ref":"%s","repo":{"id":%d}},"base":{"repo":{"id":7}}})",
                number, UrlOf(number), pull.is_open ? "open" : "closed", pull.head, source);
  api::JsonObject shown = api::ParseJson(text).value.value().as_object();
  shown[Is("gitlab") ? "description" : "body"] = pull.body;
  return shown;
}

}  // namespace plane
