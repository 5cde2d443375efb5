// Case 58 of the resource API: conditions that a kind's own rules derive from reports. The rules
// are those of cases::ConfigFile.

#include <gmock/gmock.h>

#include "tests/api/cases/suites.h"

namespace cases {
namespace {

using testing::HasSubstr;

// A full report of `validation` that also says `more`.
std::string Validation(const std::string& more, const std::string& data = "{}") {
  std::string report = Report("validation", 1);
  report.resize(report.size() - 2);
  return report + "," + more + R"(],"data":)" + data + "}";
}

TEST_P(StatusCases, AKindsOwnRulesMakeConditions) {  // 58
  const std::string cluster = NewCluster();
  const Answer put = Put(cluster, Validation(R"({"type":"QuotaSufficient","status":"True",)"
                                             R"("reason":"Enough","message":"10 of 20"})"));
  EXPECT_EQ(put.status, 201) << put.body;
  const api::JsonValue shown = Get(cluster).Json();
  EXPECT_EQ(Shown(shown, "QuotaValid"), "True@1");
  EXPECT_EQ(Text(*Condition(shown, "QuotaValid"), "reason"), "Enough");
  EXPECT_EQ(Text(*Condition(shown, "QuotaValid"), "message"), Text(shown, "name") + ": 10 of 20");
  EXPECT_EQ(Shown(shown, "QuotaSufficient"), "");
  EXPECT_EQ(Shown(shown, "PolicyValid"), "");
}

TEST_P(StatusCases, AFailingRuleDoesNotRefuseTheReport) {  // 58
  const std::string cluster = NewCluster();
  const std::string checked =
      ConditionBody("PolicyChecked", "True") + "," + ConditionBody("QuotaSufficient", "True");
  EXPECT_EQ(Put(cluster, Validation(checked)).status, 201);
  EXPECT_EQ(ShownAt(cluster, "PolicyValid"), "");
  EXPECT_EQ(ShownAt(cluster, "QuotaValid"), "True@1");
  EXPECT_EQ(Put(cluster, Validation(checked, R"({"policy":{"valid":"false"}})")).status, 201);
  EXPECT_EQ(ShownAt(cluster, "PolicyValid"), "False@1");
}

TEST_P(StatusCases, TheFirstReportGivesAKindWithoutAdaptersItsConditions) {
  for (const char* available : {"True", "Unknown"}) {
    const std::string channel = Text(MakeChannel(FreshName("ch-")), "href");
    EXPECT_EQ(ShownAt(channel, "Reconciled"), "");
    EXPECT_EQ(Put(channel, Report("any", 1, available)).status, 201);
    EXPECT_EQ(ShownAt(channel, "Reconciled"), "False@1");
    EXPECT_EQ(ShownAt(channel, "LastKnownReconciled"), "False@1");
    EXPECT_EQ(Shown(Call("PATCH", channel, R"({"spec":{"a":1}})").Json(), "Reconciled"), "False@2");
    EXPECT_EQ(Call("DELETE", channel).status, 202);
    EXPECT_EQ(Get(channel).status, 404);
  }
}

// A kind that requires no adapter has what its rules say too.
TEST_P(StatusCases, RulesRunWithoutRequiredAdapters) {  // 58
  const std::string region =
      kBase + "/regions/" + Text(Make("/regions", "Region", FreshName("rg-"), "{}"), "id");
  EXPECT_TRUE(Member(Member(Get(region).Json(), "status"), "conditions").get_array().empty());
  std::string report = Report("survey", 1);
  report.insert(report.size() - 1, R"(,"data":{"done":true})");
  EXPECT_EQ(Put(region, report).status, 201);
  const api::JsonValue shown = Get(region).Json();
  EXPECT_EQ(Shown(shown, "Surveyed"), "True@1");
  EXPECT_EQ(Member(Member(shown, "status"), "conditions").get_array().size(), 3U);
  const Answer found = Get(kBase + "/regions?search=status.conditions.Surveyed%3D'True'");
  EXPECT_EQ(Names(found.Json()), std::vector<std::string>{Text(shown, "name")});
  EXPECT_EQ(Call("PATCH", region, R"({"spec":{"a":1}})").status, 200);
  EXPECT_EQ(ShownAt(region, "Surveyed"), "True@2");
}

TEST_P(StatusCases, TextsOfConditionsAreBounded) {
  const std::string cluster = NewCluster();
  const auto with = [](const std::string& member, std::size_t bytes) {
    std::string report = Report("dns", 1);
    const std::string available = R"("Available","status":"True")";
    report.insert(report.find(available) + available.size(),
                  ",\"" + member + "\":\"" + std::string(bytes, 'x') + "\"");
    return report;
  };
  for (const auto& [member, limit] :
       std::vector<std::pair<std::string, std::size_t>>{{"reason", 1024}, {"message", 32768}}) {
    EXPECT_THAT(Put(cluster, with(member, limit + 1)).body,
                HasSubstr('"' + std::string(limit - 3, 'x') + "\u2026\""));
    EXPECT_THAT(Put(cluster, with(member, limit)).body,
                HasSubstr('"' + std::string(limit, 'x') + '"'));
  }
  EXPECT_EQ(Text(*Condition(Get(cluster).Json(), "DnsSuccessful"), "message"),
            std::string(8192, 'x'));
}

TEST_P(StatusCases, PostReportsLikePut) {
  const std::string cluster = NewCluster();
  EXPECT_EQ(Call("POST", cluster + "/statuses", Report("dns", 1)).status, 201);
  EXPECT_EQ(ShownAt(cluster, "DnsSuccessful"), "True@1");
  EXPECT_EQ(Call("POST", cluster + "/statuses", Report("dns", 2)).status, 204);
  const std::string nested = Text(Get(NewPool(cluster)).Json(), "href");
  EXPECT_EQ(Call("POST", nested + "/statuses", Report("validation", 1)).status, 201);
}

TEST_P(StatusCases, DetailsHaveTheTextsThatClientsLookFor) {
  const std::string cluster = NewCluster();
  const auto report = [&](const std::string& body) {
    return Text(Put(cluster, body).Json(), "detail");
  };
  EXPECT_THAT(report(Validation(ConditionBody("Health", "True"))),
              HasSubstr("duplicate condition type"));
  EXPECT_THAT(report(Validation(ConditionBody("", "True"))),
              HasSubstr("condition type cannot be empty"));
  EXPECT_THAT(report(Report("dns", 1, "Maybe")), HasSubstr("invalid status value"));
  for (const char* time : {"2001-01-01T00:00:00Z", "2201-01-01T00:00:00Z"}) {
    EXPECT_THAT(report(Report("dns", 1, "True", "", time)),
                HasSubstr("observed_time must not be more than"));
  }
  const auto create = [&](const std::string& body) {
    return Text(Call("POST", kBase + "/clusters", body).Json(), "detail");
  };
  EXPECT_THAT(create(R"({"kind":"Other","name":"abc","spec":{}})"),
              HasSubstr("kind must be 'Cluster'"));
  EXPECT_THAT(create(R"({"kind":"Cluster","name":"abc","spec":1})"),
              HasSubstr("spec field must be an object"));
}

}  // namespace
}  // namespace cases
