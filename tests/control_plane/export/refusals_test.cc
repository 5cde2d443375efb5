// Sinks whose receivers refuse, are slow, or acknowledge later.

#include <atomic>

#include <absl/strings/str_format.h>

#include "api/control/shared/receivers.h"
#include "tests/control_plane/export/fixture.h"

namespace plane {
namespace {

class RefusedSinkTest : public ExportPlane {
 protected:
  // Starts a server whose sink finds that many entries, and takes batches of 100.
  void StartSink(int entries, api::JsonObject fields) {
    Start();
    Act(entries);
    AddSink("siem", std::move(fields));
    Replace("audit.json", R"("batchSize":3)", R"("batchSize":100)");
    Start();
  }

  api::JsonObject SplunkFields() {
    return {{"type", "splunk-hec"},
            {"url", receiver.url() + "/services/collector/event"},
            {"token", api::JsonObject{{"file", Write("token", "s3cr3t-t0ken")}}}};
  }

  bool ShowsError(const std::string& part) {
    return Eventually([&] { return Shown("/sinks/0/lastError").find(part) != std::string::npos; });
  }

  // The receiver's answers use these, so it is declared after them.
  std::atomic<std::size_t> max_bytes = 0;
  std::atomic<bool> is_indexing = false;
  Receiver receiver;
};
ON_STORES(RefusedSinkTest, "Files");

TEST_P(RefusedSinkTest, ABatchThatIsTooLargeIsHalvedAndOneSuchEntryIsNamed) {
  max_bytes = 100;
  receiver.AnswerBy([this](const api::Request& request) {
    return request.body().size() <= max_bytes
               ? api::JsonResponse(200, "{}")
               : api::JsonResponse(413, "<html><title>413 Request Entity Too Large</title></html>");
  });
  StartSink(60, {{"url", receiver.url()}});
  ASSERT_TRUE(ShowsError("answered 413"));
  ASSERT_THAT(Shown("/sinks/0/lastError"), HasSubstr("Too Large; entry 1 alone has"));
  max_bytes = 16 << 10;
  ASSERT_TRUE(Reaches(60));
  EXPECT_TRUE(Eventually([&] { return Shown("/sinks/0/lastError") == "<absent>"; }));
  Write("copy", receiver.Bodies());
  EXPECT_THAT(Shell("halo audit verify --file copy"), HasSubstr("entries 1 to 60"));
  EXPECT_LT(receiver.requests().size(), 60U) << "The batches grow again.";
}

TEST_P(RefusedSinkTest, ABatchThatKeepsFailingIsHalved) {
  // A proxy gives up on a receiver that is too slow for more than one entry.
  receiver.AnswerBy([](const api::Request& request) {
    return api::JsonResponse(request.body().find("},{") == std::string::npos ? 200 : 504, "{}");
  });
  StartSink(2, {{"url", receiver.url()}});
  EXPECT_TRUE(Reaches(2));
}

TEST_P(RefusedSinkTest, TheErrorHasTheReceiversExplanationAndSaysWhatToDo) {
  receiver.AnswerBy([](const api::Request&) {
    return api::JsonResponse(403, R"({"text":"Invalid token","code":4})");
  });
  StartSink(1, SplunkFields());
  ASSERT_TRUE(ShowsError("403"));
  EXPECT_EQ(Shown("/sinks/0/lastError"),
            "the receiver answered 403: Invalid token; check the sink's secrets");
}

TEST_P(RefusedSinkTest, SplunkGetsAChannelAndABatchCountsOnceItIsIndexed) {
  // Splunk numbers the batches of each channel. This one loses all but the last that it accepted.
  receiver.AnswerBy(
      [this, counts = std::map<std::string, int>()](const api::Request& request) mutable {
        const std::string channel(request.Header("X-Splunk-Request-Channel").value_or(""));
        if (channel.size() != 36) {
          return api::JsonResponse(400, R"({"text":"Data channel is missing","code":10})");
        }
        if (!request.path().ends_with("/ack")) {
          return api::JsonResponse(
              200, absl::StrFormat(R"({"text":"Success","code":0,"ackId":%d})", counts[channel]++));
        }
        const int last = counts[channel] - 1;
        const bool is_indexed =
            is_indexing && request.body() == absl::StrFormat(R"({"acks":[%d]})", last);
        return api::JsonResponse(
            200, absl::StrFormat(R"({"acks":{"%d":%s}})", last, is_indexed ? "true" : "false"));
      });
  api::JsonObject fields = SplunkFields();
  StartSink(2, fields);
  ASSERT_TRUE(Eventually([&] { return receiver.requests().size() >= 3; }));
  ASSERT_EQ(Shown("/sinks/0/lastError"), "<absent>");
  ASSERT_EQ(Shown("/sinks/0/cursor/seq"), "0");

  Must(a().server->Stop());
  Replace("audit.json", R"("name")", R"("confirmSeconds":1,"name")");
  Start();
  ASSERT_TRUE(ShowsError("did not acknowledge"));
  const api::RequestPtr lost = receiver.requests().back();
  is_indexing = true;
  ASSERT_TRUE(Reaches(2));
  EXPECT_NE(receiver.requests().back()->Header("X-Splunk-Request-Channel"),
            lost->Header("X-Splunk-Request-Channel"));
  Act(1);
  EXPECT_TRUE(Reaches(3));
}

class OcsfSinkTest : public Plane {};
ON_STORES(OcsfSinkTest, "Files");

TEST_P(OcsfSinkTest, ARefusalIsAFailureAndAnEntryWithoutAnAddressHasAnEndpoint) {
  Start();
  ASSERT_EQ(a().Get("/api/v1/audit", Session(kAlice)).status, 403);
  const Receiver receiver;
  flags["audit-signing-key-file"] = Write("signing.pem", PrivateKeyPem("signing"));
  flags["audit-config"] = Write("audit.json", R"({"export":{"pollIntervalSeconds":1,"sinks":[
      {"name":"siem","type":"webhook","format":"ocsf","url":")" +
                                                  receiver.url() + R"("}]}})");
  Start();
  ASSERT_TRUE(
      Eventually([&] { return receiver.Bodies().find("audit.checkpoint") != std::string::npos; }));
  EXPECT_THAT(receiver.Bodies(), testing::ContainsRegex(R"("authz.deny"[^{]*"status":"Failure")"));
  EXPECT_THAT(receiver.Bodies(),
              HasSubstr(R"("audit.checkpoint"},"src_endpoint":{"name":"unknown"})"));
}

TEST(RefusalTextTest, AnExplanationIsOneShortLineWithoutSecrets) {
  const api::TransferRequest request{.url = "https://h.example.com/hunter/abc?sig=opensesame",
                                     .headers = {{"Authorization", "Bearer swordfish"}}};
  const auto described = [&request](const std::string& body) {
    return api::DescribeRefusal(request, {400, body});
  };
  EXPECT_EQ(described("invalid_payload"), "400: invalid_payload");
  EXPECT_EQ(described("Cannot POST /hunter/abc\nat main.js"), "400: Cannot POST /.../...");
  EXPECT_EQ(described(R"({"error":{"message":"Bearer swordfish, %3Dopensesame"}})"),
            "400: Bearer ..., %...");
  EXPECT_EQ(described("request 4bf92f3577b34da6 \x1B[2J"), R"(400: request ... \x1b[2J)");
  EXPECT_EQ(described("<html><body>no title</body></html>"), "400");
  EXPECT_EQ(described("{}"), "400");
  EXPECT_LT(described(std::string(9999, '\x80')).size(), 900U);
}

}  // namespace
}  // namespace plane
