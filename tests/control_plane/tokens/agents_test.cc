#include <absl/strings/str_format.h>

#include "api/control/people/cookie.h"
#include "api/identity/base64.h"
#include "tests/control_plane/scim/calls.h"
#include "tests/control_plane/tokens/fixture.h"

namespace plane {
namespace {

class DelegationTest : public TokenPlane {};
ON_BOTH_STORES(DelegationTest);

TEST_P(DelegationTest, ACredentialEndsWhenItsSessionWouldBeIdle) {
  Start();
  const std::int64_t seen = UnixSeconds() - 3300;
  const std::string session = api::SealCookie({.user = kAlice,
                                               .groups = {"eng"},
                                               .last_seen_seconds = seen,
                                               .expires_seconds = seen + 9000},
                                              kSessionKey);
  EXPECT_EQ(VerifiedClaims(Agent(session, "planner")).At("/exp"), std::to_string(seen + 3600));
}

TEST_P(DelegationTest, GV17AChainHasListedActorsOnceUpToTheDepth) {
  StartTwo();
  const std::string session = api::SealCookie({.user = kAlice,
                                               .groups = {"eng"},
                                               .issued_nanos = 7'900'000'000,
                                               .expires_seconds = UnixSeconds() + 9000},
                                              kSessionKey);
  const std::string planner = Agent(session, "planner&actor_harness=codex&actor_session=s1");
  EXPECT_THAT(LastAudit("agent.token.exchange"), HasSubstr("ttl=15m0s unit= via=session"));
  const Answer answer = DelegateOn(b(), planner, "reviewer&actor_harness=codex&expires_in=610");
  EXPECT_EQ(answer.At("/actors"), R"(["planner","reviewer"])");
  const std::string reviewer = CredentialIn(answer);
  const Answer claims = VerifiedClaims(reviewer);
  const std::string parent_jti = VerifiedClaims(planner).At("/jti");
  EXPECT_THAT(api::DecodeBase64Url(reviewer.substr(0, reviewer.find('.'))).value(),
              HasSubstr(R"("typ":"halo-agent+jwt")"));
  EXPECT_EQ(PatchedJson(claims.json, R"({"jti":null,"iat":null,"nbf":null,"exp":null})"),
            R"({"act":{"act":{"harness":"codex","session":"s1","sub":"agent:planner"},)"
            R"("harness":"codex","sub":"agent:reviewer"},"aud":"halos-gateway","auth_time":7,)"
            R"("groups":["eng"],"iss":"halos","kind":"agent","parent_jti":")" +
                parent_jti + R"(","sub":"alice@example.com"})");
  EXPECT_EQ(
      LastAudit("agent.token.exchange"),
      absl::StrFormat(
          "%s reviewer chain=planner(codex/s1)>reviewer(codex/) depth=2 expires=%s groups=eng "
          "jti=%s models= parentJti=%s ring=ga rootKind=human ttl=10m10s unit= via=agent",
          kAlice, engine::FormatTimestamp({std::stoll(claims.At("/exp")) * 1'000'000}),
          claims.At("/jti"), parent_jti));
  const std::string refusals[][3] = {
      {reviewer, "tester&scope=bad", "maxDepth is 2"},
      {planner, "planner", "twice"},
      {session, "nobody", "does not list"},
      {session, "deployer", "may not run in harness"},
      {session, "deployer&actor_harness=codex", "none of the groups"}};
  for (const auto& [parent, actor, reason] : refusals) {
    EXPECT_EQ(DelegateOn(b(), parent, actor).Said(), "400 invalid_grant") << actor;
    EXPECT_THAT(LastAudit("agent.token.denied"), HasSubstr(reason));
  }
  EXPECT_EQ(DelegateOn(b(), SessionValue(kAlice, {"platform"}), "deployer&actor_harness=codex")
                .At("/ring"),
            "team");
}

class AgentPolicyTest : public TokenPlane {};
ON_STORES(AgentPolicyTest, "Files");

TEST_P(AgentPolicyTest, ACredentialThatCannotHoldAllGroupsFailsClosed) {
  std::vector<std::string> groups = {"spenders"};
  for (int i = 0; i < 520; ++i) {
    groups.push_back("g" + std::to_string(i));
  }
  Replace("policy/policy.yaml", "upstreams:",
          "budgets: [{name: b, scope: group, groups: [spenders], window: day, limitUSD: 5, action: "
          "warn}]\n"
          "upstreams:");
  Start();
  const std::string session = SessionValue(kAlice, groups);
  const Answer narrowed = DelegateOn(a(), session, "planner");
  EXPECT_EQ(narrowed.At("/groups") + narrowed.At("/expires_in"), R"(["spenders"]300)");
  const std::string child = Agent(CredentialIn(narrowed), "reviewer");
  EXPECT_EQ(EgressOn(a(), child).At("/allow"), "true");
  const Answer whole =
      DelegateOn(a(), SessionValue(kAlice, {"spenders", "g7"}), "planner&scope=group:spenders");
  EXPECT_EQ(whole.At("/groups"), R"(["spenders","g7"])");

  Replace("policy/policy.yaml", "[spenders]", "[spenders, g7]");
  EXPECT_THAT(OAuthOutcome(DelegateOn(a(), CredentialIn(narrowed), "reviewer")),
              HasSubstr("400 invalid_grant: the credential may lack a group"));
  EXPECT_EQ(EgressOn(a(), child).At("/allow"), "false");
  EXPECT_EQ(EgressOn(a(), CredentialIn(whole)).At("/allow"), "true");
  EXPECT_EQ(DelegateOn(a(), session, "planner").At("/groups"), R"(["spenders","g7"])");
  EXPECT_EQ(Revoke("jti", VerifiedClaims(CredentialIn(narrowed)).At("/jti")).status, 200);
}

TEST_P(AgentPolicyTest, AnEmptiedListAllowsNothing) {
  Start();
  const std::string session = SessionValue(kAlice);
  const std::string planner = Agent(session, "planner");
  for (const std::string emptied : {"groups: []", "harnesses: ", "models: []"}) {
    Replace("policy/halos.yaml", "{name: reviewer}", "{name: reviewer, " + emptied + "}");
    EXPECT_EQ(DelegateOn(a(), session, "reviewer").status, 400) << emptied;
    EXPECT_THAT(a().Get("/api/v1/policy").At("/issues/0/message"), HasSubstr("allows nothing"));
    Replace("policy/halos.yaml", "{name: reviewer, " + emptied + "}", "{name: reviewer}");
  }
  const std::string edits[][3] = {{"halos.yaml", "{name: search,", " rings: [],"},
                                  {"halos.yaml", "{name: search,", " skills: [],"},
                                  {"policy.yaml", "name: base", "\nagents: {remote: []}"},
                                  {"policy.yaml", "order: 2\nprofile:", " #"}};
  for (const auto& [file, place, more] : edits) {
    Replace("policy/" + file, place, place + more);
    EXPECT_EQ(EgressOn(a(), planner).At("/allow"), "false") << more;
    Replace("policy/" + file, place + more, place);
    EXPECT_EQ(EgressOn(a(), planner).At("/allow"), "true") << more;
  }
}

TEST_P(DelegationTest, GV18ScopeAndLifetimeOnlyNarrow) {
  Start();
  const std::string session = SessionValue(kAlice, {"a", "b"});
  const std::string planner = Agent(session, "planner&scope=model:large&expires_in=600");
  for (const char* actor :
       {"reviewer&scope=model:default", "reviewer&scope=group:a",
        "reviewer&scope=group:a+group:b+group:c", "reviewer&scope=all", "tester",
        "reviewer&expires_in=601", "reviewer&expires_in=99999999999999999999"}) {
    EXPECT_EQ(DelegateOn(a(), planner, actor).Said(), "400 invalid_scope") << actor;
  }
  for (const char* actor : {"planner&scope=model:unknown", "planner&expires_in=901"}) {
    EXPECT_EQ(DelegateOn(a(), session, actor).Said(), "400 invalid_scope") << actor;
  }
  const Answer child = VerifiedClaims(Agent(planner, "reviewer&scope=group:b+group:a"));
  EXPECT_EQ(child.At("/models"), R"(["large"])");
  EXPECT_EQ(child.At("/exp"), VerifiedClaims(planner).At("/exp"));
  EXPECT_EQ(DelegateOn(a(), session, "tester").At("/models"), R"(["default"])");
}

TEST_P(DelegationTest, AgentsFollowAnAuthoritativeDirectory) {
  flags["scim-token-sha256-file"] = Write("scim", api::TokenHash(kScimToken));
  flags["scim-authoritative"] = "";
  Start();
  const std::string session = SessionValue(kAlice, {"admins"});
  EXPECT_EQ(OAuthOutcome(DelegateOn(a(), session, "planner")), "400 invalid_grant: " + kTurnedAway);
  const std::string id = ProvisionUser(a(), kAlice);
  const std::string group = ProvisionGroup(a(), "platform", {id});
  const std::string planner = Agent(session, "planner");
  EXPECT_EQ(VerifiedClaims(planner).At("/groups"), R"(["platform"])");
  ChangeMembers(a(), group, "remove", {id});
  EXPECT_EQ(EgressOn(a(), planner).At("/ring"), "ga");
  EXPECT_EQ(EgressOn(a(), Resigned(planner, R"({"sub":"bob"})")).Said(), "403 " + kTurnedAway);
  ScimPatch(a(), "Users/" + id, kDeactivate);
  EXPECT_EQ(EgressOn(a(), planner).status, 403);
  EXPECT_EQ(DelegateOn(a(), planner, "reviewer").Said(), "400 invalid_grant");
  EXPECT_EQ(EgressOn(a(), Agent(Workload(), "planner")).status, 200);
}

TEST_P(DelegationTest, ACredentialListsNamedGroupsFirst) {
  Start();
  const std::string agent = Agent(SessionValue(kAlice, {"chess", "platform"}), "planner");
  EXPECT_EQ(VerifiedClaims(agent).At("/groups"), R"(["platform","chess"])");
}

TEST_P(DelegationTest, EgressIgnoresExtraMembersAndRefusesMisspelledOnes) {
  Start();
  const std::string agent = Agent(SessionValue(kAlice), "planner");
  EXPECT_EQ(EgressOn(a(), agent, R"({"agent":"search","traceId":"7"})").At("/allow"), "true");
  EXPECT_EQ(EgressOn(a(), agent, R"({"agent":"pay","action":"quote"})").At("/allow"), "false");
  EXPECT_EQ(EgressOn(a(), agent, R"({"agent":"pay","skills":"quote"})").status, 400);
}

TEST_P(DelegationTest, GV20EgressIsDecidedByNameOrOriginAndAudited) {
  Start();
  const std::string agent = Agent(SessionValue(kAlice), "planner");
  EXPECT_EQ(EgressOn(a(), agent, R"({"agent":"pay","skill":"quote"})").body,
            R"({"agent":"pay","allow":true,"digest":"sha256:)" + std::string(64, 'a') +
                R"(","reason":"allowed","ring":"ga"})");
  EXPECT_EQ(
      EgressOn(a(), agent, R"({"url":"https://Search.example.com:443/x?k=hunter2"})").At("/allow"),
      "true");
  for (const char* body :
       {R"({"agent":"pay","skill":"refund"})", R"({"agent":"pay"})", R"({"agent":"books"})",
        R"({"agent":"unlisted"})", R"({"url":"http://search.example.com"})",
        R"({"url":"https://search.example.com:444"})",
        R"({"url":"https://search.example.com.example.com"})",
        R"({"url":"https://hunter2@search.example.com"})",
        R"({"agent":"search","url":"https://example.com"})"}) {
    EXPECT_EQ(EgressOn(a(), agent, body).At("/allow"), "false") << body;
  }
  EXPECT_EQ(AuditCount("agent.egress.allow"), 2);
  EXPECT_EQ(AuditCount("agent.egress.deny"), 9);
  EXPECT_THAT(a().Get("/api/v1/audit").body, Not(HasSubstr("hunter2")));
  EXPECT_EQ(EgressOn(a(), Agent(SessionValue(kAlice, {"platform"}), "planner"),
                     R"({"url":"https://pay.example.com"})")
                .At("/allow"),
            "true");
  EXPECT_EQ(EgressOn(a(), agent, "{}").status, 400);
  EXPECT_EQ(EgressOn(a(), agent, R"({"agent":"search"})" + std::string(4096, ' ')).status, 400);
  EXPECT_EQ(EgressOn(a(), SessionValue(kAlice)).status, 401);
  EXPECT_EQ(a().Post("/api/v1/agents/egress", "{}", Session(kAlice, {"admins"})).status, 401);
}

class AgentLimitsTest : public TokenPlane {};
ON_STORES(AgentLimitsTest, "Files");

TEST_P(AgentLimitsTest, ALongChainNamesItsAncestorsNearestFirst) {
  Replace("policy/halos.yaml",
          "agents:", "agents:\n  maxDepth: 3\n  maxTTLSeconds: 500\n  allowedModels: [default]");
  Start();
  const std::string root = Workload();
  const Answer first = DelegateOn(a(), root, "planner");
  EXPECT_EQ(first.At("/expires_in") + first.At("/models") + first.At("/rule"),
            R"(500["default"]<absent>)");
  EXPECT_THAT(LastAudit("agent.token.exchange"),
              HasSubstr("rootKind=workload ttl=8m20s unit= via=workload"));
  const Answer third = VerifiedClaims(Agent(Agent(CredentialIn(first), "reviewer"), "tester"));
  EXPECT_EQ(third.At("/root_kind"), "workload");
  EXPECT_EQ(third.At("/auth_time"), VerifiedClaims(root).At("/iat"));
  EXPECT_EQ(third.At("/anc_jti/0"), VerifiedClaims(CredentialIn(first)).At("/jti"));
  EXPECT_EQ(third.At("/anc_jti/1"), VerifiedClaims(root).At("/jti"));
}

TEST_P(AgentLimitsTest, EgressFollowsTheCurrentPolicyProfileAndUnit) {
  Start();
  const std::string planner = Agent(SessionValue(kAlice, {"finance"}), "planner");
  const std::string reviewer = Agent(planner, "reviewer");
  const std::string tester = Agent(Workload(), "tester");
  Write("policy/finance/unit.yaml",
        "apiVersion: halos.dev/v1\nkind: Unit\nname: finance\nowners: ['@acme/finance']\n"
        "members: {groups: [finance]}\noverlay: {agents: {maxDepth: 1}}\n");
  Replace("policy/halos.yaml", "rings: [team]", "units: [finance]");
  Replace("policy/halos.yaml", "name: tester", "name: renamed");
  Replace("policy/policy.yaml", "name: base", "name: base\nagents: {remote: [books]}");
  Start();
  const Answer allowed = EgressOn(a(), planner, R"({"agent":"books"})");
  EXPECT_EQ(allowed.At("/allow") + " " + allowed.At("/unit"), "true finance");
  EXPECT_THAT(EgressOn(a(), planner).At("/reason"), HasSubstr("excludes"));
  EXPECT_THAT(EgressOn(a(), reviewer).At("/reason"), HasSubstr("maxDepth is 1"));
  EXPECT_THAT(EgressOn(a(), tester).At("/reason"), HasSubstr("agents.actors"));
}

TEST_P(AgentLimitsTest, OnlyParentsThatTheServerDidNotSignAreCharged) {
  Start();
  const std::string workload = Workload();
  const std::string expired = Resigned(workload, absl::StrFormat(R"({"exp":%d})", UnixSeconds()));
  const std::string early =
      Resigned(workload, absl::StrFormat(R"({"nbf":%d})", UnixSeconds() + 600));
  const std::string old_session =
      api::SealCookie({.user = kAlice, .expires_seconds = 1}, kSessionKey);
  const std::string other_generation = api::SealCookie(
      {.user = kAlice, .expires_seconds = UnixSeconds() + 900, .generation = 1}, kSessionKey);
  for (const std::string& parent : {expired, early, old_session, other_generation}) {
    EXPECT_EQ(DelegateOn(a(), parent, "planner").Said(), "400 invalid_grant");
  }
  EXPECT_EQ(EgressOn(a(), expired).status, 401);
  const std::string forged = Resigned(workload, "{}", "kill");
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(OAuthOutcome(DelegateOn(a(), i == 0 ? "a.b" : forged, "planner")), kTokenRejected);
    EXPECT_EQ(EgressOn(a(), forged).status, 401);
  }
  EXPECT_EQ(DelegateOn(a(), forged, "planner").Said(), "429 slow_down");
  EXPECT_EQ(EgressOn(a(), forged).status, 429);
  EXPECT_EQ(EgressOn(a(), Agent(workload, "planner")).status, 200);
}

}  // namespace
}  // namespace plane
