// Requests and configurations that HyperFleet's server accepts.

#include <absl/strings/str_format.h>

#include "tests/control_plane/resources/fixture.h"
#include "tests/support/paths.h"

namespace resource_cli {
namespace {

class HyperFleetClientTest : public ResourceCommandTest {};
ON_STORES(HyperFleetClientTest, "Files");

TEST_P(HyperFleetClientTest, FailureWithLongTextsIsStored) {
  Serve();
  const plane::Answer cluster =
      a().Post(support::kClusters, R"({"kind":"Cluster","name":"prod","spec":{}})");
  Report(cluster.At("/id"), 1);
  EXPECT_EQ(a().Get(cluster.At("/href")).At("/status/conditions/0/status"), "True");
  std::string text;
  while (text.size() < 40'000) {
    text += "\u00e9";
  }
  constexpr char kFailure[] = R"({"adapter":"dns","observed_generation":1,"conditions":[
      {"type":"Available","status":"False","reason":"%s","message":"%s"},
      {"type":"Applied","status":"True"},{"type":"Health","status":"True"}]})";
  const plane::Answer stored = a().Post(cluster.At("/href") + "/statuses",
                                        absl::StrFormat(kFailure, text.substr(0, 1100), text));
  ASSERT_EQ(stored.status, 201);
  EXPECT_EQ(stored.At("/conditions/0/reason"), text.substr(0, 1020) + "\u2026");
  EXPECT_EQ(stored.At("/conditions/0/message"), text.substr(0, 32'764) + "\u2026");
  EXPECT_EQ(a().Get(cluster.At("/href")).At("/status/conditions/0/status"), "False");
}

TEST_P(HyperFleetClientTest, NumericTextComparesAsANumber) {
  Serve();
  ASSERT_THAT(Apply(Doc("Channel", "a",
                        "spec: {v: '4.14'}, labels: {shard: '1', live: 'true', size: 1Gi}") +
                    Doc("Channel", "b", "spec: {v: 4.15}, labels: {shard: '01'}") +
                    Doc("Channel", "c", "spec: {v: '10'}, labels: {shard: '10'}") +
                    Doc("Channel", "d", "spec: {v: '4.14.2'}, labels: {shard: none}") +
                    Doc("Channel", "'7'")),
              StartsWith("0 "));
  for (const auto& [search, expected] :
       std::map<std::string, std::string>{{"spec.v < 4.16", "400"},
                                          {"spec.v < '4.16' and name != 'b'", "acd"},
                                          {"not spec.v < 4.16 and name in ['b', 'c']", "c"},
                                          {"spec.v in [4.140, 10]", "ac"},
                                          {"spec.v between 4.15 and 11", "400"},
                                          {"labels.shard=1", "ab"},
                                          {"labels.shard='1'", "a"},
                                          {"labels.shard != 1", "cd"},
                                          {"labels.shard > 9", "c"},
                                          {"labels.shard in [1, 'none']", "ad"},
                                          {"labels.shard in [10] or name = 7", "7c"},
                                          {"labels.size = 1Gi", "a"},
                                          {"labels.live = true", "a"}}) {
    std::string path = std::string(kApi) + "channels?order=name&search=";
    for (const char c : search) {
      absl::StrAppendFormat(&path, "%%%02X", c);
    }
    const plane::Answer list = a().Get(path);
    std::string names = list.status == 200 ? "" : std::to_string(list.status);
    for (int i = 0; list.status == 200 && i < list.Count("/items"); ++i) {
      names += list.At(absl::StrFormat("/items/%d/name", i));
    }
    EXPECT_EQ(names, expected) << search;
  }
}

TEST_P(HyperFleetClientTest, BodiesAreReadAsGoReadsThem) {
  Serve();
  const plane::Answer made = a().Post(
      std::string(kApi) + "channels",
      R"({"Kind":"Channel","Name":"other","name":"a","SPEC":{"Key":1},"Labels":{"Team":null},
          "references":{"next":null}})");
  ASSERT_EQ(made.status, 201) << made.body;
  EXPECT_EQ(made.At("/name"), "a");
  EXPECT_EQ(made.At("/spec"), R"({"Key":1})");
  EXPECT_EQ(made.At("/labels"), R"({"Team":""})");
  const auto patch = [&](const std::string& body) {
    return a().Call({"PATCH", made.At("/href"), body, plane::As(plane::kAlice)});
  };
  EXPECT_EQ(patch(R"({"Spec":{"Key":2}})").At("/spec/Key"), "2");
  for (const char* wrong : {R"({"spec":{},"Spec":{}})", R"({"Name":"b"})", R"({"Spec":1})",
                            R"({"labels":{"a":1}})", R"({"references":{"unknown":null}})"}) {
    EXPECT_EQ(patch(wrong).status, 400) << wrong;
  }
  constexpr char kReport[] = R"({"Adapter":"dns","observed_generation":2,"Conditions":[
      {"Type":"Available","Status":"True"},{"type":"Applied","status":"True"},
      {"type":"Health","status":"True"}]})";
  EXPECT_EQ(a().Post(made.At("/href") + "/statuses", kReport).status, 201);
}

TEST_P(HyperFleetClientTest, FieldsSelectMembersOfTheOwner) {
  Serve();
  Apply(Doc("Cluster", "prod") + Doc("NodePool", "p", "spec: {}, owner_references: {name: prod}"));
  const std::string path = std::string(kApi) + "nodepools?fields=owner_references";
  EXPECT_EQ(a().Get(path + ".*").body, a().Get(path).body);
  EXPECT_EQ(a().Get(path + ",owner_references.id").body, a().Get(path).body);
  EXPECT_EQ(a().Get(path + ".kind").At("/items/0/owner_references"), R"({"kind":"Cluster"})");
  EXPECT_EQ(a().Get(path + ".name").status, 400);
}

TEST_P(HyperFleetClientTest, KindsMayOmitOnParentDeleteAndUseUnderscores) {
  flags["config"] = Write("config.yaml", R"(entities:
- kind: Cluster
  plural: clusters
  conditions:
  - {type: Quota_OK, when: {expression: 'true'}, output: {status: {expression: 'true'}}}
- {kind: Note, plural: notes, parent_kind: Cluster}
)");
  Start();
  const std::string cluster =
      a().Post(support::kClusters, R"({"kind":"Cluster","name":"a","spec":{}})").At("/href");
  EXPECT_EQ(
      a().Get(std::string(kApi) + "clusters?search=status.conditions.Quota_OK='True'").At("/total"),
      "1");
  EXPECT_EQ(a().Post(cluster + "/notes", R"({"kind":"Note","name":"n","spec":{}})").status, 201);
  EXPECT_EQ(a().Call({"DELETE", cluster, "", plane::As(plane::kAlice)}).status, 409);
}

}  // namespace
}  // namespace resource_cli
