#include <cstring>
#include <future>

#include "tests/control_plane/devices/calls.h"
#include "tests/control_plane/kills/client.h"
#include "tests/control_plane/people/browser.h"
#include "tests/control_plane/scim/fixture.h"

namespace plane {
namespace {

constexpr char kInactiveSubject[] = R"({"active":false})";

class ScimAccessTest : public ScimPlane {
 protected:
  struct Belongings {
    HttpHeaders session;
    std::string device, enrollment;
  };
  Belongings Equip(const std::string& user, const std::vector<std::string>& groups = {}) {
    const HttpHeaders session = Session(user, groups);
    const auto launch = [&] { return a().Post("/api/v1/launch/laptop", "", session).At("/token"); };
    return {session, DeviceIn(Redeem(a(), launch())).token, launch()};
  }
  // Returns the statuses of the session, the device and the enrollment token on b().
  std::string Try(const Belongings& has) {
    return std::to_string(b().Get("/api/v1/me", has.session).status) + " " +
           std::to_string(AskRing(b(), has.device).status) + " " +
           std::to_string(Redeem(b(), has.enrollment).status);
  }
};
ON_BOTH_STORES(ScimAccessTest);

TEST_P(ScimAccessTest, C54ADeactivationOnAEndsEverythingOnB) {
  StartTwo();
  const std::string user = "Users/" + ProvisionUser(a(), kAlice);
  const Belongings alice = Equip("Alice@Example.com");
  const Belongings similar = Equip("a.lice@example.com");
  KillWatch watch(b(), kDeviceList, alice.device);
  Verified(watch.Next());
  ScimPatch(a(), user, kDeactivate);
  EXPECT_EQ(Try(alice), "401 401 401");
  EXPECT_EQ(AskDirectory(b()).body, kInactiveSubject);
  EXPECT_EQ(Try(similar), "200 200 200");
  EXPECT_EQ(b().Post("/api/v1/launch/laptop", "", As(kAlice)).Said(), "403 " + kTurnedAway);
  EXPECT_EQ(b().Post("/api/v1/experiments/opus-canary/kill", kReason, As(kAlice)).status, 200);
  ScimPatch(a(), user, kReactivate);
  ASSERT_EQ(Try(alice), "401 401 401");
  EXPECT_TRUE(watch.EndsWithoutEvent());
  EXPECT_EQ(AskRing(b(), Enroll().token).status, 200);
}

TEST_P(ScimAccessTest, GV5ARenameOrDeletionEndsTheOldNameAndFreesIt) {
  StartTwo();
  const std::string user = "Users/" + ProvisionUser(a(), "old");
  const Belongings respelled = Equip("old");
  const Belongings renamed = Equip("old");
  const Belongings deleted = Equip("new");
  const Belongings born_inactive = Equip("late");
  Scim(a(), "PUT", user, R"({"userName":"OLD"})");
  EXPECT_EQ(Try(respelled), "200 200 200");
  Scim(a(), "PUT", user, R"({"userName":"new"})");
  EXPECT_EQ(Try(renamed), "401 401 401");
  ProvisionUser(b(), "old");
  Scim(a(), "DELETE", user);
  EXPECT_EQ(Try(deleted), "401 401 401");
  ProvisionUser(b(), "new");
  ScimPatch(a(), "Users/" + ProvisionUser(a(), "late", R"(,"active":false)"), kReactivate);
  EXPECT_EQ(Try(born_inactive), "401 401 401");
}

TEST_P(ScimAccessTest, WhatALeaverGotUnderAFormerNameEndsToo) {
  StartTwo();
  const std::string user = "Users/" + ProvisionUser(a(), kAlice);
  Scim(a(), "PUT", user, R"({"userName":"married"})");
  const std::string device = Enroll().token;
  EXPECT_EQ(AskRing(b(), device).status, 200);
  ScimPatch(a(), user, kDeactivate);
  ScimPatch(a(), user, kReactivate);
  EXPECT_EQ(AskRing(b(), device).status, 401);
  const std::string next = Enroll().token;
  Scim(a(), "DELETE", user);
  EXPECT_EQ(AskRing(b(), next).status, 401);
}

TEST_P(ScimAccessTest, ARemovalTakesTheGroupFromSessionsAndDevices) {
  StartTwo();
  const std::string id = ProvisionUser(a(), kAlice);
  const std::string admins = ProvisionGroup(a(), "admins", {id});
  const std::string platform = ProvisionGroup(a(), "platform", {id});
  const Belongings alice = Equip(kAlice, {"admins", "platform", "not-pushed"});
  const Belongings unknown = Equip("bob", {"admins"});
  EXPECT_EQ(RolesOn(b(), alice.session), R"(["admin"])");
  EXPECT_EQ(AskRing(b(), alice.device).At("/ring"), "team");
  ChangeMembers(a(), admins, "remove", {id});
  EXPECT_EQ(RolesOn(b(), alice.session), "[]");
  EXPECT_EQ(RolesOn(b(), unknown.session), R"(["admin"])");
  EXPECT_EQ(b().Get("/api/v1/reach").At("/rings/team/people"), "1");
  Scim(a(), "DELETE", "Groups/" + platform);
  EXPECT_EQ(AskRing(b(), alice.device).At("/ring"), "ga");
  EXPECT_EQ(b().Get("/api/v1/reach").At("/rings/team/people"), "0");
  EXPECT_EQ(b().Get("/api/v1/me", alice.session).At("/groups"), R"(["not-pushed"])");
  ChangeMembers(a(), admins, "add", {id});
  EXPECT_EQ(RolesOn(b(), alice.session), R"(["admin"])");
}

TEST_P(ScimAccessTest, GV7AnAuthoritativeDirectoryDecidesUsersAndGroups) {
  Start();
  const std::string id = ProvisionUser(a(), kAlice);
  ProvisionGroup(a(), "Viewers", {id});
  const Belongings alice = Equip(kAlice, {"admins"});
  const Belongings unknown = Equip("bob");
  const auto administer = [&] { return b().Get("/api/v1/revocations", alice.session).status; };
  EXPECT_EQ(administer(), 200);
  flags["scim-authoritative"] = "";
  StartTwo();
  EXPECT_EQ(administer(), 403);
  const std::string admins = ProvisionGroup(a(), "admins");
  ChangeMembers(a(), admins, "add", {id});
  EXPECT_EQ(administer(), 200);
  support::RawClient page(b().server->url().substr(std::strlen("http://")));
  page.Request("GET", "/api/v1/changes", "Cookie: " + alice.session[0].second + "\r\n");
  EXPECT_THAT(page.ReadPast("event: live"), HasSubstr("event: live"));
  ChangeMembers(a(), admins, "remove", {id});
  EXPECT_THAT(page.ReadPast("event: end"), HasSubstr("event: end"));
  EXPECT_EQ(administer(), 403);
  EXPECT_EQ(RolesOn(b(), alice.session), "[]");
  EXPECT_EQ(b().Get("/api/v1/reach").At("/rings/team/people"), "0");
  ProvisionGroup(a(), "platform", {id});
  EXPECT_EQ(AskRing(b(), alice.device).At("/ring"), "team");
  EXPECT_EQ(b().Get("/api/v1/reach").At("/rings/team/people"), "1");
  EXPECT_EQ(Try(unknown), "401 401 401");
  for (int i = 0; i < 11; ++i) {
    EXPECT_EQ(AskRing(b(), unknown.device).Said(), "401 " + kTurnedAway);
  }
  const std::string token = As(kCarol)[0].second.substr(7);
  const Answer login = a().Post("/auth/token", R"({"token":")" + token + "\"}", {});
  EXPECT_EQ(RolesOn(b(), CookieOf(login)), R"(["admin"])");
}

TEST_P(ScimAccessTest, GV27AGatewayLearnsWhoIsActive) {
  Start();
  const std::string longest(256, 'a');
  const std::string id = ProvisionUser(a(), longest);
  for (const char* name : {"b", "a", "C"}) {
    ProvisionGroup(a(), name, {id});
  }
  EXPECT_EQ(AskDirectory(a(), std::string(256, 'A')).body,
            R"({"active":true,"groups":["C","a","b"]})");
  EXPECT_EQ(AskDirectory(a(), longest + "a").body, kInactiveSubject);
  EXPECT_EQ(AskDirectory(a(), longest + "%20").body, kInactiveSubject);
  EXPECT_EQ(AskDirectory(a(), "unknown").body, kInactiveSubject);
  EXPECT_EQ(AskDirectory(a(), "").status, 400);
}

class ScimOutageTest : public ScimAccessTest {};
ON_STORES(ScimOutageTest, "Postgres");

TEST_P(ScimOutageTest, C53GV27AnOutageStoresNothingAndAdmitsNobody) {
  Start();
  ProvisionUser(a(), kAlice);
  TakeStoreAway();
  const Answer refused = Scim(a(), "POST", "Users", R"({"userName":"bob"})");
  EXPECT_EQ(refused.At("/status") + " " + refused.At("/detail"),
            "503 directory busy or unavailable; retry");
  EXPECT_EQ(AskDirectory(a()).status, 503);
  EXPECT_EQ(Scim(a(), "GET", "Users").At("/totalResults"), "1");
  BringStoreBack();
  ProvisionUser(a(), "bob");
}

TEST_P(ScimOutageTest, ABrokenAuditLetsOnlyTheRevocationsStand) {
  Start();
  const std::string user = "Users/" + ProvisionUser(a(), kAlice);
  const Belongings alice = Equip(kAlice);
  Must(support::Sql(store->owner_url(),
                    "alter table halo_journal add constraint c check (stream_id <> 1) not valid"));
  EXPECT_EQ(Scim(a(), "POST", "Users", R"({"userName":"bob"})").status, 500);
  const Answer failed = ScimPatch(a(), user, kDeactivate);
  EXPECT_EQ(failed.status, 500);
  EXPECT_THAT(failed.At("/detail"), HasSubstr("devices of the user were still revoked"));
  EXPECT_EQ(Scim(a(), "GET", user).At("/active"), "true");
  EXPECT_EQ(Try(alice), "401 401 401");
  Must(support::Sql(store->owner_url(), "alter table halo_journal drop constraint c"));
  EXPECT_EQ(ScimPatch(a(), user, kDeactivate).status, 200);
  ASSERT_EQ(ScimAudit().size(), 3U);
  EXPECT_THAT(ScimAudit()[1],
              HasSubstr("scim.user.revoke alice@example.com devicesRevoked=1 owedSince="));
}

class ScimEvasionTest : public ScimAccessTest {};
ON_STORES(ScimEvasionTest, "Files");

TEST_P(ScimEvasionTest, NoDeviceSurvivesARaceWithADeletion) {
  Start();
  for (int round = 0; round < 20; ++round) {
    const std::string name = "u" + std::to_string(round);
    const std::string user = "Users/" + ProvisionUser(a(), name);
    auto racer = std::async(std::launch::async, [&] {
      const Answer launched = a().Post("/api/v1/launch/laptop", "", Session(name));
      return Redeem(a(), launched.At("/token"), From(AddressNumber(round)));
    });
    EXPECT_EQ(Scim(a(), "DELETE", user).status, 204);
    racer.get();
  }
  EXPECT_EQ(a().Get("/api/v1/devices?state=unreported").body, "[]");
}

TEST_P(ScimEvasionTest, RevocationsThatDoNotFitAreCommittedFirst) {
  Start();
  const std::string user = "Users/" + ProvisionUser(a(), kAlice);
  for (int i = 0; i < 1000; ++i) {
    EnrollmentToken();
  }
  const Belongings alice = Equip(kAlice);
  EXPECT_EQ(Scim(a(), "DELETE", user).status, 204);
  EXPECT_EQ(Try(alice), "401 401 401");
  EXPECT_EQ(ScimAudit("&action=scim.user.revoke").size(), 1U);
}

}  // namespace
}  // namespace plane
