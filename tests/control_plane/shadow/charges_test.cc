// Compares what halo-shadow reserves and charges with what a provider bills.

#include <absl/strings/str_format.h>

#include "tests/control_plane/shadow/fixture.h"
#include "tests/support/reserved_address.h"
#include "tests/support/seeded_random.h"

namespace plane {
namespace {

// A provider that bills the models `small` and `large` at the prices of the fixture's policy.
class BillingProvider {
 public:
  explicit BillingProvider(std::uint64_t seed) : seed_(seed) {}

  // The reply depends on the seed and the call alone, and not on the order of the calls.
  api::Response Reply(const api::Request& call) {
    const std::string text = std::string(call.target()) + std::string(call.body());
    support::SeededRandom random(seed_ ^ std::hash<std::string>()(text));
    if (random.Below(8) == 0) {
      return api::JsonResponse(random.Below(2) == 0 ? 429 : 529, R"({"error":{}})");
    }
    const auto has = [&](const char* part) { return text.find(part) != std::string::npos; };
    const std::uint64_t limit = std::stoul(text.substr(text.find("okens\":") + 7));
    const std::uint64_t out = random.Below(3) == 0 ? limit : random.Below(limit);
    const std::uint64_t all = call.body().size() - random.Below(call.body().size() / 2);
    const std::uint64_t written = has(":generateContent") ? 0 : random.Below(all);
    const std::uint64_t read = random.Below(all - written);
    const std::uint64_t fresh = all - written - read;
    bill_ += has("large") ? fresh * 15'000 + out * 75'000 + read * 1'500 + written * 18'750
                          : all * 1'000 + out * 5'000;
    std::string usage = absl::StrFormat(
        R"("usage":{"input_tokens":%d,"output_tokens":%d,"cache_read_input_tokens":%d,)"
        R"("cache_creation_input_tokens":%d})",
        fresh, out, read, written);
    if (has("/responses")) {
      usage =
          absl::StrFormat(R"("usage":{"input_tokens":%d,"output_tokens":%d,"input_tokens_details":)"
                          R"({"cached_tokens":%d,"cache_write_tokens":%d}})",
                          all, out, read, written);
    } else if (has("/converse")) {
      usage = absl::StrFormat(R"("usage":{"inputTokens":%d,"outputTokens":%d,)"
                              R"("cacheReadInputTokens":%d,"cacheWriteInputTokens":%d})",
                              fresh, out, read, written);
    } else if (has(":generateContent")) {
      usage = absl::StrFormat(R"("usageMetadata":{"promptTokenCount":%d,"candidatesTokenCount":%d,)"
                              R"("thoughtsTokenCount":%d,"cachedContentTokenCount":%d})",
                              all, out - out / 3, out / 3, read);
    }
    return api::JsonResponse(200, "{" + usage + "}");
  }

  double bill_usd() const { return static_cast<double>(bill_) / 1e9; }

 private:
  const std::uint64_t seed_;
  std::atomic<std::uint64_t> bill_ = 0;
};

// It reserves less than 0.8 dollars.
std::string RandomPricedJob(engine::Random& random) {
  const char* const calls[][3] = {{"messages", R"("max_tokens":)", ""},
                                  {"invoke", R"("max_tokens":)", ""},
                                  {"responses", R"("max_output_tokens":)", ""},
                                  {"converse", R"("inferenceConfig":{"maxTokens":)", "}"},
                                  {"gemini", R"("generationConfig":{"maxOutputTokens":)", "}"}};
  const auto& [call, before, after] = calls[random.Below(std::size(calls))];
  const std::string prompt(random.Below(20'000), 'x');
  return CallJob(
      call, "priced",
      absl::StrFormat(R"(%s%d%s,"system":"%s")", before, 1000 + random.Below(2000), after, prompt));
}

TEST_P(ShadowTest, ChargesEqualTheProvidersBillAndStayUnderTheCap) {
  support::SeededRandom random;
  const auto billing = std::make_shared<BillingProvider>(random.seed());
  provider.RespondWith([billing](const api::Request& call) { return billing->Reply(call); });
  const ShadowWorker one = Serve("-budget-usd 8 -price-in 3 -price-out 15");
  const ShadowWorker two = on_files ? ShadowWorker() : Serve("-budget-usd 8");
  std::atomic<int> accepted = 0;
  for (int before = -1; std::exchange(before, accepted.load()) != accepted;) {
    std::vector<engine::Thread> senders;
    senders.reserve(24);
    for (int i = 0; i < 24; ++i) {
      senders.emplace_back("sender", [&, i, job = RandomPricedJob(random)] {
        const std::string answer = (on_files || i % 2 == 0 ? one : two).Post(job);
        EXPECT_THAT(answer, testing::AnyOf("202", "503 budget exhausted"));
        accepted += answer == "202" ? 1 : 0;
      });
    }
    senders.clear();
    one.AwaitMetric("reserved_usd", 0);
    ASSERT_NEAR(one.Metric("spend_usd"), billing->bill_usd(), 1e-10);
    ASSERT_LE(billing->bill_usd(), 8);
  }
  EXPECT_GT(billing->bill_usd(), 8 - 0.8);
  EXPECT_EQ(provider.count(), 2 * accepted);
  double in_pairs = 0;
  for (const Answer& pair : Pairs()) {
    in_pairs += api::NumberAt(pair.json, "cost_usd_estimate");
  }
  EXPECT_NEAR(in_pairs, billing->bill_usd(), 1e-10);
}

TEST_P(ShadowFileTest, EachSideIsChargedAtItsModelsPriceOrElseAtTheFlags) {
  provider.Respond(api::JsonResponse(200, R"({"usage":{"input_tokens":100,"output_tokens":300}})"));
  const ShadowWorker worker = Serve("-price-in 2 -price-out 10");
  worker.Accept(CallJob("messages", "priced", R"("max_tokens":32000)"));
  worker.AwaitMetric("mirrored_total", 1);
  EXPECT_EQ(worker.Metric("spend_usd"), 0.0256);
  worker.Accept();
  worker.AwaitMetric("mirrored_total", 2);
  EXPECT_EQ(worker.Metric("spend_usd"), 0.032);
}

TEST_P(ShadowFileTest, EachProvidersCountsOfTokensAreCharged) {
  // An input token costs 16 millionths of a dollar on both sides together, an output token 80, a
  // read one 2.5 and a written one 19.75.
  const std::pair<const char*, double> cases[] = {
      {R"("usage":{"input_tokens":0,"cache_creation_input_tokens":20000})", 0.395},
      {R"("usage":{"prompt_tokens":1100,"completion_tokens":10,)"
       R"("prompt_tokens_details":{"cached_tokens":1000}})",
       0.0049},
      {R"("usage":{"inputTokens":0,"cacheReadInputTokenCount":1000,)"
       R"("cacheWriteInputTokenCount":100})",
       0.004475},
      {R"("usage":{"input_tokens":10,"output_tokens":1,"iterations":[{"type":"compaction",)"
       R"("input_tokens":990,"output_tokens":99},{"input_tokens":10,"output_tokens":1}]})",
       0.024},
      {R"("usageMetadata":{"promptTokenCount":10,"toolUsePromptTokenCount":90})", 0.0016},
      {R"("prompt_token_count":100,"generation_token_count":10)", 0.0024},
      {R"("usage":{"inputTokens":0,"outputTokens":0})", 0},
  };
  const ShadowWorker worker = Serve();
  int done = 0;
  for (const auto& [usage, cost] : cases) {
    const double before = worker.Metric("spend_usd");
    provider.Respond(api::JsonResponse(200, std::string("{") + usage + "}"));
    worker.Accept(CallJob("messages", "priced", R"("max_tokens":1000)"));
    worker.AwaitMetric("mirrored_total", ++done);
    EXPECT_NEAR(worker.Metric("spend_usd") - before, cost, 1e-10) << usage;
  }
  EXPECT_EQ(Pairs().at(0).At("/control/cache_write_tokens"), "20000");
}

TEST_P(ShadowFileTest, ACallWithoutUsageIsChargedOnlyIfTheModelMayHaveRun) {
  const support::ReservedAddress away;
  Replace("policy/policy.yaml", provider.url + "/b", away.url() + "/b");
  const ShadowWorker worker = Serve();
  const std::pair<api::Response, double> cases[] = {
      {api::JsonResponse(404, "{}"), 0},
      {api::JsonResponse(200, R"({"usage":{"input_tokens":-5,"output_tokens":"x"}})"), 1},
      {api::TextResponse(504, "timeout"), 2},
      {api::TextResponse(200, std::string((8 << 20) + 1, 'x')), 3}};
  int done = 0;
  for (const auto& [response, spend] : cases) {
    provider.Respond(response);
    worker.Accept();
    worker.AwaitMetric("mirrored_total", ++done);
    EXPECT_EQ(worker.Metric("spend_usd"), spend) << response.status;
  }
}

TEST_P(ShadowFileTest, AJobReservesTheMostThatItsCallsCanCost) {
  provider.Respond(std::nullopt);
  const ShadowWorker worker = Serve("-price-in 0.5 -price-out 5");
  const std::string limit = R"("max_tokens":1000,)";
  const std::pair<std::string, double> cases[] = {
      {limit + R"("system":"\"file_id\":\"1\"")", 0.014063},
      {R"("input":"hi")", 1.284029},
      {R"("generation_config":{"max_output_tokens":1000,"candidate_count":8})", 0.084083},
      {limit + R"("context_management":{"edits":[{"type":"compact_20260112"}]})", 0.02819},
      {limit + R"("additionalModelRequestFields":{"context_management":["compact"]})", 0.0282},
      {limit + R"("previous_response_id":"resp_1")", 1.11},
      {limit + R"("input":[{"id":"msg_1"}])", 1.11},
      {limit + R"("input":[{"type":"reasoning","id":"rs_1"}])", 1.11},
      {limit + R"("messages":[{"content":[{"source":{"type": "url"}}]}])", 1.11},
      {limit + R"("tools":[{"type":"bash_20250124"}])", 0.022069},
      {limit + R"("tools":[{"input_schema":{"properties":{"bytes":{}}}}],"images":null)", 0.014103},
      {limit + R"("system":")" + std::string(2'000'000, 'x') + '"', 2.014046},
  };
  for (const auto& [members, reserved] : cases) {
    const double before = worker.Metric("reserved_usd");
    worker.Accept(CallJob("messages", "fast", members));
    EXPECT_NEAR(worker.Metric("reserved_usd") - before, reserved, 1e-10) << members;
  }
  for (const char* huge : {R"("max_output_tokens":1e30)", R"("max_completion_tokens":1e9)",
                           R"("generationConfig":{"maxOutputTokens":1e9})",
                           R"("inferenceConfig":{"maxTokens":1e9})"}) {
    EXPECT_EQ(worker.Post(CallJob("messages", "fast", huge)), "503 budget exhausted");
  }
}

TEST_P(ShadowFileTest, MediaWithMoreTokensThanBytesStayUnderTheCap) {
  provider.Respond(api::JsonResponse(200, R"({"usage":{"input_tokens":1000000}})"));
  const ShadowWorker worker = Serve("-price-in 0.5 -price-out 5 -budget-usd 1.2");
  const auto job = [](const std::string& part) {
    return CallJob("messages", "fast",
                   R"("max_tokens":1000,"messages":[{"content":[)" + part + "]}]");
  };
  const char* const parts[] = {
      R"({"type":"image","source":{"type":"base64","media_type":"image/png","data":"AA=="}})",
      R"({"type":"document","source":{"t\u0079pe" : "base\u00364","data":"AA=="}})",
      R"({"type":"input_image","image_url":"data:image\/png;base64,AA=="})",
      R"({"type":"image_url","image_url":{"url":"data:image/png;base64,AA=="}})",
      R"({"type":"input_audio","input_audio":{"data":"AA==","format":"mp3"}})",
      R"({"type":"input_file","file_data":"AA=="})",
      R"({"inlineData":{"mimeType":"video/mp4","data":"AA=="}})",
      R"({"inline_data":{"mime_type":"audio/ogg","data":"AA=="}})",
      R"({"video":{"format":"mp4","source":{"bytes":"AA=="}}})"};
  worker.Accept(job(parts[0]));
  worker.AwaitMetric("spend_usd", 1);
  for (const char* part : parts) {
    EXPECT_EQ(worker.Post(job(part)), "503 budget exhausted") << part;
  }
  EXPECT_EQ(worker.Post(job(R"({"type":"text","text":"hi"})")), "202");
}

TEST_P(ShadowFileTest, AnAdoptedJobThatCouldPassTheCapIsLostAtNoCharge) {
  provider.Respond(std::nullopt);
  int calls = 0;
  for (const char* change : {"-price-out 1001", "-budget-usd 1"}) {
    const ShadowWorker first = Serve("-workers 1");
    first.Accept();
    const std::string queued = first.Accept();
    AwaitCalls(calls += 2);
    first.End(SIGINT);
    const ShadowWorker second = Serve(change);
    ASSERT_THAT(second.AwaitLog(queued), HasSubstr("lost at no charge")) << change;
    // Only the job that was running is charged, with a dollar for each call.
    EXPECT_EQ(second.Metric("reserved_usd") + second.Metric("spend_usd"), calls);
    second.End(SIGINT);
  }
}

}  // namespace
}  // namespace plane
