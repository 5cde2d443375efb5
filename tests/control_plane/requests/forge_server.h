// ForgeServer: a stand-in on loopback for the REST API of one forge, and for its git over HTTP.

#pragma once

#include "api/common/json.h"
#include "api/http/router.h"
#include "api/http/transport.h"
#include "engine/base/mutex.h"
#include "tests/control_plane/requests/forge.h"

namespace plane {

// How the forges differ, by their documents.
struct ForgeManner {
  const char* kind;
  const char* project;
  const char* api_path;
  const char* git_user;
  int duplicate_status;
  const char* duplicate_answer;
};
inline constexpr ForgeManner kForgeManners[] = {
    {"github", "acme/policy", "/api/v3/repos/acme/policy", "x-access-token", 422,
     R"({"message":"Validation Failed","errors":[{"message":"A pull request already exists"}]})"},
    {"gitlab", "acme/ai/policy", "/api/v4/projects/acme%2Fai%2Fpolicy", "oauth2", 409,
     R"({"message":["Another open merge request already exists for this source branch: !1"]})"},
    {"gitea", "acme/policy", "/api/v1/repos/acme/policy", "oauth2", 409,
     R"({"message":"pull request already exists for these targets"})"},
    {"forgejo", "acme/policy", "/api/v1/repos/acme/policy", "oauth2", 409,
     R"({"message":"pull request already exists for these targets"})"}};

// Thread-safe.
class ForgeServer {
 public:
  struct Pull {
    std::string head;
    std::string base = "main";
    std::string body = {};
    bool is_open = true;
    bool is_fork = false;
  };
  struct State {
    std::string token = "first-hunter2";
    std::vector<Pull> pulls = {};
    bool loses_next_answer = false;  // After the next creation the API is down.
    bool is_api_down = false;
    std::string redirects_to = {};
    std::optional<api::Response> refusal = {};  // It answers every call of the API.
    int refused = 0;
    int requests = 0;
    int credentials = 0;  // It counts the requests with an Authorization header.
  };

  // It serves the remote of `forge`, which must outlive it.
  ForgeServer(const ForgeManner& manner, const Forge& forge);
  ~ForgeServer() { transport_.Stop(); }

  const std::string& url() const { return url_; }
  std::string CloneUrl() const { return url_ + "/" + manner_.project + ".git"; }
  // The first pull request has number 1.
  std::string UrlOf(std::size_t number) const;
  State state() const;
  void Change(const std::function<void(State&)>& change);

 private:
  bool Is(std::string_view kind) const { return kind == manner_.kind; }
  api::Response Answer(const api::Request& request) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  api::Response AnswerGit(const api::Request& request, const std::string& path) const;
  api::Response AnswerRead(const api::Request& request, const std::string& path) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  api::Response AnswerCreate(const api::JsonValue& fields) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  api::JsonObject Shown(std::size_t number) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const ForgeManner& manner_;
  const Forge& forge_;
  mutable engine::Mutex mutex_;
  State state_ ABSL_GUARDED_BY(mutex_);
  api::Router router_;
  api::Transport transport_{api::TransportOptions()};
  std::string url_;
};

}  // namespace plane
