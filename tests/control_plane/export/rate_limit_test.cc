// Outgoing calls after a server has asked for a pause.

#include "api/http_client/rate_limit.h"

#include "api/http_client/kept_connection.h"
#include "api/http_client/uplink.h"
#include "api/identity/secrets.h"
#include "engine/base/bytes.h"
#include "tests/control_plane/export/fixture.h"

namespace plane {
namespace {

class RetryAfterTest : public ExportPlane {
 protected:
  void Refuse(int status, const HttpHeaders& headers) {
    receiver.AnswerBy([=](const api::Request&) {
      api::Response response = api::TextResponse(status, "later");
      for (const auto& [name, value] : headers) {
        response.With(name, value);
      }
      return response;
    });
  }

  // Each request has a new credential, and so a pause of its own.
  api::TransferRequest NewRequest() const {
    return {.url = receiver.url(),
            .max_answer_bytes = 100,
            .headers = {{"Authorization", engine::ToHex(api::RandomBytes(8))}},
            .body = "{}"};
  }

  Receiver receiver;
  const std::atomic<bool> never = false;
};
ON_STORES(RetryAfterTest, "Files");

TEST_P(RetryAfterTest, ASinkGetsNoCallDuringItsPause) {
  Refuse(429, {{"Retry-After", "300"}});
  AddSink("hook", {{"url", receiver.url()}});
  Start();
  Act(1);
  EXPECT_TRUE(Eventually([&] {
    return receiver.requests().size() > 1 ||
           Shown("/sinks/0/lastError").find("asked for a pause") != std::string::npos;
  }));
  EXPECT_EQ(receiver.requests().size(), 1U);
}

TEST_P(RetryAfterTest, AllClientsShareThePauseOfOneCredential) {
  Refuse(503, {{"Retry-After", "300"}});
  const std::function<absl::Status(const api::TransferRequest&)> clients[] = {
      [&](const auto& request) { return Transfer(request, never).status(); },
      [](const auto& request) { return api::KeptConnection().Call("POST", request).status(); },
      [](const auto& request) {
        return api::Uplink("", "", [] { return true; }).Fetch(request).status();
      }};
  for (const auto& first : clients) {
    api::TransferRequest request = NewRequest();
    request.max_answer_bytes = 1;  // The headers count even if the body is too long.
    EXPECT_FALSE(first(request).ok());
    request.url += "?page=2";
    for (const auto& next : clients) {
      EXPECT_THAT(next(request).ToString(), HasSubstr("asked for a pause"));
    }
  }
  EXPECT_EQ(receiver.requests().size(), 3U);
}

TEST_P(RetryAfterTest, ReadsSecondsDatesAndTheHeadersOfGitHub) {
  struct Case {
    int status;
    HttpHeaders headers;
    bool pauses;
  };
  const std::string soon = std::to_string(engine::SystemClock().Now().micros / 1'000'000 + 900);
  const Case cases[] = {
      {403, {{"Retry-After", "300"}}, true},
      {529, {{"retry-after", "99999999999999999999999"}}, true},
      {503, {{"Retry-After", "Fri, 31 Dec 2060 23:59:59 GMT"}}, true},
      {503, {{"Retry-After", "Friday, 31-Dec-60 23:59:59 GMT"}}, true},
      {503, {{"Retry-After", "Fri Dec 31 23:59:59 2060"}}, true},
      {403, {{"x-ratelimit-remaining", "0"}, {"x-ratelimit-reset", soon}}, true},
      {403, {{"x-ratelimit-remaining", "7"}, {"x-ratelimit-reset", soon}}, false},
      {429, {{"x-ratelimit-remaining", "0"}, {"x-ratelimit-reset", soon + "000"}}, false},
      {503, {{"Retry-After", "Fri, 31 Dec 1999 23:59:59 GMT"}}, false},
      {503, {{"Retry-After", "-5"}}, false},
      {503, {{"Retry-After", "note: soon"}}, false},
      {202, {{"Retry-After", "300"}}, false},
      {401, {{"Retry-After", "300"}}, false}};
  for (const auto& [status, headers, pauses] : cases) {
    Refuse(status, headers);
    const api::TransferRequest request = NewRequest();
    EXPECT_EQ(Must(Transfer(request, never)).status, status);
    EXPECT_NE(Transfer(request, never).ok(), pauses) << status << testing::PrintToString(headers);
  }
}

TEST_P(RetryAfterTest, CallsResumeAfterTheLongestPause) {
  Refuse(429, {{"Retry-After", "86400"}});
  api::TransferRequest request = NewRequest();
  request.max_pause = std::chrono::milliseconds(50);
  EXPECT_EQ(Must(Transfer(request, never)).wait, std::chrono::days(1));
  EXPECT_TRUE(Eventually([&] { return Transfer(request, never).ok(); }));
}

TEST_P(RetryAfterTest, LoginWaitsForAShortPauseAndStopsAtALongOne) {
  std::atomic<int> polls = 0;
  api::Router router;
  router.Handle(
      api::Method::kPost, "/auth/cli/{step}",
      [&](const api::RequestPtr& request, api::Responder reply) {
        if (request->PathParameter("step") == "start") {
          reply.Answer(api::JsonResponse(200, R"({"secret":"s","code":"AB-CD","expiresIn":600})"));
        } else if (++polls <= 2) {
          reply.Answer(api::JsonResponse(429, "{}").With("Retry-After", polls == 1 ? "2" : "900"));
        } else {
          reply.Answer(api::JsonResponse(200, R"({"status":"denied"})"));
        }
      });
  api::Transport proxy{api::TransportOptions()};
  const std::string address = Must(proxy.Listen("127.0.0.1:0", router));
  proxy.Start();
  EXPECT_THAT(Shell("XDG_CONFIG_HOME=$PWD halo login --no-browser http://" + address),
              HasSubstr("error: the server asked for a pause"));
  proxy.Stop();
  EXPECT_EQ(polls.load(), 2);
}

}  // namespace
}  // namespace plane
