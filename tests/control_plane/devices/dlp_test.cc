// The findings that gateways send from their scans for secrets and injections.

#include "tests/control_plane/devices/calls.h"

namespace plane {
namespace {

class DlpEventsTest : public Plane {
 protected:
  static api::JsonObject Finding() {
    return {{"at", "2026-01-02T03:04:05Z"},
            {"gateway", "halo-proxy"},
            {"subject", kAlice},
            {"protocol", "anthropic-messages"},
            {"direction", "request"},
            {"action", "redact"},
            {"kind", "secret"},
            {"detector", "github-token"},
            {"hash", "0a1b2c3d"},
            {"location", "messages[0].content"},
            {"toolData", true}};
  }

  static Answer SendBatch(const Replica& replica, const std::string& id,
                          const api::JsonArray& events, const std::string& token = kGatewayToken) {
    const api::JsonObject batch = {{"batch", id}, {"events", events}};
    return replica.Post("/api/v1/gateway/dlp/events", api::CanonicalJson(batch), Bearer(token));
  }
};
ON_STORES(DlpEventsTest, "Files");
class SharedDlpEventsTest : public DlpEventsTest {};
ON_STORES(SharedDlpEventsTest, "Postgres");

TEST_P(DlpEventsTest, EachFindingIsAuditedAndABadOneIsNamed) {
  const std::string own = "5d8a1f3c9e7b20461c8f5a3d7e9b0264";
  flags["gateway-dlp-token-file"] = Write("dlp-token", own);
  Start();
  const api::JsonObject injection = {{"direction", "request"},
                                     {"action", "block"},
                                     {"kind", "injection"},
                                     {"detector", "injection"},
                                     {"score", 5},
                                     {"signals", api::JsonTexts({"fake-turn", "hidden-text"})},
                                     {"location", std::string(300, 'x')}};
  const api::JsonArray events = {Finding(), injection};
  ASSERT_EQ(SendBatch(a(), "b1", events, own).body, R"({"duplicate":false,"events":2})");
  EXPECT_EQ(SendBatch(a(), "b2", events).status, 401);
  api::JsonObject leak = Finding();
  leak["hash"] = "the secret itself";
  EXPECT_THAT(SendBatch(a(), "b3", {Finding(), leak}, own).Said(),
              HasSubstr("422 events[1]: hash must"));
  EXPECT_EQ(SendBatch(a(), "", events, own).status, 422);
  const std::string misnamed = R"({"batch":"b5","findings":[]})";
  EXPECT_EQ(a().Post("/api/v1/gateway/dlp/events", misnamed, Bearer(own)).Said(),
            R"(400 invalid JSON: "findings" is an unknown member)");
  EXPECT_EQ(SendBatch(a(), "b4", api::JsonArray(501, Finding()), own).status, 422);

  const Answer secrets = a().Get("/api/v1/audit?action=dlp.secret");
  EXPECT_EQ(secrets.Count("/entries"), 1);
  EXPECT_EQ(secrets.At("/entries/0/actor"), "gateway:unverified");
  EXPECT_EQ(secrets.At("/entries/0/target"), kAlice);
  for (const auto& [name, value] :
       std::map<std::string, std::string>{{"batch", "b1"},
                                          {"claimedGateway", "halo-proxy"},
                                          {"hash", "0a1b2c3d"},
                                          {"toolData", "true"}}) {
    EXPECT_EQ(secrets.At("/entries/0/details/" + name), value);
  }
  const Answer injections = a().Get("/api/v1/audit?action=dlp.injection&target=anonymous");
  EXPECT_EQ(injections.At("/entries/0/details/signals"), "fake-turn,hidden-text");
  EXPECT_EQ(injections.At("/entries/0/details/location"), std::string(253, 'x') + "…");
}

TEST_P(SharedDlpEventsTest, AFullBatchIsAuditedOnceDespiteAnOutageAndRetries) {
  StartTwo();
  const api::JsonArray events(500, Finding());
  TakeStoreAway();
  EXPECT_EQ(SendBatch(a(), "b1", events).status, 503);
  BringStoreBack();
  ASSERT_EQ(SendBatch(a(), "b1", events).body, R"({"duplicate":false,"events":500})");
  const std::string last = a().Get("/api/v1/audit?limit=1").At("/entries/0/seq");
  EXPECT_GE(std::stoi(last), 500);
  EXPECT_EQ(SendBatch(b(), "b1", events).body, R"({"duplicate":true,"events":500})");
  EXPECT_EQ(b().Get("/api/v1/audit?limit=1").At("/entries/0/seq"), last);
}

}  // namespace
}  // namespace plane
