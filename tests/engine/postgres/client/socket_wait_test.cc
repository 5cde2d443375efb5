// Answers that arrive in TLS records of 16 KiB, as poolers and proxies write them.

#include "engine/postgres/client/socket_wait.h"

#include <csignal>

#include <absl/strings/str_format.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/un.h>

#include "engine/base/thread.h"
#include "engine/postgres/client/connection.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/engine/postgres/loopback_port.h"
#include "tests/support/certificate.h"

namespace engine::postgres::inline libhalo {
namespace {

// Terminates TLS for one connection and writes each answer of the shared cluster in one piece.
class TlsRecordTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK_AND_ASSIGN(const auto directory, support::PrivateDirectory::Make());
    ASSERT_OK_AND_ASSIGN(const support::Certificate pem, support::MakeCertificate());
    ASSERT_OK_AND_ASSIGN(const auto file, directory->Write("pem", pem.certificate + pem.key));
    ASSERT_EQ(SSL_CTX_use_certificate_chain_file(context_.get(), file.c_str()), 1);
    ASSERT_EQ(SSL_CTX_use_PrivateKey_file(context_.get(), file.c_str(), SSL_FILETYPE_PEM), 1);
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    absl::SNPrintF(address.sun_path, sizeof address.sun_path, "%s/.s.PGSQL.%d",
                   support::SharedCluster().socket_directory(), support::SharedCluster().port());
    ASSERT_EQ(connect(server_.get(), reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    proxy_ = Thread("tls-proxy", [this] { Forward(); });
  }

  std::string port() const { return std::to_string(listener_.port); }

  void Connect() {
    const ServerParams params = {{"host", "127.0.0.1"},
                                 {"port", port()},
                                 {"user", "postgres"},
                                 {"sslmode", "require"},
                                 {"gssencmode", "disable"}};
    ASSERT_OK_AND_ASSIGN(connection_,
                         Connection::Connect(params, Soon(), std::make_shared<Stats>()));
  }

  Connection& connection() { return *connection_; }

  // The answer nearly fills two records. Half a row of the first is still in libpq's buffer when
  // the second arrives, so that one read cannot take the second whole.
  static constexpr int kRows = 5;
  static std::string Query() {
    return absl::StrFormat("select repeat('x', 6400) from generate_series(1, %d)", kRows);
  }

 private:
  void Forward() {
    sigset_t pipe;
    sigemptyset(&pipe);
    sigaddset(&pipe, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &pipe, nullptr);
    const Fd client(accept(listener_.fd.get(), nullptr, nullptr));
    char bytes[1 << 14];
    ASSERT_EQ(recv(client.get(), bytes, 8, MSG_WAITALL), 8);  // The request for TLS.
    ASSERT_EQ(send(client.get(), "S", 1, 0), 1);
    const std::unique_ptr<SSL, decltype(&SSL_free)> tls(SSL_new(context_.get()), SSL_free);
    SSL_set_fd(tls.get(), client.get());
    ASSERT_EQ(SSL_accept(tls.get()), 1);
    constexpr std::string_view kReadyForQuery("Z\0\0\0\5I", 6);
    for (int size = 0; (size = SSL_read(tls.get(), bytes, sizeof bytes)) > 0;) {
      send(server_.get(), bytes, static_cast<std::size_t>(size), 0);
      std::string answer;
      while (!answer.ends_with(kReadyForQuery)) {
        const ssize_t got = recv(server_.get(), bytes, sizeof bytes, 0);
        if (got <= 0) {
          return;
        }
        answer.append(bytes, static_cast<std::size_t>(got));
      }
      SSL_write(tls.get(), answer.data(), static_cast<int>(answer.size()));
    }
  }

  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context_{SSL_CTX_new(TLS_server_method()),
                                                                   SSL_CTX_free};
  const LoopbackPort listener_{"127.0.0.1"};
  const Fd server_{socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  Thread proxy_;
  std::unique_ptr<Connection> connection_;
};

TEST_F(TlsRecordTest, AQueryGetsItsWholeAnswer) {
  ASSERT_NO_FATAL_FAILURE(Connect());
  const Statement query{"", Query()};
  const RunOutcome outcome = connection().Run({{query, {}}}, Soon());
  ASSERT_OK(outcome.status);
  EXPECT_EQ(outcome.results[0].rows(), kRows);
}

TEST_F(TlsRecordTest, ACopyGetsAllRows) {
  ASSERT_NO_FATAL_FAILURE(Connect());
  ASSERT_OK(connection().StartCopy("copy (" + Query() + ") to stdout", Soon()));
  for (int i = 0; i <= kRows; ++i) {
    ASSERT_OK_AND_ASSIGN(const std::string_view row, connection().NextCopyRow(Soon()));
    EXPECT_EQ(row.empty(), i == kRows);
  }
}

TEST_F(TlsRecordTest, AnEventLoopMayWaitOnTheSocket) {
  ASSERT_NO_FATAL_FAILURE(Connect());
  const Statement query{"", Query()};
  ASSERT_OK(connection().Start({query, {}}));
  std::optional<RunOutcome> outcome;
  while (!outcome) {
    pollfd entry{.fd = connection().descriptor(), .events = POLLIN, .revents = 0};
    ASSERT_EQ(poll(&entry, 1, 10'000), 1);
    outcome = connection().Poll();
  }
  ASSERT_OK(outcome->status);
  EXPECT_EQ(outcome->results[0].rows(), kRows);
}

// Newer versions of libpq leave nothing in OpenSSL, so this test takes a record off the socket
// itself.
TEST_F(TlsRecordTest, AWaitSeesDecryptedBytes) {
  const std::string settings =
      "host=127.0.0.1 user=postgres sslmode=require gssencmode=disable port=" + port();
  const std::unique_ptr<PGconn, decltype(&PQfinish)> raw(PQconnectdb(settings.c_str()), PQfinish);
  ASSERT_EQ(PQsendQuery(raw.get(), "select 1"), 1) << PQerrorMessage(raw.get());
  for (char first = 0; first == 0;) {
    ASSERT_TRUE(WaitForSocket(raw.get(), POLLIN, Soon()));
    SSL_peek(static_cast<SSL*>(PQsslStruct(raw.get(), "OpenSSL")), &first, 1);
  }
  EXPECT_TRUE(WaitForSocket(raw.get(), POLLIN, Deadline::After(std::chrono::milliseconds(10))));
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
