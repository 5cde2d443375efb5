// Notifications of requests, decisions and budgets, on servers without a controller.

#include <filesystem>

#include <absl/strings/str_format.h>

#include "api/identity/secrets.h"
#include "tests/control_plane/clocks.h"
#include "tests/control_plane/export/receiver.h"
#include "tests/control_plane/requests/fixture.h"
#include "tests/support/exposition.h"
#include "tests/support/process.h"

namespace plane {
namespace {

class NoticeTest : public RequestsPlane {
 protected:
  void SetUp() override {
    RequestsPlane::SetUp();
    Replace("policy/policy.yaml", "upstreams:", R"(budgets:
  - {name: person, scope: user, window: rolling, period: 24h, limitUSD: 10, action: enforce}
  - {name: team, scope: group, groups: [ml], window: rolling, period: 24h, limitTokens: 9,
     action: warn}
upstreams:)");
    flags["notify-webhook-url-file"] = Write("hook-url", hook.url());
    flags["notify-webhook-secret-file"] = Write("hook-secret", "key");
    flags["notify-webhook-events"] = "requests,decisions,budgets";
    flags["notify-slack-url-file"] = Write("slack-url", chat.url());
  }

  double Count(const std::string& what, const std::string& channel = "webhook") {
    return Must(support::Exposition::Parse(a().Get("/metrics").body))
        .Value("halo_notifier_" + what + "_total", {{"channel", channel}})
        .value();
  }
  // A clean stop releases the leases, so the next server does not wait for them.
  void StartAfresh(const std::vector<std::string>& env = {}) {
    if (a().server != nullptr) {
      Must(a().server->Stop());
    }
    Start(env);
  }
  // Returns once a() has looked at the budgets, which it does in its first round.
  void StartAndLook(const std::string& channel = "webhook") {
    StartAfresh();
    ASSERT_TRUE(Eventually([&] { return Count("rounds", channel) > 0; }));
  }

  // Each of the users `prefix`0, `prefix`1 and so on spends the dollars.
  void Spend(const std::string& prefix, int usd, int count = 1, const std::string& more = "") {
    api::JsonArray records;
    for (int i = 0; i < count; ++i) {
      records.push_back(api::JsonObject{{"subject", prefix + std::to_string(i)},
                                        {"groups", api::JsonTexts({more.empty() ? "eng" : more})},
                                        {"usd", usd},
                                        {"tokens", 9}});
    }
    const api::JsonObject body{{"batch", api::RandomToken(9)}, {"records", records}};
    ASSERT_EQ(
        b().Post("/api/v1/gateway/budget/usage", api::CanonicalJson(body), Bearer(kGatewayToken))
            .Said(),
        "200");
  }

  // Waits for the webhook's request with this index.
  Answer Event(std::size_t index) {
    EXPECT_TRUE(Eventually([&] { return hook.requests().size() > index; }));
    return {{}, api::ParseJson(hook.requests().at(index)->body()).value.value()};
  }
  int Effects(const std::string& state) {
    const Answer answer = b().Get("/api/v1/effects");
    int count = 0;
    for (const api::JsonValue& effect : answer.json.at("effects").as_array()) {
      count += effect.at("state").as_string() == state ? 1 : 0;
    }
    return count;
  }

  Receiver hook;
  Receiver chat;
};
ON_STORES(NoticeTest, "Files");

TEST_P(NoticeTest, EachChannelGetsTheEventsThatItChose) {
  flags["notify-slack-events"] = "decisions";
  flags["notify-webhook-events"] = "requests, decisions";
  StartAfresh();
  const std::string id = Ask(a(), kAlice, "ring-opt-in", "beta", "@channel\n<!here>").At("/id");
  ASSERT_EQ(Decide(a(), id, "deny", R"({"note":"<https://x.example|no>"})").status, 200);
  EXPECT_EQ(Event(0).At("/event"), "request.created");
  EXPECT_EQ(Event(0).At("/request/user"), kAlice);
  EXPECT_EQ(Event(0).At("/request/decidedBy"), "<absent>");
  EXPECT_EQ(Event(1).At("/event"), "request.denied");
  EXPECT_EQ(Event(1).At("/request/decidedBy"), kCarol);
  EXPECT_TRUE(hook.requests()[0]->Header("X-Halo-Signature").has_value());
  ASSERT_TRUE(Eventually([&] { return Effects("done") == 3; }));
  EXPECT_THAT(a().Get("/api/v1/effects").body,
              HasSubstr(absl::StrFormat(R"({"id":"%s","kind":"request.notify","target":"%s")",
                                        Event(0).At("/id"), id)));
  ASSERT_EQ(chat.requests().size(), 1U);
  const Answer message{{}, api::ParseJson(chat.Bodies()).value.value()};
  EXPECT_EQ(message.At("/blocks/0/text/verbatim"), "true");
  EXPECT_EQ(message.At("/blocks/0/text/text"),
            "Halo access request `" + id +
                "`: *denied*\nalice@example.com asked for ring-opt-in beta\n"
                "Justification: @channel &lt;!here&gt;\nDecided by: carol@example.com\n"
                "Note: &lt;https://x.example|no&gt;");
  EXPECT_THAT(a().server->process().Stderr(), Not(HasSubstr("has no effect")));

  Decide(a(), Ask(a()).At("/id"));
  EXPECT_EQ(Event(3).At("/event"), "request.approved");
  a().Post("/api/v1/requests/" + Ask(a()).At("/id") + "/withdraw", "", Session(kAlice));
  EXPECT_EQ(Event(5).At("/event"), "request.withdrawn");
}

TEST_P(NoticeTest, SwitchingThemOnTellsNothingOfThePast) {
  const auto events = flags.extract("notify-webhook-events");
  StartAfresh();
  Ask(a());
  Spend("old", 10);
  flags[events.key()] = events.mapped();
  StartAndLook();
  Spend("new", 10);
  EXPECT_EQ(Event(0).At("/counters/0/key"), "user:new0");
  EXPECT_EQ(Event(0).At("/count"), "1");
  EXPECT_EQ(chat.Bodies(), "") << "A channel without a choice gets only verdicts.";

  // What happens during a pause is told only if it is less than a day old.
  flags.erase(events.key());
  StartAfresh();
  Ask(a(), kCarol);
  flags[events.key()] = "requests";
  StartAfresh(ConfirmedClock(std::chrono::hours(25)));
  ASSERT_TRUE(Eventually([&] { return Count("rounds") > 2; }));
  EXPECT_THAT(hook.Bodies(), Not(HasSubstr("request.created")));
}

TEST_P(NoticeTest, ABudgetIsToldOnceUntilItHasRecovered) {
  flags["notify-slack-events"] = "budgets";
  StartAndLook("slack");
  ASSERT_TRUE(Eventually([&] { return Count("rounds") > 0; }));
  Spend("al", 10);
  EXPECT_EQ(Event(0).At("/event") + " " + Event(0).At("/budget"), "budget.exhausted person");
  EXPECT_EQ(Event(0).At("/counters/0/spentUSD"), "10");
  ASSERT_TRUE(Eventually([&] { return Effects("done") == 2; }));
  EXPECT_THAT(chat.Bodies(), HasSubstr("user:al0 has spent $10.00 and 9 tokens; refused until 2"));

  flags.erase("notify-slack-events");
  StartAfresh();
  Spend("al", 1);
  const auto correct = [&](int usd) {
    return a().Post("/api/v1/budgets/person/correct",
                    absl::StrFormat(R"({"key":"user:al0","spentUSD":%d,"reason":"r"})", usd));
  };
  Spend("bo", 10);
  ASSERT_EQ(Event(1).At("/counters/0/key"), "user:bo0");
  ASSERT_EQ(correct(0).status, 200);
  Spend("cy", 10);
  ASSERT_EQ(Event(2).At("/count") + " " + Event(2).At("/total"), "1 2");
  ASSERT_EQ(correct(12).status, 200);
  EXPECT_EQ(Event(3).At("/counters/0/key"), "user:al0");
  Spend("di", 1, 1, "ml");
  EXPECT_EQ(Event(4).At("/counters/0/key"), "group:ml");
}

TEST_P(NoticeTest, FiftyThousandSpendersAtTheirLimitCostAFewMessagesAndRecords) {
  StartAndLook();
  const auto events = flags.extract("notify-webhook-events");
  StartAfresh();
  for (char group = 'a'; group < 'k'; ++group) {
    Spend(std::string(1, group), 10, 5000);
  }
  flags[events.key()] = events.mapped();
  StartAndLook();
  EXPECT_EQ(Event(0).At("/count"), "50000");
  EXPECT_EQ(Event(0).Count("/counters"), 10);
  ASSERT_TRUE(Eventually([&] { return Effects("done") == 1; }));
  StartAndLook();
  EXPECT_EQ(b().Get("/api/v1/effects").Count("/effects"), 1);
  const auto rows = Must(support::RunProcess(
      {.argv = {support::Program("halo"), "journal", "export", "--data-dir", store->data_dir(),
                "--stream", "controller-state", "--file", PathOf("rows")}},
      engine::Deadline::Infinite()));
  EXPECT_LT(std::filesystem::file_size(PathOf("rows")), 50'000U) << rows.err;
}

TEST_P(NoticeTest, RequestsWaitInTheJournalWhileTheReceiverRefuses) {
  flags["notify-slack-events"] = "requests";
  flags.erase("notify-webhook-events");
  chat.AnswerBy([](const api::Request&) { return api::JsonResponse(410, "channel_is_archived"); });
  StartAfresh();
  for (int i = 0; i < 210; ++i) {
    ASSERT_EQ(Ask(a(), absl::StrFormat("u%d@example.com", i)).status, 201);
  }
  // A new term reads at once, whatever the pause after the failures has grown to.
  StartAfresh();
  ASSERT_TRUE(Eventually([&] { return Effects("pending") >= 200; }));
  const double rounds = Count("rounds", "slack");
  ASSERT_TRUE(Eventually([&] { return Count("rounds", "slack") > rounds; }));
  EXPECT_EQ(Effects("pending"), 200);
  EXPECT_THAT(a().Get("/api/v1/effects").body,
              HasSubstr("Slack answered 410: channel_is_archived"));
  chat.AnswerBy([](const api::Request&) { return api::JsonResponse(200, "ok"); });
  StartAfresh();
  EXPECT_TRUE(Eventually([&] { return Effects("done") == 210; }));
}

TEST_P(NoticeTest, AWrongChoiceOfEventsEndsTheStart) {
  flags["notify-slack-events"] = "request";
  EXPECT_THAT([&] { StartAfresh(); },
              testing::ThrowsMessage<std::exception>(HasSubstr("must be a list")));
  flags["notify-slack-events"] = "requests";
  flags.erase("notify-slack-url-file");
  EXPECT_THAT([&] { StartAfresh(); },
              testing::ThrowsMessage<std::exception>(HasSubstr("needs --notify-slack-url-file")));
}

class SharedNoticeTest : public NoticeTest {};
ON_STORES(SharedNoticeTest, "Postgres");

TEST_P(SharedNoticeTest, TheNextLeaderRepeatsOnlyTheUnansweredEventAndKeepsItsId) {
  flags["lease-ttl"] = "2s";
  StartAndLook();
  second = StartAnother();
  Spend("al", 10);
  ASSERT_TRUE(Eventually([&] { return Effects("done") == 1; }));
  hook.Hold(true);
  const std::string id = Ask(second).At("/id");
  const std::string unanswered = Event(1).At("/id");
  a().server->Kill();
  a() = std::move(second);
  hook.Hold(false);
  Decide(a(), id, "deny");
  ASSERT_TRUE(Eventually([&] { return Effects("done") == 3; }));
  EXPECT_EQ(Event(2).At("/id"), unanswered);
  EXPECT_EQ(Event(hook.requests().size() - 1).At("/event"), "request.denied");
  EXPECT_EQ(Effects("pending"), 0);
}

}  // namespace
}  // namespace plane
