// How the transport stops without failing a request. A proxy can send a POST to another server
// when its connection is refused, but not when the connection is reset after the POST was sent.

#include <algorithm>
#include <array>
#include <utility>

#include <linux/filter.h>
#include <sys/socket.h>

#include "api/http/transport_connection.h"
#include "api/http/transport_core.h"
#include "engine/base/check.h"

namespace api {
namespace {

// TCP handshakes that are under way get one such tick to complete.
constexpr engine::Duration kDrainTick = std::chrono::milliseconds(20);
// A request may be on its way over a connection that looks idle; over a new one it nearly always
// is.
constexpr engine::Duration kIdleGrace = std::chrono::milliseconds(250);
constexpr engine::Duration kFirstRequestGrace = std::chrono::seconds(2);

// Closing a listener resets the connections in its queue, so the queue has to stop growing first.
// This filter drops SYN packets; the client repeats its SYN and is then refused. Without the
// filter, only a connection that completes between the last accept and the close is lost.
void StopHandshakes(TcpAcceptor& acceptor) {
  constexpr unsigned kTcpFlagsOffset = 13;
  constexpr unsigned kSyn = 0x02;
  std::array<sock_filter, 4> code = {{
      {BPF_LD | BPF_B | BPF_ABS, 0, 0, kTcpFlagsOffset},
      {BPF_JMP | BPF_JSET | BPF_K, 0, 1, kSyn},
      {BPF_RET | BPF_K, 0, 0, 0},    // Drop the packet.
      {BPF_RET | BPF_K, 0, 0, ~0U},  // Keep all of it.
  }};
  const sock_fprog program = {code.size(), code.data()};
  setsockopt(acceptor.native_handle(), SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program));
}

}  // namespace

engine::Duration Connection::IdleTimeout() const {
  if (!core_.draining()) {
    return core_.options().idle_timeout;
  }
  return has_answered_once_ ? kIdleGrace : kFirstRequestGrace;
}

void Connection::Drain() {
  if (source_ != nullptr) {
    source_->End();
    return Pump();
  }
  if (wait_ == Wait::kIdle || wait_ == Wait::kHandshake) {
    wait_until_ = std::min(wait_until_, core_.Now() + IdleTimeout());
  }
}

void TransportCore::BeginDrain() {
  draining_ = true;
  for (const auto& listener : listeners_) {
    StopHandshakes(listener->acceptor);
  }
  for (const auto& connection : Connections()) {
    connection->Drain();
  }
  tick_ = kDrainTick;
  StartTick();
  TellDrain();
}

void TransportCore::CloseListeners() {
  for (const auto& listener : listeners_) {
    boost::system::error_code error;
    listener->acceptor.non_blocking(true, error);
    while (!error) {
      TcpSocket queued(io_);
      listener->acceptor.accept(queued, error);
      if (!error) {
        OnAccept(*listener, std::move(queued));
      }
    }
    listener->acceptor.close(error);
  }
  TellDrain();
}

void TransportCore::TellDrain() {
  const auto is_closed = [](const std::unique_ptr<Listener>& listener) {
    return !listener->acceptor.is_open() && !listener->is_accepting;
  };
  if (draining_ && settled_ == connections_.size() && std::ranges::all_of(listeners_, is_closed)) {
    engine::MutexLock lock(mutex_);
    drained_ = true;
    drained_changed_.SignalAll();
  }
}

bool TransportCore::Drain(engine::Deadline deadline) {
  ENGINE_CHECK(!OnIoThread());
  EndKeepAlive();
  Post([this] { BeginDrain(); });
  engine::MutexLock lock(mutex_);
  while (!drained_ && !stopped_) {
    if (!drained_changed_.WaitUntil(mutex_, deadline)) {
      return drained_;
    }
  }
  return drained_;
}

}  // namespace api
