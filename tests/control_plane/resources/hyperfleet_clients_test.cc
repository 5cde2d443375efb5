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

}  // namespace
}  // namespace resource_cli
