// ReservedAddress: a loopback port for a server that cannot pick its own. The port stays bound
// without listening, so the server can take it again and again, and the kernel gives it to nobody
// else. Aborts if there is no port.

#pragma once

#include <string>

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "engine/base/check.h"

namespace support {

class ReservedAddress {
 public:
  ReservedAddress() {
    const int on = 1;
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(address);
    ENGINE_CHECK(setsockopt(fd_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) == 0);
    ENGINE_CHECK(bind(fd_, reinterpret_cast<sockaddr*>(&address), size) == 0);
    ENGINE_CHECK(getsockname(fd_, reinterpret_cast<sockaddr*>(&address), &size) == 0);
    text_ = "127.0.0.1:" + std::to_string(ntohs(address.sin_port));
  }
  ~ReservedAddress() { close(fd_); }
  ReservedAddress(const ReservedAddress&) = delete;
  ReservedAddress& operator=(const ReservedAddress&) = delete;

  const std::string& text() const { return text_; }  // HOST:PORT
  std::string url() const { return "http://" + text_; }

 private:
  const int fd_ = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  std::string text_;
};

}  // namespace support
