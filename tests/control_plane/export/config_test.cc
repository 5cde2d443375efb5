#include "api/control/audit/export/config.h"

#include "tests/control_plane/export/fixture.h"

namespace plane {
namespace {

// Each row has fields that are added to a webhook, and a part of the refusal.
constexpr std::pair<const char*, const char*> kBadSinks[] = {
    {R"("url":"http://siem.invalid/hunter2")", "url must be https"},
    {R"("url":"https://a:hunter2@localhost")", "url must be https"},
    {R"("colour":"hunter2")", R"(unknown field "colour")"},
    {R"("hmacSecret":{"env":"hunter2","file":"hunter2"})", "exactly one"},
    {R"("hmacSecret":"hunter2")", "wrong type"},
    {R"("hmacSecret":{"env":"hunter2"})", "not set"},
    {R"("hmacSecret":{"file":"hunter2"})", "cannot be read"},
    {R"("headers":{"x-HALO-a":{"env":"PATH"}})", "reserved"},
    {R"("headers":{"Content-Type":{"env":"PATH"}})", "reserved"},
    {R"("headers":{"A: hunter2":{"env":"PATH"}})", "not valid"},
    {R"("headers":{"A":{"file":"tls.key"}})", "one line"},
    {R"("name":"A")", "name must match"},
    {R"("format":"cef")", "native or ocsf"},
    {R"("type":"file")", "type must be"},
    {R"("type":"splunk-hec")", "token"},
    {R"("token":{"env":"PATH"})", "only for splunk-hec"},
    {R"("type":"syslog","url":null,"address":"localhost")", "host:port"},
    {R"("type":"syslog","url":null,"address":"localhost:1","facility":24)", "at most 23"},
    {R"("confirmSeconds":1)", "only for syslog"},
    {R"("caFile":"tls.key")", "no certificate"},
    {R"("certFile":"tls.crt")", "together"},
    {R"("timeoutSeconds":-1)", "negative"},
    {"", "duplicate sink name"},
};

class SinkConfigTest : public ExportPlane {};
ON_BOTH_STORES(SinkConfigTest);

TEST_P(SinkConfigTest, GV24ABadSinkEndsTheStartWithoutShowingUrlOrSecret) {
  for (const auto& [fields, says] : kBadSinks) {
    api::JsonObject sink = api::ParseJson("{" + std::string(fields) + "}").value->as_object();
    sink.emplace("url", "https://localhost/hunter2");
    // The twin keeps the server from starting even if the check in question is broken.
    sinks.clear();
    AddSink("siem", sink);
    AddSink("siem", sink);
    const std::string said = Shell("'" + support::Program("halo-server") +
                                   "' serve --listen=127.0.0.1:0 --audit-config=audit.json $STORE");
    EXPECT_THAT(said, testing::StartsWith("2 error: --audit-config"));
    EXPECT_THAT(said, HasSubstr(says));
    EXPECT_THAT(said, Not(HasSubstr("hunter2")));
  }
}

class AuditFileTest : public ExportPlane {};
ON_STORES(AuditFileTest, "Files");

TEST_P(AuditFileTest, OmittedFieldsHaveDefaultsAndLoopbackMayUseHttp) {
  const auto config = Must(api::ReadAuditConfig(
      Write("f", R"({"export":{"sinks":[{"name":"a","type":"webhook","url":"http://[::1]"}]}})"),
      nullptr));
  EXPECT_EQ(config.batch_size, 100);
  EXPECT_TRUE(config.poll_interval == std::chrono::seconds(5));
  EXPECT_TRUE(config.max_backoff == std::chrono::seconds(300));
  EXPECT_TRUE(config.sinks.at(0).timeout == std::chrono::seconds(10));
}

TEST_P(AuditFileTest, RotationOnlyWarns) {
  flags["audit-config"] = Write("f", R"({"rotation":{"maxBytes":1048576}})");
  Start();
  EXPECT_EQ(Shown(""), R"({"signing":false,"sinks":[],"total":0})");
  EXPECT_EQ(a().Get("/api/v1/audit/sinks", {}).status, 401);
  Must(a().server->Stop());
  EXPECT_THAT(a().server->process().Stderr(), HasSubstr("rotation has no effect"));
}

}  // namespace
}  // namespace plane
