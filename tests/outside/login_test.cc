#include "tests/control_plane/people/browser.h"
#include "tests/outside/outside.h"

namespace plane {
namespace {

class RealProviderTest : public Plane {
 protected:
  void StartProvider(const std::string& claims_in) {
    constexpr char kSecret[] = "a secret with + % : and & that is long enough";
    provider_ =
        Must(support::Process::Start({{"node", outside::Path("login.mjs"), kSecret, claims_in}}));
    const std::string line = Must(provider_->WaitForLine("issuing as ", deadline_));
    issuer_ = line.substr(line.find("http"));
    portal["oidcClientSecretFile"] = Write("secret", kSecret);
    Replace("policy/halos.yaml",
            "identity:", "identity:\n  clientID: client_secret_basic\n  issuer: " + issuer_);
  }

  // Begins on one replica, follows the provider's redirects, and finishes on the other.
  std::string RolesAfterLogin() {
    const Answer begun = a().Get("/auth/login", {});
    std::string url = begun.Header("location");
    const std::string jar = Write("jar", "");
    while (url.starts_with(issuer_)) {
      url = Must(support::RunProcess({{"curl", "-s", "--noproxy", "*", "-b", jar, "-c", jar, "-o",
                                       PathOf("page"), "-w", "%{redirect_url}", url}},
                                     deadline_))
                .out;
    }
    const Answer done = b().Get(url.substr(url.find("/auth/callback")), CookieOf(begun));
    return done.status == 302 ? RolesOn(a(), CookieOf(done)) : done.Said();
  }

 private:
  const engine::Deadline deadline_ = engine::Deadline::After(std::chrono::minutes(2));
  std::unique_ptr<support::Process> provider_;
  std::string issuer_;
};
ON_BOTH_STORES(RealProviderTest);

TEST_P(RealProviderTest, EveryKindOfClientLogsIn) {
  if (!outside::Has("oidc-provider")) {
    GTEST_SKIP() << outside::kMissing;
  }
  StartProvider(GetParam() == "Files" ? "userinfo" : "token");
  StartTwo();
  EXPECT_EQ(RolesAfterLogin(), R"(["operator"])");
  Replace("policy/halos.yaml", "_basic", "_post");
  EXPECT_EQ(RolesAfterLogin(), R"(["operator"])");
  portal.erase("oidcClientSecretFile");
  Start();
  EXPECT_EQ(RolesAfterLogin(), "401 code exchange failed");
  Replace("policy/halos.yaml", "client_secret_post", "none");
  EXPECT_EQ(RolesAfterLogin(), R"(["operator"])");
}

}  // namespace
}  // namespace plane
