#include "tests/control_plane/export/relay.h"

#include <array>
#include <csignal>
#include <stdexcept>

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include "engine/base/deadline.h"

namespace plane {
namespace {

// HAProxy tries its backend for three seconds by default.
constexpr engine::Duration kBackendRetries = std::chrono::milliseconds(500);
constexpr int kReceiveBufferBytes = 2048;

bool HasEvent(int socket, short events) {
  pollfd watched{.fd = socket, .events = events, .revents = 0};
  return poll(&watched, 1, 10) > 0;
}

}  // namespace

Relay::Relay(const api::TlsFiles& files)
    : context_(SSL_CTX_new(TLS_server_method()), SSL_CTX_free),
      listener_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof(address);
  const int listener = listener_.get();
  if (SSL_CTX_use_certificate_chain_file(context_.get(), files.cert_file.c_str()) != 1 ||
      SSL_CTX_use_PrivateKey_file(context_.get(), files.key_file.c_str(), SSL_FILETYPE_PEM) != 1 ||
      setsockopt(listener, SOL_SOCKET, SO_RCVBUF, &kReceiveBufferBytes, sizeof(int)) != 0 ||
      bind(listener, generic, size) != 0 || listen(listener, 4) != 0 ||
      getsockname(listener, generic, &size) != 0) {
    throw std::runtime_error("the relay cannot start");
  }
  address_ = "127.0.0.1:" + std::to_string(ntohs(address.sin_port));
  thread_ = engine::Thread("relay", [this, listener] {
    // The handshake may write to a client that has gone.
    sigset_t broken_pipe;
    sigemptyset(&broken_pipe);
    sigaddset(&broken_pipe, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &broken_pipe, nullptr);
    while (!stops_) {
      if (HasEvent(listener, POLLIN)) {
        Serve(engine::Fd(accept4(listener, nullptr, nullptr, SOCK_CLOEXEC)).get());
        ++connections_ended_;
      }
    }
  });
}

Relay::~Relay() {
  stops_ = true;
  thread_.Join();
}

std::string Relay::Relayed() const {
  engine::MutexLock lock(mutex_);
  return relayed_;
}

void Relay::Serve(int socket) {
  const Backend backend = backend_;
  const std::unique_ptr<SSL, decltype(&SSL_free)> tls(SSL_new(context_.get()), SSL_free);
  if (SSL_set_fd(tls.get(), socket) != 1 || SSL_accept(tls.get()) != 1) {
    return;
  }
  const engine::Deadline gives_up = backend == Backend::kDown
                                        ? engine::Deadline::After(kBackendRetries)
                                        : engine::Deadline::Infinite();
  std::array<char, SSL3_RT_MAX_PLAIN_LENGTH> record{};
  while (!stops_ && !disconnects_.exchange(false) && !gives_up.HasPassed()) {
    if (!HasEvent(socket, backend == Backend::kStuck ? 0 : POLLIN)) {
      continue;
    }
    std::size_t size = 0;
    if (SSL_read_ex(tls.get(), record.data(), record.size(), &size) != 1) {
      return;
    }
    if (backend == Backend::kUp) {
      engine::MutexLock lock(mutex_);
      relayed_.append(record.data(), size);
    }
  }
}

}  // namespace plane
