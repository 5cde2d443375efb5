// A listening TCP socket on a loopback address. It stays silent until somebody accepts from it.

#pragma once

#include <cstdint>

#include <arpa/inet.h>
#include <sys/socket.h>

#include "engine/base/check.h"
#include "engine/base/disk.h"

namespace engine::postgres::inline libhalo {

struct LoopbackPort {
  // The kernel chooses the port.
  explicit LoopbackPort(const char* host) : fd(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    socklen_t size = sizeof address;
    ENGINE_CHECK(inet_pton(AF_INET, host, &address.sin_addr) == 1);
    ENGINE_CHECK(bind(fd.get(), reinterpret_cast<sockaddr*>(&address), size) == 0);
    ENGINE_CHECK(listen(fd.get(), 16) == 0);
    ENGINE_CHECK(getsockname(fd.get(), reinterpret_cast<sockaddr*>(&address), &size) == 0);
    port = ntohs(address.sin_port);
  }

  Fd fd;
  std::uint16_t port = 0;
};

}  // namespace engine::postgres::inline libhalo
