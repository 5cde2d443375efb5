#include "bench/support/delay_proxy.h"

#include <string>

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/support/reserved_address.h"

namespace bench {
namespace {

class DelayProxyTest : public testing::Test {
 protected:
  static constexpr engine::Duration kOneWay = std::chrono::milliseconds(10);

  ~DelayProxyTest() override {
    for (const int fd : {listener_, client_, server_}) {
      close(fd);
    }
  }

  static void Send(int fd, const std::string& bytes) {
    ASSERT_EQ(send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL), std::ssize(bytes));
  }

  // Returns fewer bytes only if the stream has ended.
  static std::string Receive(int fd, std::size_t size) {
    std::string bytes(size, '\0');
    const ssize_t got = recv(fd, bytes.data(), size, MSG_WAITALL);
    EXPECT_GE(got, 0);
    bytes.resize(got > 0 ? static_cast<std::size_t>(got) : 0);
    return bytes;
  }

  const support::ReservedAddress front_;
  const support::ReservedAddress back_;
  const int listener_ = Endpoint::Loopback(back_.port()).Listen();
  DelayProxy proxy_{Endpoint::Loopback(front_.port()), Endpoint::Loopback(back_.port()),
                    2 * kOneWay};
  const int client_ = Endpoint::Loopback(front_.port()).Connect();
  const int server_ = accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
};

TEST_F(DelayProxyTest, EachDirectionTakesAtLeastHalfTheRoundTrip) {
  for (const auto& [from, to] : {std::pair{client_, server_}, {server_, client_}}) {
    const engine::Duration began = engine::SystemClock().SinceBoot();
    Send(from, "ping");
    EXPECT_EQ(Receive(to, 4), "ping");
    EXPECT_GE(engine::SystemClock().SinceBoot() - began, kOneWay);
  }
}

// The server reads nothing until the client has sent more than the sockets can hold.
TEST_F(DelayProxyTest, BytesAndTheEndOfTheStreamArriveInOrder) {
  std::string sent;
  for (int i = 0; i < 2000; ++i) {
    const std::string piece = std::to_string(i) + std::string(8000, '.');
    Send(client_, piece);
    sent += piece;
  }
  shutdown(client_, SHUT_WR);
  EXPECT_TRUE(Receive(server_, sent.size() + 1) == sent);
  Send(server_, "bye");
  shutdown(server_, SHUT_WR);
  EXPECT_EQ(Receive(client_, 4), "bye");
}

}  // namespace
}  // namespace bench
