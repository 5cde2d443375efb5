// These tests check how much memory clients can make the transport hold.

#include "api/http/memory_budget.h"
#include "tests/api/http/transport_fixture.h"

namespace api {
namespace {

constexpr std::size_t kMebibyte = std::size_t{1} << 20;

class TransportMemoryTest : public TransportTest {
 protected:
  static std::string HeadOfEcho(std::size_t bytes) {
    return "POST /api/hyperfleet/v1/echo HTTP/1.1\r\nHost: h\r\nContent-Length: " +
           std::to_string(bytes) + "\r\n\r\n";
  }
  // Returns a client that has sent two thirds of its body.
  RawClient StallInABody() {
    RawClient client = Connect();
    client.Send(HeadOfEcho(3 * kMebibyte) + std::string(2 * kMebibyte, 'x'));
    EXPECT_TRUE(Eventually([&] { return transport_->stats().held > 2 * kMebibyte; }));
    return client;
  }
  bool HoldsNothing() {
    return Eventually([&] { return transport_->stats().held == 0; });
  }
};

TEST_F(TransportMemoryTest, AnIdleConnectionKeepsNothingOfItsRequestOrAnswer) {
  Start();
  const std::size_t before = HeapBytes();
  std::vector<RawClient> clients;
  for (int i = 0; i < 20; ++i) {
    RawClient& client = clients.emplace_back(Connect());
    client.Request("POST", "/api/hyperfleet/v1/echo", "", std::string(2 * kMebibyte, 'x'));
    ASSERT_EQ(client.Read().body.size(), 2 * kMebibyte);
  }
  EXPECT_TRUE(Eventually([&] { return HeapBytes() < before + kMebibyte / 2; }));
  EXPECT_TRUE(HoldsNothing());
}

TEST_F(TransportMemoryTest, AStalledBodyMakesRoomForOneThatArrives) {
  Start({.budget = {4 * kMebibyte}});
  RawClient stalled = StallInABody();
  RawClient next = Connect();
  next.Request("POST", "/api/hyperfleet/v1/echo", "", std::string(kMebibyte, 'x'));
  EXPECT_EQ(next.Read().body.size(), kMebibyte);
  const RawAnswer refused = stalled.Read();
  EXPECT_EQ(refused.status, 503);
  EXPECT_EQ(refused.Header("Retry-After"), "1");
  EXPECT_TRUE(HoldsNothing());
}

TEST_F(TransportMemoryTest, ASmallRequestAndALoneLargeOnePassAnyBudget) {
  Start({.budget = {1}});
  RawClient large = StallInABody();
  RawClient small = Connect();
  small.Request("POST", "/api/hyperfleet/v1/echo", "", std::string(2048, 'x'));
  EXPECT_EQ(small.Read().status, 200);
  large.Send(std::string(kMebibyte, 'x'));
  EXPECT_EQ(large.Read().body.size(), 3 * kMebibyte);
  EXPECT_EQ(transport_->stats().cut_off, 0U);
}

TEST_F(TransportMemoryTest, AWaitingRequestCountsUntilItsHandlerEndsIt) {
  Start({.budget = {8 * kMebibyte}});
  const std::string body(kMebibyte, 'x');
  RawClient gone = Connect();
  gone.Request("GET", "/park/1", "", body);
  ASSERT_TRUE(ParkedBecomes(1));
  gone.Reset();
  ASSERT_TRUE(ParkedBecomes(0));
  RawClient client = Connect();
  client.Request("GET", "/hello", "", body);
  EXPECT_EQ(client.Read().status, 503);
  client.Request("GET", "/hello");
  EXPECT_EQ(client.Read().status, 200);
  lot_.AnswerAll(1);
  ASSERT_TRUE(HoldsNothing());
  client.Request("GET", "/hello", "", body);
  EXPECT_EQ(client.Read().status, 200);
}

TEST_F(TransportMemoryTest, ALargeLateAnswerPrecedesThatOfAPipelinedRequest) {
  Start();
  RawClient client = Connect();
  client.Send("GET /park/1 HTTP/1.1\r\nHost: h\r\n\r\nGET /hello HTTP/1.1\r\nHost: h\r\n\r\n");
  const std::string body(kMebibyte, 'x');
  lot_.Take(1).front().second.Answer(TextResponse(200, body));
  EXPECT_TRUE(client.Read().body == body);
  EXPECT_EQ(client.Read().body, "hello ");
}

}  // namespace
}  // namespace api
