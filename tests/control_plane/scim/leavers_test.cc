// People lose their rights when the provider says so, and only then.

#include "tests/control_plane/people/browser.h"
#include "tests/control_plane/scim/fixture.h"

namespace plane {
namespace {

class ScimLeaverTest : public ScimPlane {
 protected:
  // A launch with an operator's token asks the directory as a new login does.
  bool IsAdmitted(const std::string& user = kAlice) {
    return a().Post("/api/v1/launch/laptop", "", As(user)).status == 200;
  }
};
ON_STORES(ScimLeaverTest, "Files");

std::string RenameOperation(const std::string& name) {
  return R"({"op":"Replace","path":"userName","value":")" + name + "\"}";
}

TEST_P(ScimLeaverTest, APushAppliesAllButTheMembersThatAreNoUsers) {
  flags["scim-authoritative"] = "";
  Start();
  const std::string alice = ProvisionUser(a(), kAlice);
  const std::string carol = ProvisionUser(a(), kCarol);
  const std::string gone = ProvisionUser(a(), "gone");
  const std::string admins = "Groups/" + ProvisionGroup(a(), "admins", {alice, gone});
  const std::string nested = ProvisionGroup(a(), "nested", {alice});
  Scim(a(), "DELETE", "Users/" + gone);
  const std::string members = MemberList({carol, gone, nested});
  EXPECT_EQ(
      Scim(a(), "PUT", admins, R"({"displayName":"admins","members":)" + members + "}").status,
      200);
  EXPECT_EQ(RolesOn(a(), Session(kAlice)), "[]");
  EXPECT_EQ(RolesOn(a(), Session(kCarol)), R"(["admin"])");
  EXPECT_EQ(ScimAudit("&limit=1").at(0),
            "scim.group.replace admins added=carol@example.com ignoredMembers=" +
                std::min(gone, nested) + "," + std::max(gone, nested) + " removed=" + kAlice);
}

TEST_P(ScimLeaverTest, RemovalsStandThoughTheNewNameIsTaken) {
  flags["scim-authoritative"] = "";
  Start();
  const std::string admins =
      "Groups/" + ProvisionGroup(a(), "admins", {ProvisionUser(a(), kAlice)});
  const std::string carol = ProvisionUser(a(), kCarol);
  ProvisionGroup(a(), "taken", {carol});
  const std::string push = R"({"displayName":"taken","members":)" + MemberList({carol}) + "}";
  EXPECT_EQ(Scim(a(), "PUT", admins, push).status, 409);
  EXPECT_EQ(RolesOn(a(), Session(kAlice)), "[]");
  EXPECT_EQ(RolesOn(a(), Session(kCarol)), "[]");
  EXPECT_EQ(Scim(a(), "GET", admins).At("/displayName"), "admins");
}

TEST_P(ScimLeaverTest, ANullValueDoesNotStopADeactivation) {
  Start();
  const std::string user = "Users/" + ProvisionUser(a(), kAlice, R"(,"displayName":"Al")");
  const Answer patched = ScimPatch(a(), user,
                                   R"({"op":"Add","path":"title","value":null},
      {"op":"Replace","path":"userName","value":null},
      {"op":"Replace","path":"displayName","value":null},)" +
                                       std::string(kDeactivate));
  EXPECT_EQ(patched.At("/userName") + patched.At("/displayName"), "alice@example.com<absent>");
  EXPECT_FALSE(IsAdmitted());
  EXPECT_THAT(ScimAudit("&limit=1").at(0), HasSubstr("ignoredAttributes=title,userName"));
}

TEST_P(ScimLeaverTest, ADeactivationStandsThoughTheRestIsRefused) {
  Start();
  const std::string user = "Users/" + ProvisionUser(a(), kAlice);
  ProvisionUser(a(), "taken");
  for (const auto& [name, verdict] :
       HttpHeaders{{"taken", "409 uniqueness"}, {std::string(257, 'a'), "400 invalidValue"}}) {
    ScimPatch(a(), user, kReactivate);
    EXPECT_EQ(ScimVerdict(ScimPatch(a(), user, RenameOperation(name) + "," + kDeactivate)),
              verdict);
    EXPECT_FALSE(IsAdmitted());
    EXPECT_THAT(ScimAudit("&limit=1").at(0), HasSubstr("active=false restRefused=true"));
  }
}

TEST_P(ScimLeaverTest, AnErrorSaysWhatWasCommitted) {
  Start();
  const std::string id = ProvisionUser(a(), kAlice);
  const std::string faulty = std::string(kDeactivate) + R"(,{"op":"remove","path":"userName"})";
  const Answer first = ScimPatch(a(), "Users/" + id, faulty);
  EXPECT_EQ(ScimVerdict(first), "400 mutability");
  EXPECT_THAT(first.At("/detail"), HasSubstr("cannot be removed; the user was still deactivated"));
  EXPECT_FALSE(IsAdmitted());
  EXPECT_EQ(ScimPatch(a(), "Users/" + id, faulty).At("/detail"), "userName cannot be removed");

  const std::string taken = R"({"displayName":"taken"})";
  Scim(a(), "POST", "Groups", taken);
  const std::string with_her = R"({"displayName":"g","members":[{"value":")" + id + "\"}]}";
  const std::string group = "Groups/" + Scim(a(), "POST", "Groups", with_her).At("/id");
  EXPECT_THAT(Scim(a(), "PUT", group, taken).At("/detail"),
              HasSubstr("members were still removed"));
  EXPECT_EQ(Scim(a(), "PUT", group, taken).At("/detail"), "displayName is already provisioned");
}

TEST_P(ScimLeaverTest, TheFormerNameOfAnInactiveUserStaysRefused) {
  Start();
  const std::string user = "Users/" + ProvisionUser(a(), kAlice);
  ScimPatch(a(), user, RenameOperation("0a21f0f2alice@example.com") + "," + kDeactivate);
  ScimPatch(a(), user, RenameOperation("again"));
  Start();
  EXPECT_FALSE(IsAdmitted());
  EXPECT_EQ(a().Get("/api/v1/directory").At("/memberships"), "0");
  EXPECT_EQ(Scim(a(), "GET", user).At("/groups"), "<absent>");
  ScimPatch(a(), user, kReactivate);
  EXPECT_TRUE(IsAdmitted());
  ScimPatch(a(), user, kDeactivate);
  EXPECT_FALSE(IsAdmitted());
  const std::string successor = "Users/" + ProvisionUser(a(), kAlice);
  EXPECT_TRUE(IsAdmitted());
  ScimPatch(a(), successor, RenameOperation("married"));
  EXPECT_TRUE(IsAdmitted());
  EXPECT_EQ(Scim(a(), "DELETE", user).status, 204);
}

TEST_P(ScimLeaverTest, APolicyMayNameAGroupByItsExternalId) {
  const std::string id = "8aa1a0c0-c4c3-4bc0-b4a5-2ef676900159";
  Replace("policy/halos.yaml", "[admins]", "[" + id + "]");
  flags["scim-authoritative"] = "";
  Start();
  const std::string group = ProvisionGroup(a(), "Halo admins", {ProvisionUser(a(), kAlice)});
  ScimPatch(a(), "Groups/" + group, R"({"op":"add","path":"externalId","value":")" + id + "\"}");
  const std::string other = ProvisionGroup(a(), id, {ProvisionUser(a(), kCarol)});
  ScimPatch(a(), "Groups/" + other, R"({"op":"add","path":"externalId","value":"unnamed"})");
  EXPECT_EQ(AskDirectory(a(), kCarol).At("/groups"), "[]");
  EXPECT_EQ(RolesOn(a(), Session(kAlice)), R"(["admin"])");
  EXPECT_EQ(AskDirectory(a()).At("/groups"), "[\"" + id + R"(","Halo admins"])");
  EXPECT_EQ(RolesOn(a(), Session(kCarol)), "[]");
}

TEST_P(ScimLeaverTest, AnExternalIdDoesNotTakeOverAnotherGroupsName) {
  flags["scim-authoritative"] = "";
  Start();
  ProvisionGroup(a(), "admins", {ProvisionUser(a(), kAlice)});
  const std::string other = ProvisionGroup(a(), "other", {ProvisionUser(a(), kCarol)});
  ScimPatch(a(), "Groups/" + other, R"({"op":"add","path":"externalId","value":"admins"})");
  EXPECT_EQ(RolesOn(a(), Session(kAlice)), R"(["admin"])");
  EXPECT_EQ(RolesOn(a(), Session(kCarol)), "[]");
}

}  // namespace
}  // namespace plane
