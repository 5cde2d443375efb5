// Relay: a stand-in for HAProxy in TCP mode, which ends TLS in front of a syslog server.

#pragma once

#include <atomic>
#include <memory>
#include <string>

#include <openssl/ssl.h>

#include "api/http/tls.h"
#include "engine/base/disk.h"
#include "engine/base/mutex.h"
#include "engine/base/thread.h"

namespace plane {

// Thread-safe. It listens on loopback and serves one connection at a time.
class Relay {
 public:
  enum class Backend {
    kUp,
    kDown,   // The relay accepts and reads, and closes when it gives up on the backend.
    kStuck,  // The relay accepts, but reads nothing.
  };

  explicit Relay(const api::TlsFiles& files);
  ~Relay();

  const std::string& address() const { return address_; }
  // Applies to later connections.
  void SetBackend(Backend backend) { backend_ = backend; }
  // Ends the present connection soon.
  void Disconnect() { disconnects_ = true; }
  int connections_ended() const { return connections_ended_; }
  // Returns the bytes that reached the backend.
  std::string Relayed() const;

 private:
  void Serve(int socket);

  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context_;
  const engine::Fd listener_;
  std::string address_;
  std::atomic<Backend> backend_ = Backend::kUp;
  std::atomic<bool> disconnects_ = false;
  std::atomic<bool> stops_ = false;
  std::atomic<int> connections_ended_ = 0;
  mutable engine::Mutex mutex_;
  std::string relayed_ ABSL_GUARDED_BY(mutex_);
  engine::Thread thread_;
};

}  // namespace plane
