#include "bench/load/http_load.h"

#include <array>
#include <cerrno>
#include <cstring>

#include <absl/strings/str_format.h>
#include <openssl/ssl.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "bench/support/delay_proxy.h"
#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "engine/base/check.h"

namespace bench {
namespace {

constexpr std::chrono::minutes kReplyTimeout(2);

// Returns where the chunks that start at `at` end, or npos if some are missing.
std::size_t ReadChunks(const std::string& input, std::size_t at, std::string& body) {
  for (std::size_t size = 1; size != 0;) {
    const std::size_t line_end = input.find("\r\n", at);
    size = std::strtoul(input.c_str() + at, nullptr, 16);
    if (line_end == std::string::npos || input.size() < line_end + size + 4) {
      return std::string::npos;
    }
    body.append(input, line_end + 2, size);
    at = line_end + size + 4;
  }
  return at;
}

}  // namespace

std::string RequestBytes(const support::HttpRequest& request, const LoadTarget& target) {
  std::string bytes =
      absl::StrFormat("%s %s HTTP/1.1\r\nHost: localhost\r\n", request.method, request.path);
  if (!target.token.empty()) {
    absl::StrAppendFormat(&bytes, "Authorization: Bearer %s\r\n", target.token);
  }
  for (const support::HttpHeaders* headers : {&target.headers, &request.headers}) {
    for (const auto& [name, value] : *headers) {
      absl::StrAppendFormat(&bytes, "%s: %s\r\n", name, value);
    }
  }
  if (!request.body.empty()) {
    absl::StrAppendFormat(&bytes, "Content-Type: application/json\r\nContent-Length: %d\r\n",
                          request.body.size());
  }
  bytes.append("\r\n").append(request.body);
  return bytes;
}

std::optional<LoadReply> TakeReply(std::string& input) {
  constexpr char kLength[] = "\r\ncontent-length:";
  std::size_t end = input.find("\r\n\r\n");
  if (end == std::string::npos) {
    return std::nullopt;
  }
  end += 4;
  LoadReply reply = {std::stoi(input.substr(std::strlen("HTTP/1.1 "), 3)), input.substr(0, end)};
  if (const char* const length = strcasestr(reply.head.c_str(), kLength)) {
    const std::size_t size = std::strtoul(length + std::strlen(kLength), nullptr, 10);
    reply.body = input.substr(end, size);
    end += size;
  } else if (strcasestr(reply.head.c_str(), "\r\ntransfer-encoding: chunked") != nullptr) {
    end = ReadChunks(input, end, reply.body);
  }
  if (end > input.size()) {
    return std::nullopt;
  }
  input.erase(0, end);
  return reply;
}

void ExpectStatus(const LoadReply& reply, int status) {
  if (reply.status != status) {
    OrDie(absl::InternalError(
        absl::StrFormat("expected %d, but got %s%s", status, reply.head, reply.body)));
  }
}

ReplyHandler Expecting(int status) {
  return [status](const LoadReply& reply) {
    ExpectStatus(reply, status);
    return true;
  };
}

// The socket blocks, but a request fits into its buffer, and epoll says when to read.
class HttpLoad::Connection {
 public:
  Connection(const LoadTarget& target, std::size_t server)
      : server_(server), fd_(Endpoint::Loopback(target.ports[server]).Connect()) {
    ENGINE_CHECK(fd_ >= 0);
    if (target.has_tls) {
      static SSL_CTX* context = SSL_CTX_new(TLS_client_method());
      tls_.reset(SSL_new(context));
      ENGINE_CHECK(SSL_set_fd(tls_.get(), fd_) == 1 && SSL_connect(tls_.get()) == 1);
      // A read that finds only a session ticket must not wait for more.
      SSL_clear_mode(tls_.get(), SSL_MODE_AUTO_RETRY);
      SSL_set_read_ahead(tls_.get(), 1);  // A record then takes one system call.
    }
  }
  ~Connection() { close(fd_); }

  int fd() const { return fd_; }

  void Send(const CallSource& source, const LoadTarget& target) {
    call_ = source(server_);
    const std::string bytes = RequestBytes(call_.request, target);
    const ssize_t sent = tls_ ? SSL_write(tls_.get(), bytes.data(), static_cast<int>(bytes.size()))
                              : send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    ENGINE_CHECK(sent == std::ssize(bytes));
  }

  // Once the response is complete, returns whether it counts.
  std::optional<bool> Read() {
    std::array<char, 65'536> buffer;
    const ssize_t size = tls_ ? SSL_read(tls_.get(), buffer.data(), buffer.size())
                              : recv(fd_, buffer.data(), buffer.size(), 0);
    if (size > 0) {
      input_.append(buffer.data(), size);
    } else if (!tls_ || SSL_get_error(tls_.get(), static_cast<int>(size)) != SSL_ERROR_WANT_READ) {
      OrDie(absl::UnavailableError("a server closed a connection; the last request was for " +
                                   call_.request.path));
    }
    const std::optional<LoadReply> reply = TakeReply(input_);
    if (!reply && tls_ && SSL_has_pending(tls_.get()) == 1) {
      return Read();
    }
    return reply ? std::optional(call_.on_reply(*reply)) : std::nullopt;
  }

 private:
  const std::size_t server_;
  const int fd_;
  std::unique_ptr<SSL, decltype(&SSL_free)> tls_{nullptr, SSL_free};
  LoadCall call_;
  std::string input_;
};

HttpLoad::HttpLoad(LoadTarget target, std::size_t connections_each)
    : target_(std::move(target)), epoll_(epoll_create1(EPOLL_CLOEXEC)) {
  for (std::size_t i = 0; i < connections_each * target_.ports.size(); ++i) {
    connections_.push_back(std::make_unique<Connection>(target_, i % target_.ports.size()));
    idle_.push_back(connections_.back().get());
    epoll_event event = {.events = EPOLLIN, .data = {.ptr = idle_.back()}};
    ENGINE_CHECK(epoll_ctl(epoll_, EPOLL_CTL_ADD, idle_.back()->fd(), &event) == 0);
  }
}

HttpLoad::~HttpLoad() {
  close(epoll_);
}

double HttpLoad::RunFor(engine::Duration length, const CallSource& source) {
  counted_ = 0;
  const engine::Duration began = Now();
  RunWhile([&] { return Now() < began + length; }, source);
  return static_cast<double>(counted_) * 1e6 / MicrosSince(began);
}

void HttpLoad::RunCount(std::size_t count, const CallSource& source) {
  RunWhile([&count] { return count-- > 0; }, source);
}

std::size_t HttpLoad::RunAtRate(double rate, engine::Duration length, const CallSource& source) {
  std::size_t due = 0;
  std::size_t unsent = 0;
  for (const engine::Duration began = Now(); Now() < began + length;) {
    for (const auto by_now = static_cast<std::size_t>(rate * MicrosSince(began) / 1e6);
         due < by_now; ++due) {
      if (idle_.empty()) {
        Receive({});
      }
      if (idle_.empty()) {
        ++unsent;
      } else {
        SendNext(source);
      }
    }
    Receive(std::chrono::milliseconds(1));
  }
  Drain();
  return unsent;
}

void HttpLoad::RunWhile(const std::function<bool()>& has_more, const CallSource& source) {
  while (has_more()) {
    while (idle_.empty()) {
      ENGINE_CHECK(Receive(kReplyTimeout));
    }
    SendNext(source);
  }
  Drain();
}

void HttpLoad::SendNext(const CallSource& source) {
  idle_.front()->Send(source, target_);
  idle_.pop_front();
}

bool HttpLoad::Receive(std::chrono::milliseconds timeout) {
  std::array<epoll_event, 64> events;
  const int ready =
      epoll_wait(epoll_, events.data(), events.size(), static_cast<int>(timeout.count()));
  ENGINE_CHECK(ready >= 0 || errno == EINTR);
  for (int i = 0; i < ready; ++i) {
    auto* const connection = static_cast<Connection*>(events[i].data.ptr);
    if (const std::optional<bool> counts = connection->Read(); counts.has_value()) {
      counted_ += *counts ? 1 : 0;
      idle_.push_back(connection);
    }
  }
  return ready != 0;
}

void HttpLoad::Drain() {
  while (idle_.size() < connections_.size()) {
    ENGINE_CHECK(Receive(kReplyTimeout));
  }
}

LoadReply CallOnce(LoadTarget target, std::size_t server, const support::HttpRequest& request) {
  target.ports = {target.ports[server]};
  LoadReply result;
  const auto keep = [&result](const LoadReply& reply) {
    result = reply;
    return true;
  };
  HttpLoad(std::move(target), 1).RunCount(1, [&](std::size_t) { return LoadCall{request, keep}; });
  return result;
}

}  // namespace bench
