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
  ASSERT_THAT(Apply(Doc("Channel", "a", "spec: {v: '4.14'}, labels: {shard: '1', live: 'true'}") +
                    Doc("Channel", "b", "spec: {v: 4.15}, labels: {shard: '01'}") +
                    Doc("Channel", "c", "spec: {v: '10'}, labels: {shard: '10'}") +
                    Doc("Channel", "d", "spec: {v: '4.14.2'}, labels: {shard: none}") +
                    Doc("Channel", "'7'")),
              StartsWith("0 "));
  for (const auto& [search, expected] :
       std::map<std::string, std::string>{{"spec.v < 4.16", "ab"},
                                          {"spec.v < '4.16'", "abcd"},
                                          {"not spec.v < 4.16", "c"},
                                          {"spec.v in [4.140, 10]", "ac"},
                                          {"spec.v between 4.15 and 11", "bc"},
                                          {"labels.shard=1", "ab"},
                                          {"labels.shard='1'", "a"},
                                          {"labels.shard != 1", "cd"},
                                          {"labels.shard > 9", "c"},
                                          {"labels.shard in [1, 'none']", "ad"},
                                          {"labels.shard in [10] or name = 7", "7c"},
                                          {"labels.live = true", "a"}}) {
    std::string path = std::string(kApi) + "channels?order=name&search=";
    for (const char c : search) {
      absl::StrAppendFormat(&path, "%%%02X", c);
    }
    const plane::Answer list = a().Get(path);
    std::string names;
    for (int i = 0; list.status == 200 && i < list.Count("/items"); ++i) {
      names += list.At(absl::StrFormat("/items/%d/name", i));
    }
    EXPECT_EQ(names, expected) << search;
  }
}

}  // namespace
}  // namespace resource_cli
