// Repeated, blank and unknown query parameters and headers, on every route that reads some.

#include <gmock/gmock.h>

#include "tests/api/cases/suites.h"

namespace cases {
namespace {

using testing::HasSubstr;

// Returns `path?name=` for every single-valued parameter. `channel` is the path of a channel.
std::vector<std::string> SingleValuedTargets(const std::string& channel) {
  const std::map<std::string, std::vector<std::string>> routes = {
      {kBase + "/channels",
       {"search", "page", "size", "cursor", "ref_type", "ref_target_id", "freshness", "as_of"}},
      {kBase + "/resources", {"kind"}},
      {channel, {"freshness", "as_of"}},
      {channel + "/statuses", {"page", "size"}},
      {channel + "/history", {"limit", "cursor"}},
      {"/api/v1/audit", {"limit", "since", "until", "actor", "action", "target", "freshness"}},
      {"/api/v1/streams", {"freshness"}},
      {"/api/v1/streams/resources/records", {"from", "limit"}}};
  std::vector<std::string> targets;
  for (const auto& [path, names] : routes) {
    for (const std::string& name : names) {
      targets.emplace_back(path).append("?").append(name).append("=");
    }
  }
  return targets;
}

TEST_P(BadInputCases, TwoValuesOfOneParameterAreRefused) {
  std::vector<std::string> targets =
      SingleValuedTargets(Text(MakeChannel(FreshName("q-")), "href"));
  targets.emplace_back("/api/v1/watch?cursor=");
  for (const std::string& target : targets) {
    const Answer answer = AsAdmin("GET", target + "1&" + target.substr(target.find('?') + 1) + "2");
    EXPECT_EQ(answer.status, 400) << target;
    EXPECT_THAT(answer.body, HasSubstr("more than once")) << target;
  }
  EXPECT_EQ(Get("/api/v1/audit?limit=1&limit=2").status, 401);
  const Answer same = Get(kBase + "/channels?size=1&size=1");
  EXPECT_EQ(same.status, 200);
  const Headers cursors = {{"X-Halo-At-Least", same.Header("x-halo-cursor")},
                           {"X-Halo-At-Least", "other"}};
  EXPECT_EQ(Call("GET", kBase + "/channels", "", cursors).status, 400);
}

TEST_P(BadInputCases, BlankParametersAreAbsent) {
  for (const std::string& target :
       SingleValuedTargets(Text(MakeChannel(FreshName("q-")), "href"))) {
    const Answer answer =
        AsAdmin("GET", target + (target.ends_with("kind=") ? "+&fields=id" : "+"));
    EXPECT_EQ(answer.status, 200) << target;
  }
  EXPECT_EQ(Text(Get(kBase + "/channels?search=&search=name='none'").Json(), "total"), "0");
}

TEST_P(BadInputCases, UnknownParametersAreRefused) {
  const std::string channel = Text(MakeChannel(FreshName("q-")), "href");
  const std::map<std::string, std::string> names = {
      {kBase + "/channels?labelSelector=env%3Ddev", "labelSelector; this route takes as_of, "},
      {kBase + "/channels?size=1&serach=name='a'", "serach"},
      {kBase + "/channels?kind=Cluster", "kind"},
      {channel + "/history?curser=", "curser"},
      {"/api/v1/audit?a%0D%0Ab", "a%0D%0Ab"},
      {"/api/v1/killswitch?" + std::string(600, 'b'), "bbb"}};
  for (const auto& [target, name] : names) {
    const Answer answer = AsAdmin("GET", target);
    EXPECT_EQ(answer.status, 400) << target;
    EXPECT_THAT(answer.body, HasSubstr("unknown parameter " + name));
  }
  EXPECT_EQ(Call("DELETE", channel + "?force=true").status, 400);
  EXPECT_EQ(Get(channel + "?&").status, 200);
  EXPECT_EQ(Get("/api/v1/audit?user=ann").status, 401);
  EXPECT_EQ(AsAdmin("GET", "/api/v1/killswitch?freshness=cached").status, 200);
}

TEST_P(BadInputCases, HyperFleetsParametersAreKnown) {
  const std::string channel = Text(MakeChannel(FreshName("q-")), "href");
  const std::string of_list = "?page=1&size=5&pageSize=5&order=name&search=name='a'";
  for (const std::string& target : {kBase + "/channels" + of_list, kBase + "/resources" + of_list,
                                    channel + "/statuses" + of_list, channel + "?search=id='a'"}) {
    EXPECT_EQ(Get(target).status, 200) << target;
  }
}

TEST_P(ListCases, BlankOrderItemsAreDropped) {
  MakeChannel(FreshName("q-"));
  MakeChannel(FreshName("q-"));
  const std::string list = kBase + "/channels?order=";
  EXPECT_EQ(Get(list + "name,").body, Get(list + "name").body);
  EXPECT_EQ(Get(list + "kind,+,name").body, Get(list + "name").body);
  EXPECT_EQ(Get(list + ",,").body, Get(list).body);
}

TEST_P(PatchCases, AWeakTagNamesTheSameVersion) {
  const std::string channel = Text(MakeChannel(FreshName("q-")), "href");
  const Headers weak = {{"If-Match", "W/" + Get(channel).Header("etag")}};
  EXPECT_EQ(Call("PATCH", channel, R"({"spec":{"a":1}})", weak).status, 200);
  EXPECT_EQ(Call("PATCH", channel, R"({"spec":{"a":2}})", weak).status, 412);
}

TEST_P(PatchCases, EveryIfMatchLineCounts) {
  const std::string channel = Text(MakeChannel(FreshName("q-")), "href");
  const Headers lines = {{"If-Match", "\"0-0\""}, {"If-Match", Get(channel).Header("etag")}};
  EXPECT_EQ(Call("PATCH", channel, R"({"spec":{"a":1}})", lines).status, 200);
  EXPECT_EQ(Call("DELETE", channel, "", lines).status, 412);
  EXPECT_EQ(Call("DELETE", channel, "", {{"If-Match", ","}}).status, 412);
}

}  // namespace
}  // namespace cases
