// Filters, orders and pages of the console's lists, and the page of one user.

#include "engine/base/bytes.h"
#include "tests/control_plane/console_api/fixture.h"

namespace plane {
namespace {

class ConsoleListsTest : public ConsolePlane {
 protected:
  struct Row {
    std::string query;
    std::string expected;
  };

  void ExpectRows(const std::string& route, const char* list, const char* member,
                  const std::vector<Row>& rows) {
    for (const Row& row : rows) {
      const Answer answer = a().Get("/api/v1/" + route + "?" + row.query);
      EXPECT_EQ(answer.status == 200 ? Each(answer, list, member) : answer.Said(), row.expected)
          << row.query;
    }
  }

  void ReportStatus(const std::string& path, const std::string& adapter, const char* available,
                    const char* health = "True") {
    const std::string body =
        R"({"observed_generation":1,"adapter":")" + adapter +
        R"(","conditions":[{"type":"Applied","status":"True"},{"type":"Available","status":")" +
        available + R"("},{"type":"Health","message":"no quota","status":")" + health + "\"}]}";
    ASSERT_EQ(a().Post(path + "/statuses", body).status, 201);
  }
};
ON_STORES(ConsoleListsTest, "Files");

TEST_P(ConsoleListsTest, TheFleetIsFilteredAndSortedOverAllHosts) {
  Start(ClockOffBy("-25h"));
  ReportHost("old", R"(,"ring":"ga","user":"ZOË")");
  Start();
  ReportHost("b", R"(,"ring":"ga","drift":["x"],"harnesses":{"codex":{"installed":"1"}})");
  ReportHost("a", R"(,"ring":"team","harnesses":{"codex":{"installed":"2"}})");
  ExpectRows("fleet", "/hosts", "/hostname",
             {{"", "a b old"},
              {"ring=ga", "b old"},
              {"q=zo%C3%AB+GA", "old"},
              {"q=old+team", ""},
              {"harness=codex", "a b"},
              {"harness=codex&version=1", "b"},
              {"drift=true", "b"},
              {"silent=true", "old"},
              {"silent=false&drift=false", "a"},
              {"sort=lastSeen", "old b a"},
              {"sort=-drift&limit=1", "b"},
              {"limit=0", ""},
              {"limit=1001", "400 limit must be 0..1000"},
              {"drift=yes", "400 drift must be one of true, false"},
              {"sort=-", "400 sort must be one of hostname, user, ring, digest, drift, lastSeen"},
              {"q=" + std::string(257, 'a'), "400 q must be at most 256 bytes"},
              {"cursor=ring.0..", "400 cursor must come from a page with the same sort"}});
  const Answer sums = a().Get("/api/v1/fleet?ring=ga&limit=0");
  EXPECT_EQ(sums.At("/matched") + " of " + sums.At("/total"), "2 of 3");
  EXPECT_EQ(a().Get("/api/v1/fleet").At("/matched"), "<absent>");
  EXPECT_EQ(a().Get("/api/v1/summary").At("/hosts"),
            R"({"drift":1,"errors":0,"silent":1,"total":3})");
}

TEST_P(ConsoleListsTest, NewRowsDoNotShiftLaterPages) {
  Start();
  for (int i = 100; i < 203; ++i) {
    ReportHost("h." + std::to_string(i));
  }
  EXPECT_EQ(a().Get("/api/v1/fleet").Count("/hosts"), 103);
  const std::string path = "/api/v1/fleet?sort=-ring&cursor=";
  const Answer first = a().Get(path);
  ReportHost("h.999");
  const Answer second = a().Get(path + first.At("/next") + "&limit=3");
  EXPECT_EQ(Each(second, "/hosts", "/hostname"), "h.102 h.101 h.100");
  EXPECT_EQ(second.At("/matched") + second.At("/next"), "104<absent>");
}

TEST_P(ConsoleListsTest, DevicesAndUsersAreListedWithTheirStates) {
  Start();
  const Device active = Enroll();
  const Device unreported = Enroll();
  const Device revoked = Enroll(kCarol);
  SendReport(a(), active.token, R"(,"drift":["x"])");
  const std::string revoke = "/api/v1/devices/" + revoked.id + "/revoke";
  EXPECT_EQ(a().Post(revoke, R"({"reason":")" + std::string(501, 'a') + "\"}").status, 422);
  a().Post(revoke, R"({"reason":" stolen "})");
  EXPECT_EQ(a().Get("/api/v1/audit?limit=1").At("/entries/0/details/reason"), "stolen");
  const Answer first = a().Get("/api/v1/devices?limit=2");
  EXPECT_EQ(first.Header("x-halo-matched"), "3");
  ExpectRows("devices", "", "/id",
             {{"state=active", active.id},
              {"state=unreported", unreported.id},
              {"state=revoked", revoked.id},
              {"q=laptop", active.id},
              {"sort=-lastSeen&limit=1", active.id},
              {"cursor=" + first.Header("x-halo-next"), revoked.id}});
  ExpectRows("users", "/users", "/devices",
             {{"", "2 0"},
              {"sort=devices", "0 2"},
              {"sort=lastSeen", "0 2"},
              {"ring=canary", "0"},
              {"q=ALI", "2"}});
  EXPECT_EQ(a().Get("/api/v1/devices/" + active.id + "?posture=true").At("/posture/reason"),
            "device laptop reported drift in x");
  EXPECT_THAT(a().Get("/api/v1/me/devices?posture=true", Session(kAlice)).At("/devices/1/posture"),
              HasSubstr("has never reported"));
  Start(ClockOffBy("+91d"));
  EXPECT_EQ(a().Get("/api/v1/summary").At("/devices"),
            R"({"active":0,"expired":2,"revoked":1,"unreported":0})");
}

TEST_P(ConsoleListsTest, EachPartOfAUserNeedsItsOwnPermission) {
  users.emplace_back("ALICE@example.com");
  Start();
  const auto log_in = [&](const std::string& user, const char* address) {
    a().Post("/auth/token", R"({"token":")" + engine::ToHex(user) + "\"}", From(address));
  };
  Enroll();
  AskForWiki(kAlice);
  AskForWiki(kCarol);
  log_in(kAlice, "192.0.2.1");
  a().Post("/api/v1/revocations", R"({"subject":"alice@example.com","reason":"lost"})");
  log_in(kAlice, "192.0.2.2");
  log_in(kCarol, "192.0.2.3");
  log_in(users.back(), "192.0.2.4");
  const std::string path = "/api/v1/users/Alice@example.com";
  const Answer all = a().Get(path);
  EXPECT_EQ(all.At("/ring") + " " + all.At("/sessions/revokedBy"), "ga ops");
  EXPECT_EQ(Each(all, "/sessions/logins", "/ip"), "192.0.2.4 192.0.2.2");
  EXPECT_EQ(Each(all, "/requests", "/user"), kAlice);
  EXPECT_EQ(Each(all, "/revocations", "/reason"), "lost");
  for (const std::string group : {"viewers", "approvers", "auditors"}) {
    const Answer seen = a().Get(path, Session(kCarol, {"viewers", group}));
    EXPECT_EQ(seen.Count("/devices"), 1);
    EXPECT_EQ(seen.At("/requests") != "<absent>", group == "approvers");
    EXPECT_EQ(seen.At("/sessions") != "<absent>", group == "auditors");
    EXPECT_EQ(seen.At("/revocations"), "<absent>");
  }
  Start(ClockOffBy("+13h"));
  EXPECT_EQ(a().Get(path).At("/sessions/logins"), "[]");
}

TEST_P(ConsoleListsTest, ResourcesAreCountedByTheAdapterThatTheyWaitFor) {
  Start();
  const std::string done = AddCluster("done");
  const std::string stuck = AddCluster("stuck");
  const std::string leaving = AddCluster("leaving");
  for (const char* adapter : {"validation", "dns", "pullsecret", "hypershift"}) {
    ReportStatus(done, adapter, "True");
    ReportStatus(leaving, adapter, "True");
  }
  a().Call({"DELETE", leaving, "", As(kAlice)});
  ReportStatus(stuck, "validation", "True");
  ReportStatus(stuck, "dns", "False", "False");
  ReportStatus(stuck, "pullsecret", "False");
  const Answer kinds = a().Get("/api/v1/kinds");
  EXPECT_EQ(Each(kinds, "/kinds/0/adapters", "/waiting"), "1 2 2 2");
  EXPECT_EQ(Each(kinds, "/kinds/0/adapters", "/failed"), "0 1 0 0");
  EXPECT_EQ(kinds.At("/kinds/0/reconciled") + " of " + kinds.At("/kinds/0/total"), "1 of 3");
  EXPECT_EQ(a().Get(kinds.At("/kinds/1/path"), Session(kAlice, {"viewers"})).status, 200);
  ExpectRows("pending-resources", "/items", "/resource/name",
             {{"", "leaving stuck"},
              {"sort=since", "stuck leaving"},
              {"failed=true", "stuck"},
              {"adapter=validation", "leaving"},
              {"kind=NodePool", ""},
              {"kind=No", "400 kind must be one that /api/v1/kinds lists"}});
  const Answer pending = a().Get("/api/v1/pending-resources");
  EXPECT_EQ(pending.At("/items/0/waitsFor/0/state"), "behind");
  EXPECT_EQ(Each(pending, "/items/1/waitsFor", "/state"), "failed working missing");
  EXPECT_EQ(pending.At("/items/1/waitsFor/0/message"), "no quota");
}

TEST_P(ConsoleListsTest, SearchFindsEachTypeWithTheBestMatchFirst) {
  Write("policy/rollout.yaml", "{apiVersion: halos.dev/v1, kind: Rollout, name: next-cli}");
  Start();
  const Device device = Enroll();
  SendReport(a(), device.token);
  for (const char* name : {"a-box", "b-box", "c-box", "d-box", "box-2", "BOX"}) {
    ReportHost(name);
  }
  AddCluster("core");
  ExpectRows("search", "/results", "/name",
             {{"q=box", "BOX box-2 a-box b-box c-box"}, {"q=" + device.id, "laptop"}, {"q=", ""}});
  ExpectRows("search", "/results", "/type",
             {{"q=c", "device user experiment toggle rollout resource"}});
}

}  // namespace
}  // namespace plane
