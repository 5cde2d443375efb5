// ReservedAddress holds a loopback port for a server that cannot pick its own, that restarts, or
// that must stay away. The port stays bound without listening, so the kernel gives it to nobody
// else, and refuses connections while no server is there. A server that sets SO_REUSEADDR can take
// it again and again. The constructor aborts if there is no port.

#pragma once

#include <cstdint>
#include <string>

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "engine/base/check.h"

namespace support {

class ReservedAddress {
 public:
  ReservedAddress() {
    ENGINE_CHECK(Bind(fd_));
    sockaddr_in address = {};
    socklen_t size = sizeof(address);
    ENGINE_CHECK(getsockname(fd_, reinterpret_cast<sockaddr*>(&address), &size) == 0);
    port_ = ntohs(address.sin_port);
  }
  ~ReservedAddress() { close(fd_); }
  ReservedAddress(const ReservedAddress&) = delete;
  ReservedAddress& operator=(const ReservedAddress&) = delete;

  int port() const { return port_; }
  std::string text() const { return "127.0.0.1:" + std::to_string(port_); }
  std::string url() const { return "http://" + text(); }

  // The server does not notice this question: only a listener keeps a second socket from binding.
  bool HasListener() const {
    const int probe = NewSocket();
    const bool is_taken = !Bind(probe);
    close(probe);
    return is_taken;
  }

 private:
  static int NewSocket() { return socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0); }

  bool Bind(int fd) const {
    const int on = 1;
    ENGINE_CHECK(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) == 0);
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(port_);
    return bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof(address)) == 0;
  }

  const int fd_ = NewSocket();
  std::uint16_t port_ = 0;
};

}  // namespace support
