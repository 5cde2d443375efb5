#include "tests/control_plane/devices/calls.h"

namespace plane {
namespace {

class DeviceTest : public Plane {};
ON_BOTH_STORES(DeviceTest);

TEST_P(DeviceTest, C04C05EnrollmentAndRevocationHoldOnTheOtherReplicaAtOnce) {
  StartTwo();
  const Device device = Enroll(kCarol);
  EXPECT_EQ(AskRing(b(), device.token).body,
            R"({"ring":"canary","subject":"carol@example.com","groups":null})");
  EXPECT_EQ(Revoke(b(), device.id).status, 204);
  const Answer refused = AskRing(a(), device.token);
  EXPECT_EQ(refused.Said(), "401 unauthorized");
  EXPECT_EQ(refused.Header("www-authenticate"), "Bearer");
  EXPECT_EQ(SendReport(a(), device.token).status, 401);
  EXPECT_EQ(Revoke(a(), device.id).status, 204);
  EXPECT_EQ(Revoke(a(), "unknown").Said(), "404 device not found");
  EXPECT_EQ(a().Get("/api/v1/devices/unknown").Said(), "404 device not found");
  const Answer audit = a().Get("/api/v1/audit?action=device.revoke");
  EXPECT_EQ(audit.Count("/entries"), 1);
  EXPECT_EQ(audit.At("/entries/0/details/user"), kCarol);
  Start();
  EXPECT_EQ(AskRing(a(), device.token).status, 401);
  EXPECT_EQ(a().Get("/api/v1/devices").At("/0/revoked"), "true");
}

TEST_P(DeviceTest, C06AnExpiredDeviceIsNeverBlocked) {
  flags["device-ttl"] = "1us";
  Start();
  const Device device = Enroll();
  for (int i = 0; i < 20; ++i) {
    const Answer answer = AskRing(a(), device.token);
    EXPECT_EQ(answer.Said(), "401 device enrollment expired: re-enroll");
    EXPECT_EQ(answer.Header("www-authenticate"), "Bearer error=\"invalid_token\"");
  }
  EXPECT_EQ(a().Get("/api/v1/me/devices", As(kAlice)).At("/devices/0/expired"), "true");
  EXPECT_THAT(AskPosture(a()).At("/reason"), HasSubstr("no enrolled device"));
}

TEST_P(DeviceTest, M11TheRingFollowsThePolicy) {
  flags.insert({{"dev-insecure-user", kAlice}, {"dev-insecure-groups", "platform, eng"}});
  Start();
  const Device device =
      DeviceIn(Redeem(a(), a().Post("/api/v1/launch/laptop", "", {}).At("/token")));
  EXPECT_EQ(AskRing(a(), device.token).At("/ring"), "team");
  EXPECT_EQ(AskRing(a(), device.token).At("/groups"), R"(["platform","eng"])");
  Replace("policy/policy.yaml", "{groups: [platform]}", "{}");
  Replace("policy/policy.yaml", "{percent: 5}", "{groups: [platform]}");
  EXPECT_EQ(AskRing(a(), device.token).At("/ring"), "canary");
  EXPECT_TRUE(
      Eventually([this] { return a().Get("/api/v1/devices").At("/0/lastAuth") != "<absent>"; }));
}

TEST_P(DeviceTest, M12PostureNamesTheFirstFault) {
  StartTwo();
  const auto reason = [this] { return AskPosture(b(), "Alice@Example.com").At("/reason"); };
  EXPECT_EQ(AskPosture(b(), "").Said(), "400 subject required (at most 256 bytes)");
  EXPECT_THAT(reason(), HasSubstr("no enrolled device"));
  Device first = Enroll();
  EXPECT_THAT(reason(), HasSubstr("has never reported"));
  Device second = Enroll();
  if (second.id < first.id) {
    std::swap(first, second);
  }
  SendReport(a(), first.token);
  SendReport(a(), second.token);
  EXPECT_THAT(reason(), HasSubstr("posture unknown"));
  portal.clear();
  Start();
  EXPECT_EQ(AskPosture(b()).body, R"({"compliant":true})");
  SendReport(a(), first.token, R"(,"drift":["/etc/a"])");
  EXPECT_THAT(reason(), HasSubstr("device laptop reported drift in /etc/a; if you no longer"));
  EXPECT_EQ(a().Get("/api/v1/me/devices", As(kAlice)).At("/posture/reason"), reason());
  EXPECT_EQ(a().Get("/api/v1/me/devices", As(kCarol)).Count("/devices"), 0);
  Revoke(a(), first.id);
  EXPECT_EQ(AskPosture(b()).At("/compliant"), "true");
  Start(ClockOffBy("+46m"));
  EXPECT_EQ(reason(), "device laptop last reported 46m0s ago");
}

TEST_P(DeviceTest, AViewerMayListButNotRevoke) {
  flags.insert({{"dev-insecure-user", kAlice}, {"dev-insecure-groups", "viewers"}});
  Start();
  EXPECT_EQ(a().Get("/api/v1/capabilities", {}).body,
            R"({"killSwitch":true,"permissions":["read"],"roles":["viewer"]})");
  EXPECT_EQ(a().Get("/api/v1/devices", {}).status, 200);
  EXPECT_EQ(a().Post("/api/v1/devices/x/revoke", "", {}).Said(), "403 admin permission required");
  EXPECT_EQ(a().Get("/api/v1/audit?action=authz.deny").At("/entries/0/details/need"), "admin");
  EXPECT_THAT(a().Get("/metrics").body, HasSubstr("halo_server_authz_denied_total{route="));
  EXPECT_EQ(a().Post("/api/v1/launch/laptop", "", {{"Origin", "null"}}).status, 403);
}

class OldDeviceTest : public Plane {};
ON_STORES(OldDeviceTest, "Files");

TEST_P(OldDeviceTest, AUserRevokesTheRecordOfAReinstalledLaptop) {
  Start();
  const Device old = Enroll();
  const Device current = Enroll();
  const Device foreign = Enroll(kCarol);
  portal.erase("registry");
  Start();
  SendReport(a(), old.token, R"(,"drift":["/etc/a"])");
  SendReport(a(), current.token);
  EXPECT_THAT(AskPosture(a()).At("/reason"), HasSubstr("halo devices revoke --mine " + old.id));
  const auto revoke = [this](const std::string& id) {
    const auto run = Must(support::RunProcess(
        {.argv = {support::Program("halo"), "devices", "revoke", "--mine", id},
         .env = {"HALO_SERVER=" + a().server->url(),
                 "HALO_TOKEN=", "HALO_SESSION=" + SessionValue("Alice@example.com")}},
        engine::Deadline::After(std::chrono::minutes(1))));
    return run.out + run.err;
  };
  EXPECT_THAT(revoke(foreign.id), HasSubstr("404: device not found"));
  EXPECT_EQ(AskRing(a(), foreign.token).status, 200);
  EXPECT_EQ(revoke(old.id), "device " + old.id + " is revoked\n");
  EXPECT_EQ(AskPosture(a()).body, R"({"compliant":true})");
  EXPECT_EQ(a().Post("/api/v1/me/devices/" + old.id + "/revoke", "", Session(kAlice)).status, 204);
  const Answer audit = a().Get("/api/v1/audit?action=device.revoke");
  EXPECT_EQ(audit.Count("/entries"), 1);
  EXPECT_EQ(audit.At("/entries/0/target"), old.id);
}

TEST_P(OldDeviceTest, ARevokedOrExpiredDeviceCountsInNoSum) {
  Start();
  const Device revoked = Enroll();
  for (const std::string& token : {revoked.token, Enroll().token, std::string(kFleetToken)}) {
    SendReport(a(), token, R"(,"ring":"ga","drift":["a"],"experiment":"opus-canary")");
  }
  const auto sums = [this] {
    const Answer fleet = a().Get("/api/v1/fleet?drift=true");
    const Answer releases = a().Get("/api/v1/releases");
    return std::vector{fleet.At("/matched"),
                       fleet.At("/total"),
                       a().Get("/api/v1/fleet").At("/driftHosts"),
                       releases.At("/rings/2/driftHosts"),
                       releases.At("/rings/2/convergence/total"),
                       a().Get("/api/v1/summary").At("/hosts/drift"),
                       a().Get("/api/v1/reach").At("/experiments/opus-canary/hosts")};
  };
  EXPECT_THAT(sums(), testing::Each("3"));
  Revoke(a(), revoked.id);
  EXPECT_THAT(sums(), testing::Each("2"));
  EXPECT_EQ(a().Get("/api/v1/fleet").Count("/hosts"), 3);
  Start(ClockOffBy("+91d"));
  EXPECT_THAT(sums(), testing::Each("1"));
}

class SharedDeviceTest : public Plane {};
ON_STORES(SharedDeviceTest, "Postgres");

TEST_P(SharedDeviceTest, C11AnOutageRefusesDevicesWithoutAPenalty) {
  Start();
  const Device device = Enroll();
  const std::string token = EnrollmentToken();
  TakeStoreAway();
  for (int i = 0; i < 11; ++i) {
    EXPECT_EQ(AskRing(a(), device.token).Said(), "503 state store unavailable");
  }
  EXPECT_EQ(SendReport(a(), device.token).Said(), "503 state store unavailable");
  EXPECT_EQ(Redeem(a(), token).status, 503);
  EXPECT_EQ(AskPosture(a()).At("/reason"),
            "device registry unavailable: posture unknown; retry shortly");
  EXPECT_NE(a().Get("/api/v1/devices").Header("x-halo-stale"), "");
  BringStoreBack();
  EXPECT_EQ(AskRing(a(), device.token).status, 200);
  EXPECT_EQ(Redeem(a(), token).status, 200);
}

}  // namespace
}  // namespace plane
