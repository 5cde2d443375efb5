#include "engine/beast.h"

#include <boost/asio/thread_pool.hpp>
#include <boost/asio/write.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/http_client.h"
#include "tests/support/status_matchers.h"

namespace engine::beast::inline libhalo {
namespace {

using testing::HasSubstr;

// It answers with the status in the path and the request's body, unless the path names a fault.
boost::asio::awaitable<Response> Echo(const Request& request) {
  if (request.target().starts_with("/throw")) {
    throw std::runtime_error("out of tea");
  }
  if (request.target() == "/number") {
    throw 7;  // NOLINT(hicpp-exception-baseclass): A handler may throw anything.
  }
  if (request.target() == "/header") {
    co_return Respond(200, request.body(), "");
  }
  co_return Respond(static_cast<unsigned>(std::stoi(std::string(request.target().substr(1)))),
                    "text/plain", request.body());
}

class BeastTest : public testing::Test {
 protected:
  BeastTest() {
    SetLogSink([this](Severity /*severity*/, std::string_view line) {
      const MutexLock lock(mutex_);
      log_ += line;
    });
    boost::asio::co_spawn(loop, Serve(std::move(acceptor), *store, Echo), boost::asio::detached);
  }
  ~BeastTest() override {
    loop.stop();
    loop.join();
    SetLogSink({});
  }

  std::string TakeLog() {
    const MutexLock lock(mutex_);
    return std::exchange(log_, {});
  }

  const std::unique_ptr<Store> store = Store::Open(":memory:", {EventLog(1, "notes")}).value();
  boost::asio::thread_pool loop{1};
  boost::asio::ip::tcp::acceptor acceptor = Listen(loop.get_executor(), "127.0.0.1:0").value();
  const boost::asio::ip::tcp::endpoint address = acceptor.local_endpoint();
  support::HttpClient client{"127.0.0.1", address.port()};

 private:
  Mutex mutex_;
  std::string log_ ABSL_GUARDED_BY(mutex_);
};

TEST_F(BeastTest, ClientThatExpectsItIsToldToSendItsBody) {
  boost::asio::ip::tcp::socket socket(loop);
  socket.connect(address);
  boost::beast::flat_buffer buffer;
  const auto exchange = [&](const std::string& bytes) {
    boost::asio::write(socket, boost::asio::buffer(bytes));
    Response response;
    boost::beast::http::read(socket, buffer, response);
    return response;
  };
  const std::string head = "POST /200 HTTP/1.1\r\nExpect: 100-Continue\r\nContent-Length: ";
  ASSERT_EQ(exchange(head + "3\r\n\r\n").result_int(), 100U);
  EXPECT_EQ(exchange("tea").body(), "tea");
  EXPECT_EQ(exchange(head + "0\r\n\r\n").result_int(), 200U);
  EXPECT_EQ(exchange("POST /200 HTTP/1.1\r\nContent-Length: 3\r\n\r\njam").body(), "jam");
  EXPECT_EQ(exchange(head + "65537\r\n\r\n").result_int(), 413U);
}

TEST_F(BeastTest, FailedHandlerIsLoggedAndAnsweredWith500) {
  for (const auto& [path, cause] : std::map<std::string, std::string>{
           {"/throw?secret", R"("method":"POST","path":"/throw","why":"out of tea")"},
           {"/number", "an exception"},
           {"/204", "has a body"},
           {"/304", "has a body"},
           {"/100", "status 100"},
           {"/600", "status 600"},
           {"/header", "line break"}}) {
    ASSERT_OK_AND_ASSIGN(const auto answer, client.Post(path, "a\r\nSet-Cookie: b"));
    EXPECT_EQ(answer.status, 500) << path;
    EXPECT_EQ(answer.body, "the handler has failed\n");
    EXPECT_THAT(TakeLog(), HasSubstr(cause));
  }
  EXPECT_EQ(client.Get("/204").value().status, 204);
  EXPECT_EQ(client.Post("/599", "a").value().status, 599);
  EXPECT_THAT(TakeLog(), testing::Not(HasSubstr("handler")));
  EXPECT_EQ(client.connections(), 1);
}

TEST_F(BeastTest, HeadersMayHave64KiB) {
  EXPECT_EQ(client.Get("/200", {{"Cookie", std::string(65'000, 'a')}}).value().status, 200);
  EXPECT_EQ(client.Get("/200", {{"Cookie", std::string(65'536, 'a')}}).value().status, 431);
}

TEST_F(BeastTest, Ipv6AddressMayHaveBrackets) {
  // The machine may have no IPv6.
  const absl::StatusCode expected = Listen(loop.get_executor(), "::1:0").status().code();
  EXPECT_NE(expected, absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(Listen(loop.get_executor(), "[::1]:0").status().code(), expected);
  for (const char* bad : {"[::1]", "[::1:0", "::1]:0", "[]:0", "[:0"}) {
    EXPECT_THAT(Listen(loop.get_executor(), bad),
                support::StatusIs(absl::StatusCode::kInvalidArgument));
  }
}

}  // namespace
}  // namespace engine::beast::inline libhalo
