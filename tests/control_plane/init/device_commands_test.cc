// `halo devices`: names, filters and reasons.

#include "tests/control_plane/init/fixture.h"

namespace plane::setting_up {
namespace {

class DeviceCommandsTest : public AsUser {
 protected:
  std::string EnrollHost(const std::string& hostname, const std::string& user = kAlice) {
    const Device device = Enroll(user);
    const std::string report = api::CanonicalJson(api::JsonObject{{"hostname", hostname}});
    EXPECT_EQ(a().Post("/api/v1/fleet/report", report, Bearer(device.token)).status, 204);
    return device.id;
  }
  int Revoked() { return a().Get("/api/v1/devices?state=revoked").Count(); }
};
ON_STORES(DeviceCommandsTest, "Files");

TEST_P(DeviceCommandsTest, ADeviceIsNamedByItsHostOrAPrefixOfItsId) {
  StartAndLogIn();
  const std::string old = EnrollHost("Alice's MacBook");
  const std::string other = EnrollHost("lap-2");
  EXPECT_THAT(Sh("halo devices show LAP-2"), HasSubstr(other));
  EXPECT_THAT(Sh("halo devices show " + old.substr(0, 8)), HasSubstr("Alice's MacBook"));
  for (const std::string& name : {old.substr(0, 3), std::string("lap"), std::string("''")}) {
    EXPECT_THAT(Sh("halo devices revoke " + name), HasSubstr(" error: "));
  }
  EXPECT_EQ(Revoked(), 0);
  const std::string revoke = "halo devices revoke \"Alice's MacBook\" --reason 'left on a \"bus\"'";
  EXPECT_EQ(Sh(revoke), "0 device " + old + " is revoked\n");
  EXPECT_EQ(Sh(revoke), "0 device " + old + " is revoked\n");
  EXPECT_THAT(a().Get("/api/v1/audit?action=device.revoke").body,
              HasSubstr(R"("reason":"left on a \"bus\"")"));
  const std::string again = EnrollHost("Alice's MacBook");
  EXPECT_EQ(Sh(revoke), "0 device " + again + " is revoked\n");
}

TEST_P(DeviceCommandsTest, AnAmbiguousNameIsRefusedWithItsCandidates) {
  StartAndLogIn();
  const std::string hers = EnrollHost("laptop");
  const std::string other = EnrollHost("laptop", kCarol);
  EXPECT_THAT(Sh("halo devices revoke laptop"),
              testing::AllOf(StartsWith("1 error: laptop fits 2 devices"),
                             HasSubstr(hers + "  laptop  alice@"), HasSubstr(other)));
  EXPECT_THAT(Sh("$ALICE halo devices revoke laptop"), HasSubstr("add --mine"));
  EXPECT_THAT(Sh("$ALICE halo devices revoke --mine " + other.substr(0, 8)), HasSubstr("404"));
  EXPECT_EQ(Revoked(), 0);
  EXPECT_EQ(Sh("$ALICE halo devices revoke --mine laptop"), "0 device " + hers + " is revoked\n");
}

TEST_P(DeviceCommandsTest, FiltersAndATerminalAddHostNamesButAPipeKeepsItsColumns) {
  StartAndLogIn();
  const std::string id = EnrollHost("lap-1");
  const Answer listed = a().Get("/api/v1/devices");
  EXPECT_EQ(listed.At("/0/hostname"), "<absent>");
  EXPECT_EQ(Sh("halo devices | tr -s ' '"),
            "0 ID USER STATE ENROLLED LAST SEEN\n" + id + " alice@example.com active " +
                listed.At("/0/createdAt") + " " + listed.At("/0/lastSeen") + "\n");
  EXPECT_EQ(Sh("halo devices -o json"), "0 " + listed.At("") + "\n");
  EXPECT_THAT(OnTerminal(InShell("halo devices")).Until("exit 0."), HasSubstr("  lap-1  "));

  a().Post("/api/v1/devices/" + EnrollHost("lap-2", kCarol) + "/revoke");
  const auto hosts = [this](const std::string& filters) {
    return Sh("halo devices " + filters + " | awk 'NR > 1 { print $2 }' | xargs");
  };
  EXPECT_EQ(hosts("--wide"), "0 lap-1 lap-2\n");
  EXPECT_EQ(hosts("list --user Alice@Example.com"), "0 lap-1\n");
  EXPECT_EQ(hosts("--state revoked"), "0 lap-2\n");
  EXPECT_EQ(hosts("list --search 'LAP carol'"), "0 lap-2\n");
  EXPECT_EQ(hosts("--user alice --state active"), "0 \n");
}

TEST_P(DeviceCommandsTest, ATerminalGetsAgesAndColour) {
  StartAndLogIn();
  EnrollHost("lap-1");
  EXPECT_THAT(OnTerminal(InShell("halo devices")).Until("exit 0."),
              testing::AllOf(HasSubstr(" ago"), HasSubstr("\x1b[32mactive")));
}

}  // namespace
}  // namespace plane::setting_up
