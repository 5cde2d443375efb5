// Cases 20 to 25 of the resource API: PATCH.

#include <gmock/gmock.h>

#include "tests/api/cases/suites.h"

namespace cases {
namespace {

using testing::HasSubstr;

TEST_P(PatchCases, ASpecIsReplaced) {  // 20
  const std::string path =
      kBase + "/clusters/" + Text(MakeCluster(FreshName("spec-"), R"({"old":true})"), "id");
  const Answer patched = Call("PATCH", path, R"({"spec":{"region":"eu","provider":"aws"}})");
  ASSERT_EQ(patched.status, 200) << patched.body;
  EXPECT_EQ(Text(patched.Json(), "generation"), "2");
  EXPECT_EQ(Text(patched.Json(), "spec"), R"({"provider":"aws","region":"eu"})");
  const api::JsonValue* reconciled = nullptr;
  const api::JsonValue document = patched.Json();
  reconciled = Condition(document, "Reconciled");
  ASSERT_NE(reconciled, nullptr);
  EXPECT_EQ(Text(*reconciled, "observed_generation"), "2");
}

TEST_P(PatchCases, AMergePatchChangesOnlyWhatItNames) {
  const std::string spec = R"({"backups":true,"big":9007199254740993,"disk":{"a":1,"b":[1,2]}})";
  const std::string path = Text(MakeCluster(FreshName("merge-"), spec), "href");
  const auto patch = [&](const std::string& body,
                         const char* type = "Application/Merge-Patch+JSON; charset=utf-8") {
    return Call("PATCH", path, body, {{"Content-Type", type}});
  };
  patch(R"({"labels":{"a":"1","b":"2"}})");
  const Answer merged =
      patch(R"({"spec":{"disk":{"a":null,"b":[3],"c":{"d":null}}},"labels":{"a":null,"c":"3"}})");
  EXPECT_EQ(Text(merged.Json(), "spec"),
            R"({"backups":true,"big":9007199254740993,"disk":{"b":[3],"c":{}}})");
  EXPECT_EQ(Text(merged.Json(), "labels"), R"({"b":"2","c":"3"})");
  EXPECT_EQ(patch(R"({"spec":{}})").body, merged.body);
  for (const char* wrong : {R"({"spec":null})", R"({"spec":[]})", R"({"name":null})", "[]", "{}"}) {
    EXPECT_EQ(patch(wrong).status, 400) << wrong;
  }
  EXPECT_EQ(patch(R"({"spec":{}})", "application/strategic-merge-patch+json").status, 400);
  EXPECT_TRUE(Member(patch(R"({"labels":null})").Json(), "labels").is_null());
  EXPECT_EQ(Text(patch(R"({"spec":{"a":1}})", "application/json").Json(), "spec"), R"({"a":1})");
  EXPECT_EQ(Call("PATCH", kBase + "/clusters/none", R"({"spec":{}})",
                 {{"Content-Type", "application/merge-patch+json"}})
                .status,
            404);
}

TEST_P(PatchCases, LabelsAreReplaced) {  // 21
  const std::string path = kBase + "/clusters/" + Text(MakeCluster(FreshName("labels-")), "id");
  const Answer first = Call("PATCH", path, R"({"labels":{"a":"1","b":"2"}})");
  EXPECT_EQ(first.status, 200);
  EXPECT_EQ(Text(first.Json(), "generation"), "2");
  EXPECT_EQ(Text(first.Json(), "labels"), R"({"a":"1","b":"2"})");
  const Answer second = Call("PATCH", path, R"({"labels":{"c":"3"}})");
  EXPECT_EQ(Text(second.Json(), "labels"), R"({"c":"3"})");
  const Answer cleared = Call("PATCH", path, R"({"labels":{}})");
  EXPECT_EQ(Text(cleared.Json(), "generation"), "4");
  EXPECT_TRUE(Member(cleared.Json(), "labels").is_null()) << cleared.body;
}

TEST_P(PatchCases, TheSameAgainChangesNothing) {  // 22
  const std::string path = kBase + "/clusters/" + Text(MakeCluster(FreshName("same-")), "id");
  const std::string body = R"({"spec":{"a":1,"b":[1,2]}})";
  const Answer first = Call("PATCH", path, body);
  const std::uint64_t tx = Tx();
  const Answer second = Call("PATCH", path, R"({"spec":{"b":[1,2],"a":1.0}})");
  EXPECT_EQ(second.status, 200);
  EXPECT_EQ(second.body, first.body);
  EXPECT_EQ(second.Header("etag"), first.Header("etag"));
  EXPECT_EQ(Tx(), tx);
}

TEST_P(PatchCases, OnlySpecAndLabelsCanBePatched) {  // 23
  const std::string path = kBase + "/clusters/" + Text(MakeCluster(FreshName("keys-")), "id");
  for (const std::string body : {"{}", R"({"spec":null,"labels":null})"}) {
    const Answer refused = Call("PATCH", path, body);
    EXPECT_EQ(refused.status, 400);
    EXPECT_EQ(Text(refused.Json(), "code"), "HYPERFLEET-VAL-005") << body;
  }
  for (const std::string body : {R"({"name":"new","spec":{}})", R"({"kind":"Channel"})",
                                 R"({"tenancy":{},"spec":{}})", "[]", ""}) {
    const Answer refused = Call("PATCH", path, body);
    EXPECT_EQ(refused.status, 400);
    EXPECT_EQ(Text(refused.Json(), "code"), "HYPERFLEET-VAL-006") << body;
  }
}

TEST_P(PatchCases, WhatIsBeingDeletedStaysAsItIs) {  // 24
  const std::string cluster = Text(MakeCluster(FreshName("gone-")), "id");
  const std::string pool = Text(MakeNodePool(cluster, "pool"), "id");
  ASSERT_EQ(Call("DELETE", kBase + "/clusters/" + cluster).status, 202);
  for (const std::string& path :
       {"/clusters/" + cluster, "/clusters/" + cluster + "/nodepools/" + pool}) {
    const Answer refused = Call("PATCH", kBase + path, R"({"spec":{"a":1}})");
    EXPECT_EQ(refused.status, 409);
    EXPECT_EQ(Text(refused.Json(), "code"), "HYPERFLEET-CNF-003");
    EXPECT_THAT(Text(refused.Json(), "detail"), HasSubstr("marked for deletion"));
  }
}

TEST_P(PatchCases, WhatIsGoneIsNotFound) {  // 25
  const std::string path = kBase + "/channels/" + Text(MakeChannel(FreshName("gone-")), "id");
  ASSERT_EQ(Call("DELETE", path).status, 202);
  EXPECT_EQ(Call("PATCH", path, R"({"spec":{"a":1}})").status, 404);
}

TEST_P(PatchCases, LabelErrorsSayWhatIsValid) {
  const std::string channel = Text(MakeChannel(FreshName("lb-")), "href");
  for (const char* body : {R"({"labels":{"a":"two words"}})", R"({"labels":{"two words":"a"}})"}) {
    EXPECT_THAT(Call("PATCH", channel, body).body,
                testing::HasSubstr("at most 63 letters, digits"));
  }
}

TEST_P(PatchCases, ANumberKeepsItsValueOrIsRefused) {
  const std::string channel = Text(MakeChannel(FreshName("nr-")), "href");
  const auto patch = [&](const std::string& number) {
    return Call("PATCH", channel, R"({"spec":{"n":)" + number + "}}");
  };
  const std::map<std::string, std::string> kept = {
      {"9007199254740993.0", "9007199254740993"},
      {"-9.007199254740993e15", "-9007199254740993"},
      {"999999999999999999.0", "999999999999999999"},
      {"18446744073709551615.0", "18446744073709551615"},
      {"1e20", "1e+20"},
      {"100000000000000000000", "1e+20"},
      {"-10000000000000000000", "-1e+19"},
      {"0.10", "0.1"},
      {"0.10000000000000001", "0.1"},
      {"0.30000000000000004", "0.30000000000000004"},
      {"-0.0e5", "0"},
      {"1e23", "1e+23"}};
  for (const auto& [sent, shown] : kept) {
    EXPECT_THAT(patch(sent).body, testing::HasSubstr(R"({"n":)" + shown + "}")) << sent;
    EXPECT_EQ(patch(shown).status, 200) << shown;
  }
  for (const char* sent : {"123456789012345678.5", "99999999999999999.5", "0.1234567890123456789",
                           "1e-400", "100000000000000000001", "-9223372036854775809.0"}) {
    EXPECT_EQ(patch(sent).status, 400) << sent;
  }
  std::string report = Report("any", 1);
  report.insert(1, R"("data":{"n":123456789012345678.5},)");
  EXPECT_EQ(Call("PUT", channel + "/statuses", report).status, 400);
}

TEST_P(PatchCases, ReorderedJsonIsTheSameIdempotentRequest) {
  const std::string channel = Text(MakeChannel(FreshName("id-")), "href");
  const Headers key = {{"Idempotency-Key", "k"}};
  const Answer first = Call("PATCH", channel, R"({"spec":{"b":[1,2],"a":1},"labels":{}})", key);
  const Answer again = Call("PATCH", channel, R"({"labels": {}, "spec": {"a":1,"b":[1,2]}})", key);
  EXPECT_EQ(again.Header("idempotent-replayed"), "true");
  EXPECT_EQ(again.Header("x-halo-request-hash"), "");
  EXPECT_EQ(again.body, first.body);
  EXPECT_EQ(Call("PATCH", channel, R"({"spec":{"b":[2,1],"a":1},"labels":{}})", key).status, 422);
}

}  // namespace
}  // namespace cases
