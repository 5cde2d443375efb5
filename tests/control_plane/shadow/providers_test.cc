// What halo-shadow sends to each provider, and what it never sends.

#include <absl/strings/str_format.h>

#include "api/common/text_file.h"
#include "api/policy/load.h"
#include "tests/control_plane/shadow/fixture.h"
#include "tests/support/reserved_address.h"

namespace plane {
namespace {

TEST_P(ShadowFileTest, ARequestThatCanActIsRefusedAndItsCredentialsAreNotStored) {
  const std::string mcp = R"({"type":"mcp","require_approval":"never","authorization":"hush"})";
  const std::string servers = R"([{"type":"url","authorization_token":"hush"}])";
  const std::string added = R"({"type":"tool_addition","tool":{"type":"tool_definition",)"
                            R"("definition":{"type":"web_fetch_20250910"}}})";
  const std::string cases[][3] = {
      {"messages", R"("messages":[{"content":[)" + added + "]}]", "web_fetch_20250910"},
      {"invoke", R"("messages":[{"content":[{"tool_changes":[)" + added + "]}]}]",
       "web_fetch_20250910"},
      {"messages", R"("mcp_servers":)" + servers, "mcp_servers"},
      {"messages", R"("mcp\u005fservers":)" + servers + R"(,"mcp_servers":[])", "mcp_servers"},
      {"messages", R"("container":"container_1")", "container"},
      {"messages", R"("api_key":"hush")", "api_key"},
      {"responses", R"("extra_body":{"tools":[)" + mcp + "]}", "extra_body"},
      {"messages", R"("tools":[{"name":"f"},{"type":"web_fetch_20250910"}])", "web_fetch_20250910"},
      {"messages", R"("tools":[{"type":"code_execution_20250825"}])", "code_execution_20250825"},
      {"messages", R"("tools":[{"type":"web_search_20250305"}])", "web_search_20250305"},
      {"responses", R"("conversation":{"id":"conv_1"})", "conversation"},
      {"responses", R"("prompt":{"id":"pmpt_1"})", "prompt"},
      {"responses", R"("tools":[)" + mcp + "]", "mcp"},
      {"responses", R"("Tools":[)" + mcp + R"(],"tools":[])", "mcp"},
      {"responses", R"("tools":[{"type":"function","type":"mcp"}])", "mcp"},
      {"responses", R"("tools":[{"type":"namespace","tools":[)" + mcp + "]}]", "mcp"},
      {"responses", R"("input":[{"type":"additional_tools","tools":[)" + mcp + "]}]", "mcp"},
      {"responses", R"("input":[{"type":"mcp_approval_response"}])", "mcp_approval_response"},
      {"responses", R"("tools":[{"type":"shell","environment":{"type":"container_auto"}}])",
       "shell"},
      {"responses", R"("tools":[{"type":"tool_search"}])", "tool_search"},
      {"responses", R"("tools":[{"type":"code_interpreter"}])", "code_interpreter"},
      {"responses", R"("tools":[{"type":"mcp","authorization":"hush","type":"web_search"}])",
       "mcp"},
      {"gemini", R"("tools":[{"mcpServers":[{"name":"hush"}]}])", "mcpServers"},
      {"gemini", R"("tools":{"url_context":{}})", "url_context"},
      {"gemini", R"("cachedContent":"cachedContents/1")", "cachedContent"},
      {"invoke", R"("mcp_servers":)" + servers, "mcp_servers"},
      {"invoke", R"("web_search_options":{})", "web_search_options"},
      {"converse", R"("toolConfig":{"tools":[{"systemTool":{"name":"x"}}]})", "systemTool"},
      {"converse", R"("additionalModelRequestFields":{"mcp_servers":)" + servers + "}",
       "mcp_servers"},
  };
  const ShadowWorker worker = Serve("-price-out 0");
  for (const auto& [call, members, cause] : cases) {
    EXPECT_THAT(worker.Post(CallJob(call, "fast", members)),
                testing::AllOf(HasSubstr("400 the request is not replayed"),
                               HasSubstr("\"" + cause + "\""), Not(HasSubstr("hush"))))
        << members;
  }
  EXPECT_EQ(provider.count(), 0);
  EXPECT_EQ(Shell("cat pairs.jsonl; ls pairs.jsonl.jobs"), "0 ");
  EXPECT_THAT(worker.process->Stderr(), Not(HasSubstr("hush")));
}

TEST_P(ShadowFileTest, ToolsThatTheClientRunsAreReplayed) {
  const std::string cases[][2] = {
      {"messages", R"("mcp_servers":[],"container":null,"tools":[{"name":"mcp__db__drop",)"
                   R"("input_schema":{"type":"object"}},{"type":"bash_20250124"}])"},
      {"responses", R"("tools":[{"type":"namespace","tools":[{"type":"function"}]},)"
                    R"({"type":"shell","environment":{"type":"local"}},{"type":"apply_patch"},)"
                    R"({"type":"tool_search","execution":"client"}],"input":"conversation")"},
      {"gemini", R"("tools":[{"functionDeclarations":[]},{"function_declarations":[]}])"},
      {"converse", R"("toolConfig":{"tools":[{"toolSpec":{}},{"cachePoint":{}}]})"},
      {"invoke", R"("prompt":"hi")"},
  };
  const ShadowWorker worker = Serve("-price-out 0");
  int done = 0;
  for (const auto& [call, members] : cases) {
    worker.Accept(CallJob(call, "fast", members));
    worker.AwaitMetric("mirrored_total", ++done);
    EXPECT_THAT(std::string(provider.CallTo("")->body()), HasSubstr(members));
  }
}

TEST_P(ShadowFileTest, AReplayNeitherStreamsNorSearchesNorStaysWithTheProvider) {
  const ShadowWorker worker = Serve("-price-out 0");
  worker.Accept(CallJob("responses", "fast",
                        R"("background":true,"store":true,"stream":true,"service_tier":"priority",)"
                        R"("stream_options":{"include_obfuscation":false},)"
                        R"("tools":[{"type":"web_search"},{"type":"function"}])"));
  worker.Accept(CallJob("messages", "fast", R"("speed":"fast","fallbacks":[{"model":"x"}])"));
  AwaitCalls(4);
  EXPECT_EQ(provider.CallTo("/a/v1/responses")->body(),
            R"({"model":"m-1","tools":[{"type":"function"}],"store":false,"stream":false})");
  EXPECT_EQ(provider.CallTo("/a/v1/messages")->body(), R"({"model":"m-1","stream":false})");
}

TEST_P(ShadowFileTest, ClaudeCodesAdvisorIsLeftOut) {
  const ShadowWorker worker = Serve("-price-out 0");
  worker.Accept(
      CallJob("messages", "fast", R"("tools":[{"name":"Bash"},{"type":"advisor_20260301"}])"));
  AwaitCalls(2);
  EXPECT_EQ(provider.CallTo("/a/v1/messages")->body(),
            R"({"model":"m-1","tools":[{"name":"Bash"}],"stream":false})");
}

TEST_P(ShadowFileTest, AKeyThatARefusalRepeatsIsNotStored) {
  Write("headers", "up-a: {Authorization: Bearer the-key-of-up-a}");
  provider.Respond(api::JsonResponse(401, R"({"error":"the-key-of-up-a is wrong"})"));
  const ShadowWorker worker = Serve("-upstream-headers headers");
  worker.Accept();
  worker.AwaitMetric("mirrored_total", 1);
  EXPECT_EQ(Pairs().at(0).At("/control/response/error"), "[hidden] is wrong");
}

TEST_P(ShadowFileTest, BedrockVertexAndAzureGetTheirOwnPathsAndBodies) {
  const ShadowWorker worker = Serve("-price-out 0");
  worker.Accept(MirrorJob(R"("headers":{"anthropic-beta":"x, y"},)"
                          R"("body":{"model":"clouds","stream":true,"max_tokens":5})"));
  worker.Accept(CallJob("responses", "azure", R"("input":"hi")"));
  AwaitCalls(4);
  EXPECT_EQ(provider.CallTo("/aws/model/us.claude-v1%3A0/invoke")->body(),
            R"({"max_tokens":5,"anthropic_version":"bedrock-2023-05-31",)"
            R"("anthropic_beta":["x","y"]})");
  const api::RequestPtr vertex = provider.CallTo(
      "/gcp/v1/projects/p/locations/us-east5/publishers/anthropic/models/claude@1:rawPredict");
  EXPECT_EQ(vertex->body(), R"({"max_tokens":5,"anthropic_version":"vertex-2023-10-16"})");
  EXPECT_EQ(vertex->Header("anthropic-beta").value_or(""), "x, y");
  for (const char* target : {"/az/openai/v1/responses", "/az/openai/responses?api-version=v%2B1"}) {
    EXPECT_EQ(provider.CallTo(target)->body(),
              R"({"model":"deployment","input":"hi","store":false,"stream":false})");
  }
}

TEST_P(ShadowFileTest, AProtocolThatAnUpstreamDoesNotTakeIsRefusedBeforeAnyCharge) {
  const ShadowWorker worker = Serve("-price-out 1");
  const char* const cases[][3] = {{"responses", "clouds", "aws"},
                                  {"converse", "clouds", "gcp"},
                                  {"messages", "azure", "azure"}};
  for (const auto& [call, alias, upstream] : cases) {
    EXPECT_THAT(worker.Post(CallJob(call, alias, R"("max_tokens":5)")),
                HasSubstr(absl::StrFormat("400 the upstream \"%s\" of the kind", upstream)));
  }
  EXPECT_EQ(worker.Metric("reserved_usd") + worker.Metric("spend_usd"), 0);
}

// Planning calls nobody.
TEST_P(ShadowFileTest, AVertexUpstreamWithoutAUrlTakesItFromItsRegion) {
  Replace("policy/policy.yaml", "url: \"" + provider.url + "/gcp\", ", "");
  const auto policy = Must(api::policy::Load(PathOf("policy")));
  const std::string job = CallJob("messages", "clouds", R"("max_tokens":5)");
  EXPECT_EQ(Must(api::shadow::PlanJob(job, policy.get(), {})).candidate.url,
            "https://us-east5-aiplatform.googleapis.com");
}

TEST_P(ShadowFileTest, AGeminiPathMayEscapeItsColon) {
  const ShadowWorker worker = Serve("-price-out 0");
  for (const std::string method : {"%3AgenerateContent", "%3astreamGenerateContent"}) {
    worker.Accept(MirrorJob(R"("protocol":"gemini","path":"/v1beta/models/fast)" + method + "\""));
  }
  AwaitCalls(4);
  EXPECT_NE(provider.CallTo("/a/v1beta/models/m-1:generateContent"), nullptr);
}

TEST_P(ShadowFileTest, BothSidesCallTheFirstTargetOfTheLowestPriority) {
  const ShadowWorker worker = Serve();
  worker.Accept(CallJob("messages", "tiers", R"("max_tokens":5)"));
  worker.AwaitMetric("mirrored_total", 1);
  EXPECT_EQ(Pairs().at(0).At("/control/target/model"), "usual");
  EXPECT_EQ(Pairs().at(0).At("/candidate/target/model"), "next");
}

TEST_P(ShadowFileTest, AReplyMayTakeTenMinutes) {
  const auto set_clock = [&](const std::string& offset) {
    Shell("echo " + offset + " > next && mv next clock");
  };
  set_clock("+0");
  variables = ClockOffBy("");
  std::erase_if(variables, [](const std::string& each) { return each.starts_with("FAKETIME"); });
  variables.insert(variables.end(), {"FAKETIME_TIMESTAMP_FILE=" + PathOf("clock"),
                                     "FAKETIME_NO_CACHE=1", "FAKETIME_DONT_FAKE_MONOTONIC=0"});
  const ShadowWorker worker = Serve();
  variables.clear();
  int done = 0;
  for (const char* offset : {"+9m", "+21m"}) {
    provider.Respond(std::nullopt);
    worker.Accept();
    AwaitCalls(2 * ++done);
    set_clock(offset);
    if (done == 1) {
      provider.Respond(api::JsonResponse(200, "{}"));
    }
    ASSERT_TRUE(Eventually([&] { return Shell("wc -l < pairs.jsonl")[2] == '0' + done; }));
  }
  const std::vector<Answer> pairs = Pairs();
  EXPECT_EQ(pairs.at(0).At("/control/error"), "<absent>");
  EXPECT_EQ(pairs.at(0).At("/candidate/error"), "<absent>");
  EXPECT_EQ(pairs.at(1).At("/control/status"), "0");
}

TEST_P(ShadowFileTest, TheExampleOfTheManualRuns) {
  provider.RespondWith([](const api::Request& call) {
    const bool is_valid = call.Header("anthropic-version").value_or("") == "2023-06-01" &&
                          call.Header("x-api-key").value_or("") == "the-key";
    return is_valid ? api::JsonResponse(200, R"({"usage":{"input_tokens":8,"output_tokens":12}})")
                    : api::JsonResponse(400, R"({"type":"error"})");
  });
  const std::string page =
      Must(api::ReadTextFile(HALO_SOURCE_ROOT "/docs/reference/halo-shadow.md"));
  const std::size_t start = page.find("```sh\n") + 6;
  Write("example.sh",
        "trap 'kill $! 2>&- || :' EXIT\n" + page.substr(start, page.find("```", start) - start));
  const support::ReservedAddress address;
  variables = {"ANTHROPIC_BASE_URL=" + provider.url, "ANTHROPIC_API_KEY=the-key", "no_proxy=*"};
  const std::string said =
      Shell("mkdir new && cd new && HALO_SHADOW_LISTEN=" + address.text() + " sh -e ../example.sh");
  EXPECT_TRUE(said.starts_with("0 ")) << said;
  EXPECT_THAT(said, HasSubstr("HTTP/1.1 202"));
  EXPECT_THAT(said, HasSubstr(R"("cost_usd_estimate":0.000272})"));
}

}  // namespace
}  // namespace plane
