#include "bench/support/delay_proxy.h"

#include <cerrno>
#include <cstring>
#include <utility>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <sys/un.h>
#include <unistd.h>

#include "engine/base/check.h"

namespace bench {
namespace {

// Accepted sockets inherit TCP_NODELAY from their listener.
int NewStreamSocket(int family) {
  const int fd = socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  ENGINE_CHECK(fd >= 0);
  if (family == AF_INET) {
    const int on = 1;
    ENGINE_CHECK(setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) == 0);
    ENGINE_CHECK(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) == 0);
  }
  return fd;
}

bool MayTryAgain() {
  return errno == EAGAIN || errno == EINTR;
}

}  // namespace

Endpoint Endpoint::Loopback(int port) {
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  Endpoint endpoint;
  endpoint.size_ = sizeof(address);
  std::memcpy(&endpoint.address_, &address, sizeof(address));
  return endpoint;
}

Endpoint Endpoint::Unix(const std::string& path) {
  sockaddr_un address = {};
  address.sun_family = AF_UNIX;
  ENGINE_CHECK(path.copy(address.sun_path, sizeof(address.sun_path) - 1) == path.size());
  Endpoint endpoint;
  endpoint.size_ = sizeof(address);
  std::memcpy(&endpoint.address_, &address, sizeof(address));
  return endpoint;
}

int Endpoint::Listen() const {
  const int fd = NewStreamSocket(address_.ss_family);
  ENGINE_CHECK(bind(fd, reinterpret_cast<const sockaddr*>(&address_), size_) == 0);
  ENGINE_CHECK(listen(fd, SOMAXCONN) == 0);
  return fd;
}

int Endpoint::Connect() const {
  const int fd = NewStreamSocket(address_.ss_family);
  if (connect(fd, reinterpret_cast<const sockaddr*>(&address_), size_) != 0) {
    close(fd);
    return -1;
  }
  return fd;
}

// The kernel adds no timer slack to a timerfd, as it would to the timeout of a wait.
DelayProxy::DelayProxy(const Endpoint& front, const Endpoint& server, engine::Duration round_trip)
    : server_(server),
      one_way_(round_trip / 2),
      listener_(front.Listen()),
      epoll_(epoll_create1(EPOLL_CLOEXEC)),
      timer_(timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC)),
      stop_(eventfd(0, EFD_CLOEXEC)) {
  Control(EPOLL_CTL_ADD, listener_, EPOLLIN);
  Control(EPOLL_CTL_ADD, timer_, EPOLLIN | EPOLLET);  // An edge saves reading the timer.
  Control(EPOLL_CTL_ADD, stop_, EPOLLIN);
  thread_ = engine::Thread("delay", [this] { Run(); });
}

DelayProxy::~DelayProxy() {
  ENGINE_CHECK(eventfd_write(stop_, 1) == 0);
  thread_.Join();
  for (const auto& [fd, socket] : sockets_) {
    close(fd);
  }
  for (const int fd : {listener_, epoll_, timer_, stop_}) {
    close(fd);
  }
}

void DelayProxy::Run() {
  std::array<epoll_event, 128> events = {};
  while (true) {
    const int count = epoll_wait(epoll_, events.data(), static_cast<int>(events.size()), -1);
    ENGINE_CHECK(count >= 0 || errno == EINTR);
    for (int i = 0; i < count; ++i) {
      const epoll_event& event = events[static_cast<std::size_t>(i)];
      if (event.data.fd == stop_) {
        return;
      }
      if (event.data.fd == listener_) {
        Accept();
      } else if (event.data.fd == timer_) {
        timer_due_ = {};
      } else {
        Serve(event.data.fd, event.events);
      }
    }
    DeliverDuePackets();
  }
}

void DelayProxy::Accept() {
  const int client = accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
  ENGINE_CHECK(client >= 0);
  const int server = server_.Connect();
  if (server < 0) {
    close(client);
    return;
  }
  sockets_[client].peer = server;
  sockets_[server].peer = client;
  Watch(client);
  Watch(server);
}

void DelayProxy::Serve(int fd, std::uint32_t events) {
  Socket& socket = sockets_.at(fd);
  if (socket.is_reading && events != EPOLLOUT) {
    const ssize_t got = recv(fd, buffer_.data(), buffer_.size(), MSG_DONTWAIT);
    if (got >= 0 || !MayTryAgain()) {
      socket.is_reading = got > 0;
      in_flight_.push_back(
          {engine::SystemClock().SinceBoot() + one_way_, socket.peer,
           std::string(buffer_.data(), got > 0 ? static_cast<std::size_t>(got) : 0)});
      Watch(fd);
    }
  }
  if (!socket.unsent.empty()) {
    Flush(fd);
  }
}

void DelayProxy::DeliverDuePackets() {
  for (; !in_flight_.empty(); in_flight_.pop_front()) {
    const Packet& packet = in_flight_.front();
    const std::chrono::nanoseconds left = packet.due - engine::SystemClock().SinceBoot();
    if (left.count() > 0) {
      if (std::exchange(timer_due_, packet.due) != packet.due) {
        itimerspec once = {};
        once.it_value = {left.count() / std::nano::den, left.count() % std::nano::den};
        ENGINE_CHECK(timerfd_settime(timer_, 0, &once, nullptr) == 0);
      }
      return;
    }
    Socket& socket = sockets_.at(packet.to);
    socket.is_ending = packet.bytes.empty();
    socket.unsent += packet.bytes;
    Flush(packet.to);
  }
}

void DelayProxy::Flush(int fd) {
  Socket& socket = sockets_.at(fd);
  if (!socket.unsent.empty()) {
    const ssize_t sent =
        send(fd, socket.unsent.data(), socket.unsent.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent >= 0) {
      socket.unsent.erase(0, static_cast<std::size_t>(sent));
    } else if (!MayTryAgain()) {
      socket.unsent.clear();  // The reader is gone, and reading its socket will say so.
    }
  }
  Watch(fd);
  if (!socket.is_done()) {
    return;
  }
  shutdown(fd, SHUT_WR);
  if (const int peer = socket.peer; sockets_.at(peer).is_done()) {
    for (const int finished : {fd, peer}) {
      sockets_.erase(finished);
      close(finished);
    }
  }
}

// A socket that waits for nothing leaves epoll, which would report its hang-up again and again.
void DelayProxy::Watch(int fd) {
  Socket& socket = sockets_.at(fd);
  const std::uint32_t wanted = (socket.is_reading ? std::uint32_t{EPOLLIN} : 0) |
                               (socket.unsent.empty() ? 0 : std::uint32_t{EPOLLOUT});
  const std::uint32_t before = std::exchange(socket.watched, wanted);
  if (before != wanted) {
    const int change = wanted == 0 ? EPOLL_CTL_DEL : EPOLL_CTL_MOD;
    Control(before == 0 ? EPOLL_CTL_ADD : change, fd, wanted);
  }
}

void DelayProxy::Control(int operation, int fd, std::uint32_t events) const {
  epoll_event event = {.events = events, .data = {.fd = fd}};
  ENGINE_CHECK(epoll_ctl(epoll_, operation, fd, &event) == 0);
}

}  // namespace bench
