// Quorums of access requests, and freezes of people's proposals.

#include "tests/control_plane/requests/fixture.h"

namespace plane {
namespace {

class RequestQuorumTest : public RequestsPlane {
 protected:
  void AddRule(const std::string& fields) {
    Replace("policy/halos.yaml", "org: acme\n",
            "org: acme\ngovernance: {approvals: [{name: rule, " + fields + "}]}\n");
  }
  Answer Approve(const std::string& id, const std::string& user, std::vector<std::string> groups,
                 const char* key = nullptr) {
    groups.emplace_back("approvers");
    HttpHeaders headers = Session(user, groups);
    if (key != nullptr) {
      headers.emplace_back("Idempotency-Key", key);
    }
    return a().Post("/api/v1/requests/" + id + "/approve", "", headers);
  }
  Answer AskWithTicket(const std::string& ticket, const HttpHeaders& as = Session(kAlice)) {
    return a().Post(
        kRequestsRoute,
        R"({"kind":"ring-opt-in","item":"beta","justification":"x","ticket":")" + ticket + "\"}",
        as);
  }
  int Audited(const std::string& action) {
    return a().Get("/api/v1/audit?action=" + action).Count("/entries");
  }
  Answer SetStatus(const std::string& status) {
    return a().Post("/api/v1/experiments/opus-canary/status", R"({"status":")" + status + "\"}");
  }
  std::string ErrorOfTheRetry() {
    forge->BeforeGh("");
    a() = {};
    a() = StartWriter("a", ClockOffBy("+5m"));
    const auto effect = [this](const std::string& field) {
      return a().Get("/api/v1/effects").At("/effects/0/" + field);
    };
    EXPECT_TRUE(Eventually([&] { return effect("state") != "pending"; }));
    return effect("lastError");
  }
};
ON_STORES(RequestQuorumTest, "Files");

TEST_P(RequestQuorumTest, ARequestWaitsForItsTicketAndForPeopleOfDifferentGroups) {
  AddRule(
      "scope: {rings: [beta]}, quorum: 2, groups: [leads, sre], distinctGroups: true, "
      "ticket: 'CHG[0-9]+'");
  StartWriters();
  for (const char* ticket : {"", "xCHG1", "CHG1 <b>"}) {
    EXPECT_EQ(AskWithTicket(ticket).status, 422) << ticket;
  }
  const std::string id = AskWithTicket("CHG1").At("/id");
  EXPECT_EQ(Approve(id, "Alice@example.com", {"sre"}).status, 403);
  EXPECT_EQ(a().Post("/api/v1/requests/" + id + "/approve", "", As(kCarol)).status, 403);
  EXPECT_EQ(Audited("request.approval.denied"), 1);

  EXPECT_EQ(Approve(id, "bo@example.com", {"sre", "private"}, "first").status, 202);
  EXPECT_EQ(Approve(id, "bo@example.com", {"sre"}, "first").status, 202);
  EXPECT_THAT(Approve(id, "BO@example.com", {"sre"}).Said(), HasSubstr("409 you already"));
  EXPECT_EQ(Approve(id, "cy@example.com", {"sre"}).At("/quorum/rules/0/have"), "1");
  const Answer own = a().Get(kRequestsRoute, Session(kAlice));
  EXPECT_THAT(own.At("/0/quorum/summary"), HasSubstr("has 1 of 2 approvals"));
  EXPECT_THAT(own.body, Not(HasSubstr("private")));
  EXPECT_EQ(forge->PullRequests(), 0);

  EXPECT_EQ(Approve(id, "di@example.com", {"leads"}, "last").At("/status"), "approved");
  EXPECT_EQ(Approve(id, "di@example.com", {"leads"}, "last").status, 200);
  EXPECT_THAT(forge->Pull(1, "body"), HasSubstr("(bo@example.com, di@example.com); ticket CHG1"));
  EXPECT_EQ(Audited("request.approval"), 3);
  EXPECT_THAT(LastDetails("request.approve"), HasSubstr(R"("ticket":"CHG1")"));
  EXPECT_EQ(Decide(a(), Ask(a(), kAlice, "model", "large").At("/id")).status, 200);
}

TEST_P(RequestQuorumTest, TheOrderOfApprovalsDoesNotMatter) {
  AddRule("quorum: 2, groups: [leads, sre], distinctGroups: true");
  Start();
  const std::string id = Ask(a()).At("/id");
  EXPECT_EQ(Approve(id, "bo@example.com", {"leads", "sre"}).status, 202);
  EXPECT_EQ(Approve(id, "cy@example.com", {"leads"}).status, 200);
}

TEST_P(RequestQuorumTest, AnEditOfTheCatalogEndsTheApprovalsOfASharedProfile) {
  AddRule("scope: {rings: [team]}, quorum: 2, groups: [sre]");
  Start();
  const std::string id = Ask(a(), kAlice, "mcp-server", "wiki").At("/id");
  EXPECT_EQ(Approve(id, "bo@example.com", {"sre"}).status, 202);
  Replace("policy/halos.yaml", "wiki.example.com", "other.example.com");
  EXPECT_THAT(a().Get(kRequestsRoute).At("/0/quorum/ignored/0"), HasSubstr("was edited"));
  EXPECT_EQ(Approve(id, "cy@example.com", {"sre"}).status, 202);
  EXPECT_EQ(Approve(id, "bo@example.com", {"sre"}).status, 200);
}

TEST_P(RequestQuorumTest, ARuleForAUnitCoversItsMembersAndThoseOfItsChildren) {
  AddRule("scope: {units: [bank]}, quorum: 2, groups: [sre], ticket: 'CHG.*'");
  const std::string unit = "apiVersion: halos.dev/v1\nkind: Unit\nowners: [dana@example.com]\n";
  Write("policy/bank/unit.yaml", unit + "name: bank\nmembers: {groups: [bank]}\n");
  Write("policy/bank/desk/unit.yaml",
        unit + "name: desk\nparent: bank\nmembers: {groups: [desk]}\n");
  Start();
  const HttpHeaders member = Session(kAlice, {"bank", "desk"});
  EXPECT_THAT(a().Get("/api/v1/catalog", member).body, HasSubstr(R"("beta","needsTicket")"));
  // Carol is in no unit, so only a request that reaches other people needs a ticket.
  EXPECT_THAT(a().Get("/api/v1/catalog", Session(kCarol)).body, HasSubstr(R"("item":"beta"})"));
  EXPECT_EQ(AskWithTicket("CHG1", member).At("/quorum/met"), "false");
  EXPECT_EQ(Ask(a(), kCarol).At("/quorum"), "<absent>");
}

TEST_P(RequestQuorumTest, AFaultyOrMissingPolicyGrantsNothing) {
  AddRule("quorum: one, groups: [sre]");
  Start();
  const std::string id = Ask(a()).At("/id");
  EXPECT_THAT(Approve(id, "bo@example.com", {"sre"}).At("/quorum/summary"),
              HasSubstr("cannot be met"));
  Write("policy/halos.yaml", "org: [");
  Start();
  EXPECT_EQ(a().Post("/api/v1/requests/" + id + "/approve", "", As(kCarol)).status, 503);
}

TEST_P(RequestQuorumTest, ANewRuleEndsTheRetriesOfAnApproval) {
  StartWriters();
  forge->BeforeGh("exit 1");
  EXPECT_EQ(Decide(a(), Ask(a()).At("/id")).status, 502);
  AddRule("quorum: 2, groups: [sre]");
  EXPECT_THAT(ErrorOfTheRetry(), HasSubstr("approvals are missing"));
  EXPECT_EQ(forge->PullRequests(), 0);
}

TEST_P(RequestQuorumTest, AFreezeHoldsAConclusionAndItsRetryButNoPause) {
  StartWriters();
  forge->BeforeGh("exit 1");
  EXPECT_EQ(SetStatus("concluded").status, 502);
  a().Post("/api/v1/freeze", R"({"frozen":true,"reason":"outage"})");
  EXPECT_THAT(ErrorOfTheRetry(), HasSubstr("frozen: incident (outage)"));
  EXPECT_EQ(forge->PullRequests(), 0);
  a().Post("/api/v1/freeze", R"({"frozen":false,"reason":"over"})");
  Replace("policy/halos.yaml", "org: acme\n",
          "org: acme\ngovernance: {freezes: [{name: long, reason: audit, start: 2020-01-01, "
          "end: 2999-01-01}]}\n");
  EXPECT_THAT(SetStatus("concluded").Said(), HasSubstr("409 changes are frozen: long (audit)"));
  EXPECT_EQ(SetStatus("paused").status, 200);
}

}  // namespace
}  // namespace plane
