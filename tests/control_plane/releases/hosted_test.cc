// A stand-in adds the tokens, logins and limits of hosted registries to a real one.

#include <atomic>

#include "api/identity/base64.h"
#include "tests/control_plane/portal/web_server.h"
#include "tests/control_plane/releases/docker_registry.h"

namespace plane {
namespace {

class HostedRegistryTest : public Plane {
 protected:
  void SetUp() override {
    Plane::SetUp();
    portal["registry"] = front_.address() + "/acme/halos";
    flags["release-cache-ttl"] = "0";
    registry.Publish({});
  }

  // Returns the error of the ring `ga`, or else its `seq`.
  std::string ReadRing() {
    const Answer list = a().Get("/api/v1/releases");
    return list.At(list.At("/rings/2/error") == "<absent>" ? "/rings/2/seq" : "/rings/2/error");
  }

  void LogInWith(const std::string& password) {
    portal["registryUser"] = "robot";
    portal["registryPasswordFile"] = Write("password", password + "\n");
  }

  enum class Login { kNone, kAtTokenService, kBasic };

  DockerRegistry registry;
  std::atomic<Login> login = Login::kNone;
  std::atomic<int> valid_token = 1;
  std::atomic<int> token_seconds = 3600;
  std::atomic<int> dead_token_status = 401;
  std::atomic<bool> is_limited = false;
  std::atomic<bool> knows_head = true;
  // These count requests to the registry.
  std::atomic<int> requests = 0;
  std::atomic<int> pulls = 0;
  std::atomic<int> dead_tokens = 0;

 private:
  static bool HasLogin(const api::Request& request) {
    return request.Header("Authorization") == "Basic " + api::EncodeBase64("robot:right");
  }

  api::Response Issue(const api::Request& request) const {
    if (login == Login::kAtTokenService && !HasLogin(request)) {
      return api::TextResponse(401, "");
    }
    const api::JsonObject token = {{"token", std::to_string(valid_token)},
                                   {"expires_in", token_seconds.load()}};
    return api::JsonResponse(200, api::CanonicalJson(token));
  }

  api::Response Serve(const api::Request& request) {
    ++requests;
    if (login == Login::kBasic && !HasLogin(request)) {
      return api::TextResponse(401, "").With("WWW-Authenticate", "Basic realm=\"registry\"");
    }
    if (login != Login::kBasic &&
        request.Header("Authorization") != "Bearer " + std::to_string(valid_token)) {
      const bool has_token = request.Header("Authorization").has_value();
      dead_tokens += has_token ? 1 : 0;
      if (has_token && dead_token_status != 401) {
        return api::TextResponse(dead_token_status, "");
      }
      return api::TextResponse(401, "").With("WWW-Authenticate",
                                             "Bearer realm=\"" + tokens_.url() + "/token\"");
    }
    if (is_limited) {
      return api::TextResponse(429, "").With("Retry-After", "3600");
    }
    const bool is_head = request.method() == api::Method::kHead;
    if (is_head && !knows_head) {
      return api::TextResponse(405, "");
    }
    const std::string path(request.path());
    pulls += !is_head && path.find("/manifests/") != std::string::npos ? 1 : 0;
    const std::string& url = registry.repository_url();
    const auto real =
        Must(support::HttpClient(url.substr(0, url.find("/v2/")))
                 .Get(path, {{"Accept", "application/vnd.oci.image.manifest.v1+json"}}));
    return api::TextResponse(real.status, real.body)
        .With("Docker-Content-Digest", real.Header("docker-content-digest"));
  }

  WebServer tokens_{[this](const api::Request& request) { return Issue(request); }};
  WebServer front_{[this](const api::Request& request) { return Serve(request); }};
};
ON_STORES(HostedRegistryTest, "Files");

TEST_P(HostedRegistryTest, ATokenThatGets400Or403IsReplaced) {
  Start();
  ASSERT_EQ(ReadRing(), "10");
  for (const int status : {400, 403}) {
    dead_token_status = status;
    ++valid_token;
    registry.Publish({.seq = status});
    EXPECT_EQ(ReadRing(), std::to_string(status));
  }
}

TEST_P(HostedRegistryTest, ATokenIsNotSentAtTheEndOfItsLife) {
  token_seconds = 1;
  Start();
  ASSERT_EQ(ReadRing(), "10");
  ++valid_token;
  EXPECT_EQ(ReadRing(), "10");
  EXPECT_EQ(dead_tokens.load(), 0);
}

TEST_P(HostedRegistryTest, AManifestIsPulledOnceAndRetryAfterIsHeeded) {
  Start();
  for (int i = 0; i < 3; ++i) {
    ASSERT_EQ(ReadRing(), "10");
  }
  EXPECT_EQ(pulls.load(), 2);  // These are the pointer and its release.
  registry.Publish({.seq = 11});
  EXPECT_EQ(ReadRing(), "11");
  EXPECT_EQ(pulls.load(), 3);
  knows_head = false;
  registry.Publish({.seq = 12});
  EXPECT_EQ(ReadRing(), "12");

  is_limited = true;
  requests = 0;
  for (int i = 0; i < 3; ++i) {
    EXPECT_THAT(ReadRing(), HasSubstr("asked for a pause"));
  }
  EXPECT_EQ(requests.load(), 1);
}

TEST_P(HostedRegistryTest, TheLoginOpensATokenServiceOrTheRegistryAndItsFileIsReadAgain) {
  LogInWith("right");
  Start();
  for (const Login wanted : {Login::kAtTokenService, Login::kBasic}) {
    login = wanted;
    LogInWith("wrong");
    EXPECT_THAT(ReadRing(), HasSubstr("; check registryUser and registryPasswordFile"));
    LogInWith("right");
    EXPECT_EQ(ReadRing(), "10");
  }
}

}  // namespace
}  // namespace plane
