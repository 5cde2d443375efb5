// What a restore has lost, and what a caller leaves out, is no evidence for a removal.

#include <absl/strings/str_format.h>

#include "tests/control_plane/devices/calls.h"
#include "tests/control_plane/lost/lost_plane.h"
#include "tests/control_plane/scim/calls.h"

namespace plane {
namespace {

class MissingEvidenceTest : public LostPlane {};
ON_STORES(MissingEvidenceTest, "Postgres");

TEST_P(MissingEvidenceTest, ALostReportFinalizesNothing) {
  flags["config"] =
      Write("config.yaml",
            "server: {jwt: {enabled: false}}\n"
            "entities: [{kind: Cluster, plural: clusters, required_adapters: [dns, vm]}]\n");
  Begin();
  const std::string cluster = Cluster("one");
  const std::string generation = Send("DELETE", cluster).At("/generation");
  const auto finalize = [&](const char* adapter) {
    const Answer answer =
        Send("PUT", cluster + "/statuses",
             absl::StrFormat(
                 R"({"adapter":"%s","observed_generation":%s,"observed_time":"%s","conditions":[
            {"type":"Available","status":"False"},{"type":"Applied","status":"False"},
            {"type":"Health","status":"True"},{"type":"Finalized","status":"True"}]})",
                 adapter, generation, engine::FormatTimestamp(engine::SystemClock().Now())));
    EXPECT_LT(answer.status, 300) << answer.body;
    return b().Get(cluster).status;
  };
  BackUp();
  a().Post(kKill, kWhy);
  EXPECT_EQ(finalize("dns"), 200);
  ASSERT_NO_FATAL_FAILURE(Lose());
  EXPECT_EQ(finalize("vm"), 200);
  EXPECT_EQ(finalize("dns"), 404);
}

TEST_P(MissingEvidenceTest, ALostUndoDeletesNothing) {
  flags["config"] = Write("config.yaml",
                          "server: {jwt: {enabled: false}}\n"
                          "entities: [{kind: Cluster, plural: clusters, deletion_delay: 1h}]\n");
  Begin();
  const std::string cluster = Cluster("one");
  Send("DELETE", cluster);
  BackUp();
  a().Post(kKill, kWhy);
  a().Post(cluster + "/restore");
  b().Get(cluster);
  ASSERT_NO_FATAL_FAILURE(Lose());
  ASSERT_TRUE(Eventually([&] { return a().Get(cluster).At("/delete_refusal") != "<absent>"; }));
  a().Post("/api/v1/recovery/apply", R"({"all":true})");
  const Answer after = b().Get(cluster);
  EXPECT_EQ(after.At("/name") + after.At("/delete_after"), "one<absent>");
}

TEST_P(MissingEvidenceTest, AnEmptyChangeOrALostEntryDeprovisionsNobody) {
  flags["scim-token-sha256-file"] = Write("scim", api::TokenHash(kScimToken));
  Begin();
  const Device device = Enroll();
  BackUp();
  const std::string user = "Users/" + ProvisionUser(a(), kAlice);
  EXPECT_EQ(Scim(a(), "PUT", user, R"({"userName":"alice@example.com"})").status, 200);
  Scim(a(), "PUT", user, "{}");
  ScimPatch(a(), user, "");
  ScimPatch(a(), user, R"({"op":"replace","value":{}})");
  ScimPatch(a(), user, R"({"op":"replace","path":"active","value":null})");
  ScimPatch(a(), user, R"({"op":"replace","path":"userName","value":""})");
  EXPECT_EQ(AskRing(b(), device.token).Said(), "200");
  ASSERT_NO_FATAL_FAILURE(Lose());
  EXPECT_TRUE(Eventually([&] { return Scim(a(), "GET", user).status == 404; }));
  EXPECT_EQ(AskRing(b(), device.token).Said(), "200");
}

}  // namespace
}  // namespace plane
