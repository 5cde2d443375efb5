#include "api/control/audit/export/delivery.h"
#include "api/http_client/webhook_signature.h"
#include "tests/control_plane/plane.h"

namespace plane {
namespace {

api::ExportedEntry SampleEntry(const std::string& more = "") {
  return Must(api::ExportedEntry::FromPayload(
      R"({"seq":1,"time":"2026-10-20T08:05:00.250000001Z","actor":"al","action":"a.b",)" + more +
      R"("prev":"","hash":""})"));
}

TEST(SinkFormatTest, SplunkAndSyslogWrapTheHashedLine) {
  const api::ExportedEntry entry = SampleEntry();
  api::SinkConfig sink;
  sink.type = "splunk-hec";
  sink.source_type = "t";
  EXPECT_EQ(api::RenderBatch(sink, "", {&entry, 1}),
            R"({"time":1792483500.25,"source":"halo-server","sourcetype":"t","event":)" +
                entry.line + "}\n");
  sink.type = "syslog";
  const std::string message =
      "<110>1 2026-10-20T08:05:00.25Z h halo-server - audit - " + entry.line;
  EXPECT_EQ(api::RenderBatch(sink, "h", {&entry, 1}),
            std::to_string(message.size()) + " " + message);
}

TEST(SinkFormatTest, OcsfHasItsMembersInOrderAndOmitsEmptyOnes) {
  const auto entry =
      SampleEntry(R"("target":"t","ip":"::1","requestId":"r","details":{"a":"1","b":"2"},)");
  EXPECT_EQ(
      entry.Ocsf(),
      R"({"activity_id":99,"activity_name":"a.b","category_uid":6,)"
      R"("category_name":"Application Activity","class_uid":6003,"class_name":"API Activity",)"
      R"("type_uid":600399,"severity_id":1,"severity":"Informational","status_id":1,)"
      R"("status":"Success","time":1792483500250,"actor":{"user":{"uid":"al","name":"al"}},)"
      R"("api":{"operation":"a.b","request":{"uid":"r"}},"src_endpoint":{"ip":"::1"},)"
      R"("resources":[{"name":"t"}],"metadata":{"version":"1.3.0","product":{"name":"Halos",)"
      R"("vendor_name":"Halos"},"log_name":"audit","sequence":1,"uid":")" +
          entry.hash + R"("},"unmapped":{"prev":"","hash":")" + entry.hash +
          R"(","details":{"a":"1","b":"2"}},"raw_data":)" +
          api::CanonicalJson(api::JsonValue(entry.line)) + "}");
  EXPECT_THAT(SampleEntry().Ocsf(),
              HasSubstr(R"("a.b"},"src_endpoint":{"name":"unknown"},"metadata")"));
  EXPECT_THAT(SampleEntry().Ocsf(), HasSubstr(SampleEntry().hash + R"("},"raw_data")"));
}

// The attributes are those that OCSF 1.3.0 requires of API Activity and of the objects in it.
TEST(SinkFormatTest, OcsfHasTheRequiredAttributesAndTheStatusOfEachAction) {
  const std::map<std::string, std::vector<std::string>> actions = {
      {"Failure",
       {"authz.deny", "login.denied", "agent.egress.deny", "agent.token.denied",
        "workload.token.denied", "budget.correct.failed"}},
      {"Success",
       {"request.deny", "agent.egress.allow", "audit.checkpoint", "session.revoke", "x"}}};
  api::ExportedEntry entry = SampleEntry();
  const auto event = [&entry] { return Answer{{}, api::ParseJson(entry.Ocsf()).value.value()}; };
  for (const auto& [status, names] : actions) {
    for (const std::string& action : names) {
      entry.what.action = action;
      EXPECT_EQ(event().At("/status"), status) << action;
      EXPECT_EQ(event().At("/status_id"), status == "Success" ? "1" : "2") << action;
      for (const char* required :
           {"/activity_id", "/category_uid", "/class_uid", "/type_uid", "/severity_id", "/time",
            "/actor/user/uid", "/api/operation", "/src_endpoint/name", "/metadata/version",
            "/metadata/product/name", "/metadata/product/vendor_name"}) {
        EXPECT_NE(event().At(required), "<absent>") << action << required;
      }
    }
  }
  entry.what.action = "budget.correct.failed";
  entry.what.details["outcome"] = "unknown";
  EXPECT_EQ(event().At("/status_id"), "0");
  entry.what.ip = "10.0.0.1:443";
  EXPECT_EQ(event().At("/src_endpoint"), R"({"name":"10.0.0.1:443"})");
  entry.line.assign(65536, 'x');
  EXPECT_EQ(event().At("/raw_data"), "<absent>");
  EXPECT_EQ(event().At("/unmapped/raw_data"), entry.line);
}

TEST(SinkFormatTest, TheWebhookSignatureMatchesAKnownValue) {
  api::TransferRequest request{
      .url = "",
      .body = R"({"id":"0123456789abcdef01234567","experiment":"exp-a","verdict":"promote"})"};
  api::SignWebhook("acme-hook-secret", {1761123600'000'000}, request);
  EXPECT_EQ(request.headers.at(1).second,
            "sha256=3345fd29667f9b2a175032b0198769eb1fc138cc02de0e2daccecc982a8d428c");
}

}  // namespace
}  // namespace plane
