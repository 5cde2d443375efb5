// Revocations that are repeated after a backup was restored.

#include <filesystem>

#include "api/control/people/cookie.h"
#include "engine/base/bytes.h"
#include "tests/control_plane/people/browser.h"
#include "tests/control_plane/tokens/fixture.h"

namespace plane {
namespace {

class RestoredRevocationTest : public TokenPlane {
 protected:
  void SetUp() override {
    TokenPlane::SetUp();
    Start();
    Must(a().server->Stop());
    std::filesystem::copy(store->data_dir(), PathOf("backup"), kWholeTree);
    Start();
  }

  void Restore(const std::vector<std::string>& env = {}) {
    Must(a().server->Stop());
    std::filesystem::remove_all(store->data_dir());
    std::filesystem::copy(PathOf("backup"), store->data_dir(), kWholeTree);
    Start(env);
  }

  HttpHeaders LogIn() {
    return CookieOf(a().Post("/auth/token", R"({"token":")" + engine::ToHex(kAlice) + "\"}", {}));
  }
  void LogInAndOut() { ASSERT_EQ(a().Post("/auth/logout", "", LogIn()).status, 204); }
  void RevokeSessions() {
    ASSERT_EQ(a().Post("/api/v1/users/alice@example.com/revoke-sessions").status, 204);
  }
  static std::string ValueOf(const HttpHeaders& session) {
    return session[0].second.substr(session[0].second.find('=') + 1);
  }

 private:
  static constexpr auto kWholeTree = std::filesystem::copy_options::recursive;
};
ON_STORES(RestoredRevocationTest, "Files");

TEST_P(RestoredRevocationTest, ARepeatedRevocationRevivesNoSession) {
  LogInAndOut();
  const HttpHeaders session = LogIn();
  EXPECT_EQ(RolesOn(a(), session), R"(["admin"])");
  RevokeSessions();
  // The clock is behind too, so the time of the login cannot decide.
  Restore(ClockOffBy("-1h"));
  EXPECT_EQ(RolesOn(a(), session), kLoggedOut);
  for (int repeat = 0; repeat < 3; ++repeat) {
    RevokeSessions();
    EXPECT_EQ(RolesOn(a(), session), kLoggedOut);
  }
  EXPECT_EQ(RolesOn(a(), LogIn()), R"(["admin"])");
}

TEST_P(RestoredRevocationTest, ASessionFromBeforeTheRevocationIsDeadWhateverItsGeneration) {
  const engine::Timestamp before = engine::SystemClock().Now();
  RevokeSessions();
  api::Cookie cookie = api::OpenCookie(ValueOf(LogIn()), kSessionKey, before).value();
  const auto roles = [&] {
    return RolesOn(a(), {{"Cookie", "halo_session=" + SealCookie(cookie, kSessionKey)}});
  };
  EXPECT_EQ(roles(), R"(["admin"])");
  cookie.issued_nanos = before.micros * 1000;
  EXPECT_EQ(roles(), kLoggedOut);
}

TEST_P(RestoredRevocationTest, ARepeatedRevocationEndsTheAgentsOfALostLogin) {
  // Each logout dates the next login a second later.
  for (int logout = 0; logout < 100; ++logout) {
    LogInAndOut();
  }
  const std::string agent = Agent(ValueOf(LogIn()), "planner");
  EXPECT_EQ(EgressOn(a(), agent).status, 200);
  Restore();
  EXPECT_EQ(Revoke("subject", kAlice).status, 200);
  EXPECT_EQ(EgressOn(a(), agent).status, 403);
  EXPECT_EQ(EgressOn(a(), Agent(ValueOf(LogIn()), "planner")).status, 200);
  Start(ClockOffBy("+200"));
  EXPECT_EQ(EgressOn(a(), Agent(ValueOf(LogIn()), "planner")).status, 200);
}

}  // namespace
}  // namespace plane
