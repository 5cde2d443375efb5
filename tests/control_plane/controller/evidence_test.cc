// Tests what the ClickHouse source sends, and how it reads answers.

#include "api/http_client/query.h"
#include "api/policy/evidence/clickhouse.h"
#include "tests/control_plane/controller/clickhouse.h"
#include "tests/control_plane/plane.h"
#include "tests/support/logs.h"

namespace plane {
namespace {

class ClickHouseTest : public testing::Test {
 protected:
  // Returns the samples of the variant `a` as JSON, or the error.
  std::string Read(const api::evidence::CallLimits& limits = {}) {
    auto samples = source->ReadSamples("e", "m", "cli", limits);
    return samples.ok()
               ? api::CanonicalJson(api::JsonArray((*samples)["a"].begin(), (*samples)["a"].end()))
               : samples.status().ToString();
  }

  std::string ReadAnswer(const std::string& body, int status = 200) {
    server.AnswerWith(status, body);
    return Read();
  }

  FakeClickHouse server;
  api::evidence::ClickHouseOptions options{api::WithQuery(server.url(), {{"readonly", "2"}}),
                                           "my db&x=+", "reader", "", "hunter2"};
  std::unique_ptr<api::evidence::Source> source = Must(OpenClickHouse(options));
};

TEST_F(ClickHouseTest, KC2NamesTravelAsParametersAndTheLoginAsHeaders) {
  Must(source->ReadSamples("exp-a", "o'clock\\\t&=+%é", "cli", {}));
  const api::RequestPtr request = server.requests().at(0);
  std::string query;
  for (const auto& [name, value] : request->query_parameters()) {
    query.append(name).append(":").append(value).append(" ");
  }
  EXPECT_EQ(query,
            "readonly:2 database:my db&x=+ param_exp:exp-a "
            "param_metric:o'clock\\x5C\\x09&=+%é param_source:cli ");
  EXPECT_EQ(request->body(),
            "SELECT variant, avg(value) AS v FROM halo_metrics WHERE experiment = {exp:String} "
            "AND unit_id != '' AND metric = {metric:String} GROUP BY variant, unit_id "
            "HAVING isFinite(v) FORMAT JSONEachRow");
  EXPECT_TRUE(request->Header("X-ClickHouse-User") == "reader");
  EXPECT_TRUE(request->Header("X-ClickHouse-Key") == "hunter2");

  Must(Must(api::evidence::OpenClickHouse({server.url(), "", "reader"}))->ReadWindow("e", {}));
  EXPECT_TRUE(server.requests().back()->Header("X-ClickHouse-Key") == "");
  Must(Must(api::evidence::OpenClickHouse({server.url()}))->ReadWindow("e", {}));
  EXPECT_FALSE(server.requests().back()->Header("X-ClickHouse-Key").has_value());
  EXPECT_EQ(server.requests().back()->query(), "param_exp=e&param_source=window");
}

TEST_F(ClickHouseTest, TrustedSourcesAskForStampedRowsOverOneConnection) {
  Must(source->ReadSamples("e", "halo.latency.p95_ms", "gateway", {}));
  Must(source->ReadSamples("e", "halo.eval.judge.score", "eval", {}));
  const std::vector<api::RequestPtr> requests = server.requests();
  EXPECT_THAT(std::string(requests.at(0)->body()), HasSubstr("attrs['halo.source'] = 'gateway'"));
  EXPECT_THAT(std::string(requests.at(1)->body()), HasSubstr("attrs['halo.source'] = 'eval'"));
  EXPECT_EQ(requests[0]->remote_address(), requests[1]->remote_address());
}

TEST_F(ClickHouseTest, QuotedNumbersCountAndValuesThatAreNotFiniteDoNot) {
  std::string rows;
  for (const char* value :
       {"1", R"("2.5")", "null", R"("nan")", R"("-inf")", "1e308", "123456789012345680000"}) {
    rows.append(R"({"variant":"a","v":)").append(value).append("}\r\n\n");
  }
  EXPECT_EQ(ReadAnswer(rows), "[1,2.5,1e+308,1.2345678901234568e+20]");
}

TEST_F(ClickHouseTest, AWindowWithoutRowsHasNoStart) {
  EXPECT_FALSE(Must(source->ReadWindow("e", {})).start.has_value());
  server.AnswerWith(200, R"({"n":"7","start":1761123600,"spend":"1.5"})");
  const api::evidence::Window window = Must(source->ReadWindow("e", {}));
  EXPECT_EQ(engine::FormatTimestamp(window.start.value()), "2025-10-22T09:00:00Z");
  EXPECT_EQ(window.spend_usd, 1.5);
}

TEST_F(ClickHouseTest, ABrokenAnswerGivesNoSamples) {
  const std::string row = "{\"variant\":\"a\",\"v\":1}\n";
  const std::pair<std::string, const char*> endings[] = {
      {R"({"exception":"Code: 241. Out of memory"})", "line 2 is not a row: Code: 241"},
      {"__exception__\r\nCode: 241. \x1b", "Code: 241. \\x1b"},
      {R"({"variant":"a","v":1)", "line 2"},
      {R"({"variant":"a","v":1e999})", "line 2"},
      {R"({"variant":"a","v":"1,5"})", "not a number"},
      {R"({"variant":"a","v":true})", "not a number"},
      {R"({"variant":"a"})", "lacks the column"},
      {std::string((8 << 20) + 1, ' '), "more than 8 MiB"},
      {std::string(64 << 20, '\n'), "more than 67108864 bytes"}};
  for (const auto& [ending, error] : endings) {
    EXPECT_THAT(ReadAnswer(row + ending), HasSubstr(error));
  }
  EXPECT_THAT(ReadAnswer(row, 206), HasSubstr("status 206"));
  EXPECT_EQ(ReadAnswer(row), "[1]");
}

TEST_F(ClickHouseTest, ThePasswordStaysInItsHeader) {
  EXPECT_THAT(ReadAnswer("Code: 516. hunter2 is wrong", 403), Not(HasSubstr("hunter2")));
  options.password = "a\r\nX-Other: b";
  EXPECT_THAT(OpenClickHouse(options).status().ToString(), HasSubstr("--clickhouse-password-file"));
}

// Opening connects to nothing.
TEST(ClickHouseOptionsTest, APasswordLeavesTheMachineOnlyWithTls) {
  const auto refusal = [](const char* url, const char* password) {
    return api::evidence::OpenClickHouse({url, "", "reader", "", password}).status().ToString();
  };
  EXPECT_THAT(refusal("http://clickhouse.invalid:8123", "hunter2"), HasSubstr("use https"));
  EXPECT_THAT(refusal("http://reader:hunter2@clickhouse.invalid", ""), HasSubstr("use https"));
  EXPECT_EQ(refusal("http://clickhouse.invalid:8123", ""), "OK");
  for (const char* url : {"https://clickhouse.invalid", "http://localhost:8123",
                          "http://[::1]:8123/?a=b", "http://reader:hunter2@127.0.0.1:8123"}) {
    EXPECT_EQ(refusal(url, "hunter2"), "OK") << url;
  }
}

TEST_F(ClickHouseTest, AQueryEndsAtItsDeadlineOrWhenItIsCancelled) {
  ASSERT_THAT(Read({engine::Deadline::After({})}), HasSubstr("DEADLINE_EXCEEDED"));
  server.Hold(true);
  EXPECT_THAT(Read({.is_wanted = [this] { return server.requests().empty(); }}),
              HasSubstr("CANCELLED"));
  EXPECT_THAT(Read({engine::Deadline::After(std::chrono::milliseconds(20))}),
              HasSubstr("DEADLINE_EXCEEDED"));
  server.Hold(false);
  EXPECT_EQ(Read(), "[]");
}

}  // namespace
}  // namespace plane
