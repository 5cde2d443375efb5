#include <absl/strings/str_format.h>

#include "api/http_client/transfer.h"
#include "tests/control_plane/shadow/fixture.h"

namespace plane {
namespace {

TEST_P(ShadowTest, C55KC21EachBadJobGetsItsCodeAndCallsNoUpstream) {
  const ShadowWorker worker = Serve("-policy policy.json");
  const auto expect = [&](const std::string& job, const char* answer) {
    EXPECT_THAT(worker.Post(job), HasSubstr(answer)) << job.substr(0, 300);
  };
  std::string largest = MirrorJob();
  largest.resize(8 << 20, ' ');
  EXPECT_EQ(worker.Post("{", {{"X-Halo-Shadow-Token", "wrong"}}), "401 unauthorized");
  EXPECT_EQ(worker.Post(largest + " ", {}), "401 unauthorized");
  for (const std::string& job : std::vector<std::string>{
           "", "{", "[]", largest + " ", std::string(100'000, '['), MirrorJob(R"("upstream":"x")"),
           MirrorJob(R"("ring":1)"), MirrorJob(R"("headers":[])"), MirrorJob(R"("body":[])"),
           MirrorJob(R"("headers":{"openai-beta":"a\r\nb: c"})")}) {
    expect(job, "400 bad job: ");
  }
  expect(MirrorJob(R"("method":"GET")"), "400 the job's method");
  for (const char* more : {R"("protocol":"gemini")", R"("path":"/v1/messages/count_tokens")",
                           R"("protocol":"gemini","path":"/v1/models/fast:countTokens")",
                           R"("protocol":"bedrock-invoke","path":"/model/../x/invoke")",
                           R"("protocol":"bedrock-invoke","path":"/model//invoke")"}) {
    expect(MirrorJob(more), "400 the job's path");
  }
  expect(MirrorJob(R"("body":null)"), "400 the job has no body");
  expect(largest, "503 policy not loaded");
  EXPECT_THAT(worker.Get("/readyz"), HasSubstr("503 policy not loaded"));
  Compile();
  EXPECT_EQ(worker.Get("/readyz"), "200 ok");
  expect(MirrorJob(R"("body":{})"), "400 the request has no model alias");
  expect(MirrorJob(R"("experiment":"x")"), "400 there is no running shadow experiment");
  for (const char* more : {R"("variant":"x")", R"("variant":"a","body":{"model":"deep"})",
                           R"("body":{"model":"other"})"}) {
    expect(MirrorJob(more), "400 the experiment has no candidate variant");
  }
  const char* const policies[][3] = {
      {"running", "paused", "400 there is no running"},
      {"\"shadow\"", "\"canary\"", "400 there is no running"},
      {"\"up-b\":", "\"up-c\":", "500 the policy does not define"},
      {"\"small\":", "\"m-1\":{\"inputPerMTok\":-1},\"small\":", "500 the policy has a negative"},
      {"http://", "ftp://", "500 the upstream"},
      {"http://", "http:///", "500 the upstream"},
      {"http://", "http://me:pass@", "500 the upstream"},
      {"{", "[", "500 the upstream"},  // The last snapshot that loaded stays.
  };
  for (const auto& [from, to, answer] : policies) {
    Compile(from, to);
    expect(MirrorJob(), answer);
  }
  EXPECT_EQ(provider.count(), 0);
  EXPECT_EQ(worker.Metric("reserved_usd") + worker.Metric("spend_usd"), 0);
}

TEST_P(ShadowTest, KC22EachProtocolGetsTheTargetsModelAndDoesNotStream) {
  const ShadowWorker worker = Serve("-price-out 0");
  const std::string kept = R"("z":[1.10,123456789012345678901234,"\ud83d \"}\\"])";
  const std::string body = R"({ "str\u0065am": true, )" + kept + R"(, "model": "deep" })";
  const std::string cases[][3] = {
      {"anthropic-messages", "/v1/messages", "/v1/messages"},
      {"openai-responses", "/v1/responses", "/v1/responses"},
      {"bedrock-invoke", "/model/deep/converse-stream", "/model/a%3Ab%2Fc/converse"},
      {"bedrock-invoke", "/model/d%65ep/invoke-with-response-stream", "/model/a%3Ab%2Fc/invoke"},
      {"gemini", "/v1/models/deep:streamGenerateContent", "/v1/models/a%3Ab%2Fc:generateContent"},
      {"gemini", "/v1beta/models/deep:generateContent", "/v1beta/models/a%3Ab%2Fc:generateContent"},
  };
  int done = 0;
  for (const auto& [protocol, path, sent] : cases) {
    worker.Accept(MirrorJob(
        absl::StrFormat(R"("protocol":"%s","path":"%s","body":%s)", protocol, path, body)));
    worker.AwaitMetric("mirrored_total", ++done);
    const std::string end = protocol == "openai-responses" ? R"(,"store":false,"stream":false})"
                                                           : R"(,"stream":false})";
    EXPECT_EQ(
        provider.CallTo("/b" + sent + "?v=1")->body(),
        path == sent ? absl::StrFormat(R"({"model":"a:b/c",%s%s)", kept, end) : "{" + kept + "}");
  }
  EXPECT_EQ(provider.CallTo("/a/model/m-3/converse")->body(), "{" + kept + "}");
  EXPECT_THAT(Pairs().at(0).body, HasSubstr(":true," + kept + R"(,"model":"deep"},"control")"));
  Replace("policy/policy.yaml", "running", "paused");
  EXPECT_TRUE(Eventually([&] { return worker.Post().starts_with("400"); }));
}

TEST_P(ShadowTest, KC23EachUpstreamGetsOnlyItsOwnCredentials) {
  Write("headers", "up-a: {X-Api-Key: ${KEY_OF_A}}\nup-b: {Authorization: b, OpenAI-Beta: own}");
  const ShadowWorker worker = Serve("-upstream-headers headers");
  worker.Accept(MirrorJob(R"("headers":{"Authorization":"c","X-Api-Key":"c","Cookie":"c",)"
                          R"("Anthropic-Version":"1","anthropic-beta":"2","openai-beta":"3"})"));
  AwaitCalls(2);
  const auto sent = [&](const char* target) {
    std::string all;
    for (const char* name : {"authorization", "x-api-key", "cookie", "anthropic-version",
                             "anthropic-beta", "openai-beta", "content-type"}) {
      all.append(provider.CallTo(target)->Header(name).value_or("")).append("|");
    }
    return all;
  };
  EXPECT_EQ(sent("/a/v1/messages"), "|a: #1||1|2|3|application/json|");
  EXPECT_EQ(sent("/b/v1/messages?v=1"), "b|||1|2|own|application/json|");
}

TEST_P(ShadowTest, KC24ARedirectOrAHugeResponseIsAnErrorOfThatSide) {
  const ShadowWorker worker = Serve();
  provider.Respond(api::TextResponse(302, "moved").With("Location", provider.url + "/x/y/z"));
  worker.Accept(MirrorJob(R"("session_id":"s")"));
  worker.AwaitMetric("mirrored_total", 1);
  EXPECT_EQ(provider.count(), 2);
  provider.Respond(api::TextResponse(200, std::string((8 << 20) + 1, 'x')));
  worker.Accept();
  worker.AwaitMetric("mirrored_total", 2);
  const std::vector<Answer> pairs = Pairs();
  EXPECT_EQ(pairs.at(0).At("/control/status"), "302");
  EXPECT_THAT(pairs.at(0).body, HasSubstr(R"("ring":"pilot","session_id":"s","protocol")"));
  EXPECT_THAT(pairs.at(0).body, HasSubstr(R"("response":"moved","error":"upstream status 302")"));
  EXPECT_EQ(pairs.at(1).At("/candidate/error"), "upstream up-b: more than 8388608 bytes");
  EXPECT_EQ(worker.Metric("errors_total"), 4);
}

TEST_P(ShadowFileTest, LateResponseHeadersEndACall) {
  provider.Respond(std::nullopt);
  const auto answer = api::Transfer({.url = provider.url + "/a/b/c",
                                     .timeout = std::chrono::hours(1),
                                     .header_timeout = std::chrono::milliseconds(1)},
                                    std::atomic<bool>());
  EXPECT_THAT(answer.status().ToString(), HasSubstr("headers did not arrive"));
}

TEST_P(ShadowFileTest, OnlyTheMetricsListenerNeedsNoToken) {
  ShadowWorker worker = Serve("-metrics-listen 127.0.0.1:0");
  EXPECT_EQ(worker.Get("/metrics"), "401 unauthorized");
  worker.url =
      "http://" + api::shadow::RawObject(worker.AwaitLog("also listening")).Text("address");
  EXPECT_THAT(worker.Get("/metrics"), HasSubstr("\nhalo_shadow_budget_usd 50"));
  EXPECT_THAT(worker.Post(), HasSubstr("404"));
}

TEST_P(ShadowFileTest, WrongSettingsNameTheirCause) {
  Write("unset", "up-a:\n  X-Api-Key: secret${NOT_SET}");
  Write("flat", "X-Api-Key: secret");
  const char* const cases[][2] = {
      {"HALO_SHADOW_TOKEN= halo-shadow", "2 error: HALO_SHADOW_TOKEN is required"},
      {"HALO_SHADOW_POLICY= halo-shadow serve", "2 error: --policy or"},
      {"HALO_SHADOW_AUTH_HEADER=secret halo-shadow", "2 error: HALO_SHADOW_AUTH_HEADER"},
      {"halo-shadow -budget-usd 0", "2 error: --budget-usd must be a number > 0"},
      {"halo-shadow --price-in=nan", "2 error: --price-in must be"},
      {"halo-shadow -queue", "2 error: --queue: 1 required N missing"},
      {"halo-shadow -token=secret", "2 error: unknown flag --token;"},
      {"halo-shadow -queue 1 serve", "2 error: the command must come before"},
      {"halo-shadow -auto-migrate=maybe", "2 error: --auto-migrate must be"},
      {"halo-shadow decrypt-pairs -listen :1", "2 error: unknown flag --listen"},
      {"halo-shadow decrypt-pairs -- -rows", "1 error: cannot read -rows"},
      {"halo-shadow -pair-key-file= -queue 1", "2 error: --pair-key-file must name a file"},
      {"halo-shadow export", "2 error: unexpected argument"},
      {"halo-shadow export-pairs", "2 error: --database-url-file is required"},
      {"halo-shadow -pair-key-file ''", "2 error: --pair-key-file must name a file"},
      {"HALO_SHADOW_PAIR_KEY_FILE=flat halo-shadow", "1 error: the pair key in flat"},
      {"halo-shadow -upstream-headers unset", "1 error: unset:2: the variable NOT_SET"},
      {"halo-shadow -upstream-headers flat", "1 error: flat:1: the file must have the form"},
      {"halo-shadow", "2 error: --pair-key-file is required"},
      {"halo-shadow -pair-key-file key -out policy", "1 error: policy is not a regular file"},
      {"halo-shadow decrypt-pairs policy", "1 error: cannot read policy"},
  };
  for (const auto& [command, message] : cases) {
    const std::string said = Shell(command);
    EXPECT_THAT(said, HasSubstr(message));
    EXPECT_EQ(said.find("secret"), std::string::npos);
  }
}

}  // namespace
}  // namespace plane
