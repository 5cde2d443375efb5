#include "tests/control_plane/resources/relay.h"

#include <array>
#include <list>
#include <vector>

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "engine/base/check.h"

namespace resource_cli {
namespace {

sockaddr_in Loopback(int port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  return address;
}

// Returns nothing at the end of the connection.
std::string Receive(int fd) {
  std::array<char, 65536> buffer{};
  const ssize_t size = read(fd, buffer.data(), buffer.size());
  return {buffer.data(), size < 0 ? 0 : static_cast<std::size_t>(size)};
}

bool SendAll(int fd, const std::string& bytes) {
  return !bytes.empty() &&
         send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(bytes.size());
}

bool IsReadable(int fd) {
  pollfd wanted{fd, POLLIN, 0};
  return poll(&wanted, 1, 0) > 0;
}

}  // namespace

struct Relay::Link {
  explicit Link(int fd) : client(fd) {}
  ~Link() {
    close(client);
    close(server);
  }

  const int client;
  int server = -1;
  bool loses_answer = false;
};

Relay::Relay(std::string server_url, Hook hook)
    : server_url_(std::move(server_url)),
      hook_(std::move(hook)),
      listener_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
  sockaddr_in address = Loopback(0);
  socklen_t size = sizeof(address);
  ENGINE_CHECK(bind(listener_, reinterpret_cast<sockaddr*>(&address), size) == 0);
  ENGINE_CHECK(getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size) == 0);
  ENGINE_CHECK(listen(listener_, 8) == 0);
  port_ = ntohs(address.sin_port);
  thread_ = engine::Thread("relay", [this] { Run(); });
}

Relay::~Relay() {
  is_ending_ = true;
  thread_.Join();
  close(listener_);
}

void Relay::Run() {
  std::list<Link> links;
  while (!is_ending_) {
    std::vector<pollfd> all = {{listener_, POLLIN, 0}};
    for (const Link& link : links) {
      all.insert(all.end(), {{link.client, POLLIN, 0}, {link.server, POLLIN, 0}});
    }
    poll(all.data(), all.size(), 20);
    if (IsReadable(listener_)) {
      links.emplace_back(accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC));
      ++connections_;
    }
    links.remove_if([this](Link& link) {
      return (IsReadable(link.client) && !PassRequest(link)) ||
             (IsReadable(link.server) &&
              (link.loses_answer || !SendAll(link.client, Receive(link.server))));
    });
  }
}

// libcurl writes a small request at once, so one read has all of it.
bool Relay::PassRequest(Link& link) {
  Exchange exchange{Receive(link.client), server_url_, "", false};
  if (exchange.request.empty()) {
    return false;
  }
  hook_(exchange);
  if (SendAll(link.client, exchange.answer)) {
    return false;
  }
  link.loses_answer = exchange.loses_answer;
  if (link.server < 0) {
    link.server = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in address =
        Loopback(std::stoi(exchange.server.substr(exchange.server.rfind(':') + 1)));
    if (connect(link.server, reinterpret_cast<sockaddr*>(&address), sizeof(address)) != 0) {
      return false;
    }
  }
  return SendAll(link.server, exchange.request);
}

}  // namespace resource_cli
