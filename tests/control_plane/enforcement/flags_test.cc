// OpenFeature's remote evaluation. tests/outside runs OpenFeature's own providers against it.

#include "tests/control_plane/enforcement/fixture.h"

namespace plane::enforcement_cases {
namespace {

class FlagsTest : public EnforcementPlane {
 protected:
  void SetUp() override {
    EnforcementPlane::SetUp();
    AddToPolicy(ToggleText("staff", "rules: [{groups: [platform]}]") +
                ToggleText("twin", "default: true") + ExperimentText("twin", "team", 0));
  }
};
ON_STORES(FlagsTest, "Files");

TEST_P(FlagsTest, AKillGivesOffOrTheControlAndANewTag) {
  Start();
  const std::string staff = ContextOf(kAlice, {"platform"});
  EXPECT_EQ(FlagOutcome(Evaluate("staff", staff)), "true TARGETING_MATCH");
  EXPECT_EQ(Evaluate("staff", ContextOf(kAlice, {"b", " platform", "b"})).At("/value"), "true");
  EXPECT_EQ(FlagOutcome(Evaluate("twin", staff)), "true STATIC");
  EXPECT_EQ(FlagOutcome(Evaluate("experiment:twin", staff)), "new SPLIT");
  EXPECT_EQ(Evaluate("experiment:twin", ContextOf(kAlice)).body,
            R"({"key":"experiment:twin","value":"old","variant":"","reason":"STATIC",)"
            R"("metadata":{"ring":"ga"}})");
  const Answer all = Evaluate("", staff);
  EXPECT_EQ(all.Count("/flags"), 5);
  EXPECT_THAT(all.body, HasSubstr(Evaluate("experiment:twin", staff).body));
  EXPECT_EQ(all.Header("access-control-allow-origin"), "*");
  const HttpHeaders holding = {{"X-API-Key", kGatewayToken},
                               {"If-None-Match", "W/" + all.Header("etag")}};
  EXPECT_EQ(Evaluate("", staff, holding).status, 304);
  EXPECT_EQ(Evaluate("", ContextOf(kAlice), holding).status, 200);

  a().Post("/api/v1/toggles/twin/kill", kBecause);
  EXPECT_EQ(Evaluate("", staff, holding).status, 200);
  EXPECT_EQ(FlagOutcome(Evaluate("twin", staff)), "false killed");
  EXPECT_EQ(FlagOutcome(Evaluate("experiment:twin", staff)), "new SPLIT");
  a().Post("/api/v1/experiments/twin/kill", kBecause);
  EXPECT_EQ(FlagOutcome(Evaluate("experiment:twin", staff)), "old killed");
  EXPECT_THAT(a().Get(kCheckPath, ProxyLogin(kAlice, {{"X-Halo-Groups", "x, platform"}}))
                  .Header("x-halo-variants"),
              HasSubstr("twin=old"));
}

TEST_P(FlagsTest, AWorkerEvaluatesALargePolicy) {
  std::string toggles;
  for (int i = 0; i < 100; ++i) {
    toggles += ToggleText("t" + std::to_string(i), "default: true");
  }
  AddToPolicy(toggles);
  Start();
  a().Post("/api/v1/toggles/t99/kill", kBecause);
  const Answer all = Evaluate("", ContextOf(kAlice));
  EXPECT_EQ(all.Count("/flags"), 102);
  EXPECT_THAT(all.body, HasSubstr(R"("t99","value":false,"variant":"off","reason":"STATIC")"));
}

TEST_P(FlagsTest, CountsTheLastOfManyGroups) {
  Start();
  std::vector<std::string> groups(5000);
  for (std::size_t i = 0; i < groups.size(); ++i) {
    groups[i] = "CN=Team " + std::to_string(i) + ",OU=Groups,DC=example,DC=com";
  }
  groups.back() = "platform";
  EXPECT_EQ(FlagOutcome(Evaluate("staff", ContextOf(kAlice, groups))), "true TARGETING_MATCH");
  EXPECT_EQ(Evaluate("", ContextOf(kAlice, groups)).At("/flags/0/metadata/ring"), "team");
}

TEST_P(FlagsTest, AUsersCredentialAsksOnlyAboutThatUser) {
  Start();
  const HttpHeaders agent = Bearer(Agent(SessionValue(kAlice), "planner"));
  for (const HttpHeaders& own : {Bearer(Enroll().token), Session(kAlice, {"admins"}), agent}) {
    EXPECT_EQ(FlagOutcome(Evaluate("staff", ContextOf("ALICE@example.com", {"platform"}), own)),
              "false STATIC");
    EXPECT_EQ(Evaluate("staff", R"({"context":{}})", own).At("/metadata/ring"), "ga");
    EXPECT_EQ(Evaluate("", ContextOf(kCarol), own).Said(),
              "403 this credential may ask only about its own user");
  }
  EXPECT_EQ(Evaluate("staff", "{}", Session(kAlice, {"platform"})).At("/value"), "true");
  const std::pair<std::string, std::string> elsewhere = {"Sec-Fetch-Site", "cross-site"};
  EXPECT_EQ(Evaluate("", "{}", {Session(kAlice)[0], elsewhere}).status, 403);
  for (const HttpHeaders& any : {Bearer(NewServiceToken().At("/token")), As(kAlice)}) {
    EXPECT_EQ(Evaluate("staff", ContextOf(kCarol), {any[0], elsewhere}).At("/metadata/ring"),
              "canary");
  }
  EXPECT_EQ(Evaluate("", "{}", {}).status, 401);
  EXPECT_EQ(Evaluate("", "{}", Bearer(kFleetToken)).Said(), "401 invalid token");
}

TEST_P(FlagsTest, ABadRequestNamesItsFault) {
  Start();
  const std::pair<std::string, const char*> faults[] = {
      {"", "400 PARSE_ERROR"},
      {"[]", "400 PARSE_ERROR"},
      {"{}", "400 TARGETING_KEY_MISSING"},
      {ContextOf(" "), "400 TARGETING_KEY_MISSING"},
      {R"({"context":[]})", "400 INVALID_CONTEXT"},
      {R"({"context":{"targetingKey":7}})", "400 INVALID_CONTEXT"},
      {R"({"context":{"targetingKey":"a","groups":"platform"}})", "400 INVALID_CONTEXT"},
      {R"({"context":{"targetingKey":"a","groups":[1]}})", "400 INVALID_CONTEXT"},
      {ContextOf(std::string(257, 'a')), "400 INVALID_CONTEXT"}};
  for (const auto& [body, outcome] : faults) {
    const Answer one = Evaluate("staff", body);
    EXPECT_EQ(FlagOutcome(one), outcome) << body.substr(0, 80);
    EXPECT_EQ(one.At("/key"), "staff");
    EXPECT_EQ(FlagOutcome(Evaluate("", body)), outcome);
  }
  EXPECT_EQ(FlagOutcome(Evaluate("missing", ContextOf(kAlice))), "404 FLAG_NOT_FOUND");
}

}  // namespace
}  // namespace plane::enforcement_cases
