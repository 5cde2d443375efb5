// The routes about a user work whatever her id is, and however many groups she has.

#include "tests/control_plane/devices/calls.h"
#include "tests/control_plane/scim/fixture.h"

namespace plane {
namespace {

class UserRoutesTest : public ScimPlane {
 protected:
  Device EnrollWith(const HttpHeaders& session) {
    return DeviceIn(Redeem(a(), a().Post("/api/v1/launch/laptop", "", session).At("/token")));
  }
};
ON_STORES(UserRoutesTest, "Files");

TEST_P(UserRoutesTest, AUserCalledEraseCanBeShownAndLoggedOut) {
  Start();
  const HttpHeaders session = Session("erase");
  EXPECT_EQ(a().Get("/api/v1/me", session).status, 200);
  EXPECT_EQ(a().Get("/api/v1/users/erase").At("/id"), "erase");
  EXPECT_EQ(a().Post("/api/v1/users/erase/revoke-sessions").status, 204);
  EXPECT_EQ(a().Get("/api/v1/me", session).status, 401);
}

TEST_P(UserRoutesTest, NamedGroupsComeFirst) {
  Start();
  const HttpHeaders session = Session(kAlice, {"z", "viewers", "a", "platform"});
  const std::string ordered = R"(["viewers","platform","z","a"])";
  EXPECT_EQ(AskRing(a(), EnrollWith(session).token).At("/groups"), ordered);
  EXPECT_EQ(a().Get("/api/v1/me", session).At("/groups"), ordered);
  EXPECT_EQ(a().Get("/api/v1/devices").At("/0/groups"), ordered);
  EXPECT_EQ(a().Get("/api/v1/users/alice@example.com").At("/groups"), ordered);
  const std::string query = "?user=al&groups=z,viewers,a,platform";
  EXPECT_EQ(a().Get("/api/v1/whoami" + query).At("/groups"), ordered);
  EXPECT_EQ(a().Get("/api/v1/toggles" + query).At("/preview/subject/groups"), ordered);
}

TEST_P(UserRoutesTest, AnswersToGatewaysAndDevicesStayUnder64KiB) {
  flags["scim-authoritative"] = "";
  Start();
  const std::string id = ProvisionUser(a(), kAlice);
  for (int i = 0; i < 270; ++i) {
    ProvisionGroup(a(), std::to_string(i) + std::string(250, 'x'), {id});
  }
  ProvisionGroup(a(), "platform", {id});
  for (const Answer& answer :
       {AskDirectory(a()), AskRing(a(), EnrollWith(Session(kAlice)).token)}) {
    EXPECT_EQ(answer.At("/groups/0"), "platform");
    EXPECT_GT(answer.Count("/groups"), 200);
    EXPECT_LT(answer.body.size(), 65'536U);
  }
  const Answer user = a().Get("/api/v1/users/alice@example.com");
  EXPECT_EQ(user.At("/directory/groups/0"), "platform");
  EXPECT_EQ(user.Count("/directory/groups"), 271);
}

}  // namespace
}  // namespace plane
