// Freeze windows, the incident freeze and `halo freeze`.

#include "api/common/json_path.h"
#include "tests/control_plane/commands/rollouts.h"

namespace plane {
namespace {

constexpr char kLongWindow[] = "{name: long, reason: audit, start: 2020-01-01, end: 2999-01-01}";

class FreezeCommandTest : public RolloutCommandTest {
 protected:
  void Govern(const std::string& section) {
    Write("policy/halos.yaml",
          "org: acme\nidentity: {roles: {approver: [sre]}}\ngovernance: " + section + "\n");
  }
  // Returns when the ring opens, `open`, or `frozen` if no end is in sight.
  std::string RingAt(const std::string& time, const std::string& ring = "ga") {
    const Answer rows = Json("freeze status --ring " + ring + " --at " + time);
    const char* state = rows.At("/0/status/frozen") == "true" ? "frozen" : "open";
    return api::TextOr(rows.json.at_pointer("/0/status"), "nextOpen", state);
  }
};
ON_STORES(FreezeCommandTest, "Files");

TEST_P(FreezeCommandTest, WindowsFollowTheLocalClock) {
  Govern(R"(
  freezes:
    - {name: a, reason: x, scope: {rings: [ga]}, timezone: America/New_York,
       weekly: {from: Fri 18:00, to: Mon 06:00}}
    - {name: b, reason: x, timezone: Asia/Kolkata, start: 2027-01-11, end: 2027-01-12T09:00}
    - {name: c, reason: x, scope: {rings: [team]}, timezone: America/New_York,
       weekly: {from: Sun 01:30, to: sun 02:30}})");
  EXPECT_THAT(Halo("policy check"), testing::AllOf(StartsWith("0 "), Not(HasSubstr("governance"))));
  const char* const rows[][3] = {{"ga", "2027-03-12T22:59:59Z", "open"},
                                 {"ga", "2027-03-12T23:00:00Z", "2027-03-15T10:00:00Z"},
                                 {"ga", "2027-03-15T09:59:59Z", "2027-03-15T10:00:00Z"},
                                 {"ga", "2027-03-15T10:00:00Z", "open"},
                                 {"canary", "2027-03-13T00:00:00Z", "open"},
                                 {"ga", "2027-01-09T00:00:00Z", "2027-01-12T03:30:00Z"},
                                 {"canary", "2027-01-10T18:29:59Z", "open"},
                                 {"canary", "2027-01-10T18:30:00Z", "2027-01-12T03:30:00Z"},
                                 {"team", "2027-03-14T06:30:00Z", "2027-03-14T07:30:00Z"},
                                 {"team", "2027-11-07T05:30:00Z", "2027-11-07T07:30:00Z"}};
  for (const auto& [ring, time, expected] : rows) {
    EXPECT_EQ(RingAt(time, ring), expected) << ring << " " << time;
  }
}

TEST_P(FreezeCommandTest, AFaultyWindowIsAnErrorAndAlwaysHolds) {
  const std::string past = "start: 2020-01-01, end: 2020-01-02";
  const std::string faults[] = {past + ", timezone: Mars/Olympus",
                                past + ", timezone: /usr/share/zoneinfo/UTC",
                                past + ", timezone: ",
                                past + ", scope: {rings: [gone]}",
                                past + ", scope: {rings: team}",
                                past + ", scope: {ring: [team]}",
                                past + ", weekly: {from: Mon 01:00, to: Mon 02:00}",
                                past + ", zone: UTC",
                                "start: 2020-02-30, end: 2020-03-05",
                                "start: 2020-01-02, end: 2020-01-02",
                                "start: 2999-01-01",
                                "weekly: {from: Monday 01:00, to: Mon 02:00}",
                                "weekly: {from: Mon 01:00, to: Mon 01:00}",
                                "weekly: {from: Mon 01:00, to: Mon 24:00}"};
  std::vector<std::string> sections = {"{freeze: []}", "{freezes: {a: b}}", "{freezes: [x]}",
                                       "{freezes: [{name: incident, reason: x, " + past + "}]}"};
  for (const std::string& fields : faults) {
    sections.push_back("{freezes: [{name: a, reason: x, " + fields + "}]}");
  }
  for (const std::string& section : sections) {
    Govern(section);
    EXPECT_THAT(Halo("policy check"), HasSubstr("error: governance")) << section;
    EXPECT_EQ(RingAt("2027-01-06T00:00:00Z"), "frozen") << section;
  }
}

TEST_P(FreezeCommandTest, AFaultyRuleIsAnError) {
  for (const std::string fields :
       {"groups: [a]", "quorum: 0, groups: [a]", "quorum: '1', groups: [a]", "quorum: 1",
        "quorum: 1, groups: a", "quorum: 2, groups: [a, a], distinctGroups: true",
        "quorum: 1, groups: [a], distinctGroups: maybe", "quorum: 1, groups: [a], ticket: '('",
        "quorum: 1, groups: [a], ticket: ", "quorum: 1, groups: [a], scope: {units: [gone]}"}) {
    Govern("{approvals: [{name: a, " + fields + "}]}");
    EXPECT_THAT(Halo("policy check"), HasSubstr("this rule cannot be met")) << fields;
  }
}

TEST_P(FreezeCommandTest, TheCheckPassesOnlyPausesAndRollbacks) {
  Govern(std::string("{freezes: [") + kLongWindow + "]}");
  WriteRollout(kClientRollout, "two");
  Shell("cp -r . ../base");
  const std::string check = "freeze check --base-dir ../base";
  EXPECT_THAT(Halo(check), Prints({"1 ", "long (audit) until 2999-01-01T00:00:00Z"}));
  EXPECT_THAT(Halo("rollout advance r --reason x --force --dry-run"), Prints({"1 ", "are frozen"}));
  for (const char* verb : {"pause", "rollback"}) {
    Apply(verb);
    EXPECT_THAT(Halo(check), StartsWith("0 the change only"));
  }
  Govern("{}");
  EXPECT_THAT(Halo(check), StartsWith("1 "));
}

TEST_P(FreezeCommandTest, WithoutAServerTheCheckPassesOnlyForAGivenTime) {
  EXPECT_THAT(Halo("freeze check"), Prints({"1 ", "only a server knows", "--server URL"}));
  EXPECT_THAT(Halo("freeze check --at 2027-01-01T00:00:00Z"),
              Prints({"0 nothing is frozen", "not the incident freeze"}));
}

TEST_P(FreezeCommandTest, AWrongUrlOfTheServerFailsTheCheck) {
  Start();
  EXPECT_THAT(Halo("freeze check --server " + a().server->url() + "/api/v1"),
              Prints({"1 ", "cannot read the incident freeze"}));
}

TEST_P(FreezeCommandTest, TheCompletionOfATrafficRolloutReachesEveryRing) {
  Govern(
      "{freezes: [{name: a, reason: x, scope: {rings: [ga]}, start: 2020-01-01, end: "
      "2999-01-01}]}");
  Replace("policy/policy.yaml", "rings: [team, canary, ga]", "rings: [team]");
  WriteRollout(kTrafficRollout, "dark");
  EXPECT_THAT(Halo("rollout advance r --reason x --dry-run"), StartsWith("0 "));
  WriteRollout(kTrafficRollout, "most");
  EXPECT_THAT(Halo("rollout advance r --reason x --dry-run"), HasSubstr("are frozen"));
}

TEST_P(FreezeCommandTest, AnAdvanceNeedsTheApprovalsOfOthersAndAServerThatAnswers) {
  Govern("{approvals: [{name: one, quorum: 1, groups: [sre], ticket: 'CHG[0-9]+'}]}");
  WriteRollout(kClientRollout, "two");
  const std::string advance = "rollout advance r --reason x --force --dry-run";
  EXPECT_THAT(Halo(advance), HasSubstr("approvals are missing"));
  Start();
  UseSession(kCarol, {"sre"});
  EXPECT_THAT(Halo("rollout approve r --key old"), HasSubstr("409: the rollout has changed"));
  EXPECT_THAT(Halo("rollout approve r --ticket OPS-1"), HasSubstr("422"));
  EXPECT_THAT(Halo("rollout approve r"), Prints({"0 ", "1 of 1", "needs a ticket"}));
  UseSession(kAlice, {"sre"});
  EXPECT_THAT(Halo(advance), HasSubstr("needs a ticket"));
  UseSession("Carol@example.com", {"sre"});
  EXPECT_THAT(Halo("rollout approve r"), HasSubstr("already approved"));
  EXPECT_THAT(Halo("rollout approve r --ticket CHG7"), StartsWith("0 "));
  EXPECT_THAT(Halo(advance), HasSubstr("0 of 1"));
  UseSession(kAlice, {"sre"});
  EXPECT_THAT(Halo(advance), Prints({"0 ", "approval pass", "ticket CHG7"}));
  EXPECT_THAT(Shell("cp -r . ../mine; cd ../mine; sed -i s/:bbbb/:cccc/ r.yaml; halo " + advance),
              HasSubstr("another change"));
  UseSession(kAlice);
  EXPECT_THAT(Halo(advance), HasSubstr("cannot read the incident freeze"));
}

TEST_P(FreezeCommandTest, AnExportAndAnImportKeepTheFreezeAndARequestsApprovals) {
  Replace("policy/halos.yaml", "  enabled: true\n", "  enabled: true\n  requestable: [model]\n");
  Replace("policy/halos.yaml", "org: acme\n",
          "org: acme\ngovernance: {approvals: [{name: two, quorum: 2, groups: [approvers]}]}\n");
  WriteRollout(kClientRollout, "two");
  Start();
  const std::string id = Json("requests create model large --reason x --ticket T-1").At("/id");
  EXPECT_THAT(Halo("freeze on --reason outage"), StartsWith("0 the incident freeze is now on"));
  UseSession(kCarol, {"approvers"});
  EXPECT_THAT(Halo("requests approve " + id), Prints({"0 ", "status pending", "1 of 2"}));
  Json("rollout approve r");
  const auto state = [this] {
    return a().Get("/api/v1/freeze").body + a().Get("/api/v1/requests").body;
  };
  const std::string before = state();
  Must(a().server->Stop());
  // An import takes no audit file whose entries cover the records of a Halo store.
  const std::string server = support::Program("halo-server");
  EXPECT_THAT(Shell("d=" + store->data_dir() + "; " + server +
                    " export --data-dir $d --to-data-dir ../out --format jsonl; "
                    "rm -r $d ../out/audit.jsonl; " +
                    server + " import --data-dir $d --from-data-dir ../out"),
              StartsWith("0 "));
  Start();
  EXPECT_EQ(state(), before);
  // In a file of Halos' form, the key of a rollout's approval may be one that cannot count.
  EXPECT_EQ(a().Get("/api/v1/rollouts/r/approvals").Count("/approvals"), 0);
  EXPECT_EQ(a().Get("/api/v1/killswitch").Count("/killed"), 0);
}

class IncidentFreezeTest : public Plane {
 protected:
  static Answer Set(const Replica& replica, const std::string& fields,
                    const HttpHeaders& headers = support::HaloServer::Admin()) {
    return replica.Post("/api/v1/freeze", "{" + fields + "}", headers);
  }
};
ON_BOTH_STORES(IncidentFreezeTest);

TEST_P(IncidentFreezeTest, ItHoldsOnEveryReplicaAndDelaysNoKill) {
  StartTwo();
  const std::string on = R"("frozen":true,"reason":" outage ")";
  const std::string off = R"("frozen":false,"reason":"over")";
  EXPECT_EQ(Set(a(), on, Session(kCarol, {"operators", "approvers"})).status, 403);
  EXPECT_EQ(Set(a(), R"("reason":"x")").status, 400);
  EXPECT_EQ(Set(a(), R"("frozen":true,"reason":" ")").status, 422);
  EXPECT_EQ(Set(a(), off).At("/changed"), "false");
  EXPECT_EQ(Set(a(), on).At("/changed"), "true");
  EXPECT_EQ(b().Get("/api/v1/freeze").At("/rings/ga/active/0/reason"), "outage");
  EXPECT_EQ(b().Get("/api/v1/summary").At("/freezes/0/name"), "incident");
  EXPECT_EQ(Set(b(), on).At("/changed"), "false");
  EXPECT_EQ(b().Get("/api/v1/killswitch").Count("/killed"), 0);
  EXPECT_EQ(b().Post("/api/v1/experiments/opus-canary/kill", R"({"reason":"x"})").status, 200);

  HttpHeaders keyed = As(kCarol);
  keyed.emplace_back("Idempotency-Key", "lift");
  EXPECT_EQ(Set(b(), off, keyed).At("/changed"), "true");
  EXPECT_EQ(a().Get("/api/v1/freeze").At("/incident"), "null");
  Set(a(), on);
  EXPECT_EQ(Set(a(), off, keyed).status, 200);
  EXPECT_EQ(b().Get("/api/v1/freeze").At("/incident/incident"), "true");
  EXPECT_EQ(a().Get("/api/v1/audit?action=freeze.on").Count("/entries"), 2);
  EXPECT_EQ(a().Get("/api/v1/audit?action=freeze.off").At("/entries/0/actor"), kCarol);
  if (GetParam() != "Files") {
    TakeStoreAway();
    EXPECT_EQ(b().Get("/api/v1/freeze").status, 503);
    BringStoreBack();
  }
}

}  // namespace
}  // namespace plane
