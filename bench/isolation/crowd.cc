#include "bench/isolation/crowd.h"

#include <array>
#include <cerrno>
#include <map>

#include <absl/strings/str_format.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "bench/support/delay_proxy.h"
#include "bench/support/loop.h"
#include "engine/base/check.h"

namespace bench {

class ClientCrowd::Client {
 public:
  explicit Client(const LoadTarget& target) : fd_(Endpoint::Loopback(target.ports[0]).Connect()) {
    ENGINE_CHECK(fd_ >= 0);
    if (target.has_tls) {
      static SSL_CTX* context = SSL_CTX_new(TLS_client_method());
      tls_.reset(SSL_new(context));
      ENGINE_CHECK(SSL_set_fd(tls_.get(), fd_) == 1 && SSL_connect(tls_.get()) == 1);
    }
    ENGINE_CHECK(fcntl(fd_, F_SETFL, O_NONBLOCK) == 0);
  }
  ~Client() { close(fd_); }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // Asks for its next event, unless it has nothing left to do.
  void Await(int epoll, int operation, std::string_view request, Reading reading) {
    const std::uint32_t events = (sent_ < request.size() ? std::uint32_t{EPOLLOUT} : 0) |
                                 (reading == Reading::kEverything ? std::uint32_t{EPOLLIN} : 0);
    if (!has_ended_ && events != 0) {
      epoll_event event = {.events = events | EPOLLONESHOT, .data = {.ptr = this}};
      ENGINE_CHECK(epoll_ctl(epoll, operation, fd_, &event) == 0);
    }
  }

  void Send(std::string_view request) {
    const std::string_view part = request.substr(sent_, kPartBytes);
    sent_ += Moved(tls_ ? SSL_write(tls_.get(), part.data(), static_cast<int>(part.size()))
                        : write(fd_, part.data(), part.size()));
  }

  void Read() {
    std::array<char, kPartBytes> part;
    const std::size_t size = Moved(tls_ ? SSL_read(tls_.get(), part.data(), part.size())
                                        : read(fd_, part.data(), part.size()));
    start_.append(part.data(), std::min(size, kStatusEnd - start_.size()));
  }

  std::string outcome() const {
    if (start_.size() == kStatusEnd) {
      return start_.substr(kStatusEnd - 3);
    }
    return has_ended_ ? "closed" : "waiting";
  }

 private:
  static constexpr std::size_t kPartBytes = std::size_t{256} << 10;
  static constexpr std::size_t kStatusEnd = std::string_view("HTTP/1.1 200").size();

  // Returns the bytes that a call with this result has moved.
  std::size_t Moved(ssize_t result) {
    if (result > 0) {
      return static_cast<std::size_t>(result);
    }
    if (tls_) {
      const int error = SSL_get_error(tls_.get(), static_cast<int>(result));
      has_ended_ = error != SSL_ERROR_WANT_READ && error != SSL_ERROR_WANT_WRITE;
    } else {
      has_ended_ = result == 0 || errno != EAGAIN;
    }
    ERR_clear_error();
    return 0;
  }

  const int fd_;
  std::unique_ptr<SSL, decltype(&SSL_free)> tls_{nullptr, SSL_free};
  std::size_t sent_ = 0;
  std::string start_;  // Of the response.
  bool has_ended_ = false;
};

ClientCrowd::ClientCrowd(const LoadTarget& target, std::size_t count,
                         const support::HttpRequest& request, Reading reading)
    : request_(RequestBytes(request, target)), reading_(reading) {
  while (clients_.size() < count) {
    clients_.push_back(std::make_unique<Client>(target));
  }
}

ClientCrowd::~ClientCrowd() {
  Stop();
}

void ClientCrowd::Start(engine::Duration ramp) {
  thread_ = engine::Thread("crowd", [this, ramp] { Run(ramp); });
}

std::string ClientCrowd::Stop() {
  is_stopped_ = true;
  thread_.Join();
  std::map<std::string, int> counts;
  for (const auto& client : clients_) {
    ++counts[client->outcome()];
  }
  std::string text;
  for (const auto& [outcome, count] : counts) {
    absl::StrAppendFormat(&text, "%s%d × %s", text.empty() ? "" : ", ", count, outcome);
  }
  return text;
}

void ClientCrowd::Run(engine::Duration ramp) {
  const int epoll = epoll_create1(EPOLL_CLOEXEC);
  std::array<epoll_event, 64> events = {};
  auto next = clients_.begin();
  for (const engine::Duration began = Now(); !is_stopped_;) {
    while (next != clients_.end() &&
           began + ramp * (next - clients_.begin()) / std::ssize(clients_) <= Now()) {
      (*next++)->Await(epoll, EPOLL_CTL_ADD, request_, reading_);
    }
    const int ready = epoll_wait(epoll, events.data(), events.size(), 10);
    for (int i = 0; i < ready; ++i) {
      auto* const client = static_cast<Client*>(events[i].data.ptr);
      events[i].events == EPOLLOUT ? client->Send(request_) : client->Read();
      client->Await(epoll, EPOLL_CTL_MOD, request_, reading_);
    }
  }
  close(epoll);
}

}  // namespace bench
