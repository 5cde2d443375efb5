// Bodies that come piece by piece (BodySource), on their way to the client.

#include <array>
#include <atomic>
#include <charconv>
#include <utility>

#include <boost/asio/post.hpp>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "api/http/transport_connection.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"

namespace api {
namespace {

// All streams together get this long, and then the I/O thread looks for requests again.
constexpr engine::Duration kStreamsTurn = std::chrono::milliseconds(2);

// The kernel would otherwise queue megabytes for a stream whose client reads nothing, and a
// container's memory limit counts them.
constexpr int kUnsentInKernel = 64 << 10;

void AppendChunk(std::string_view bytes, std::string& out) {
  std::array<char, 20> digits;
  out.reserve(out.size() + bytes.size() + digits.size());
  const auto end =
      std::to_chars(digits.data(), digits.data() + digits.size(), bytes.size(), 16).ptr;
  out.append(digits.data(), end);
  out += "\r\n";
  out += bytes;
  out += "\r\n";
}

}  // namespace

void Connection::BeginStream(std::shared_ptr<BodySource> source) {
  source_ = std::move(source);
  core_.CountStream(1);
  setsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &kUnsentInKernel,
             sizeof(kUnsentInKernel));
  SetWait(Wait::kAnswer);
  has_turn_ = std::make_shared<std::atomic<bool>>(false);
  source_->Start(
      [core = core_.shared_from_this(), connection = weak_from_this(), has_turn = has_turn_] {
        if (!has_turn->exchange(true)) {
          core->Post([&core = *core, connection] { core.PumpSoon(connection); });
        }
      });
  if (core_.draining()) {
    source_->End();
  }
}

void Connection::EndStream() {
  if (source_ != nullptr) {
    source_.reset();
    core_.CountStream(-1);
  }
}

void Connection::AskForTurn() {
  if (source_ != nullptr && !has_turn_->exchange(true)) {
    core_.PumpSoon(weak_from_this());
  }
}

// The source is asked again once the client has taken the piece.
void Connection::Pump() {
  has_turn_->store(false);
  if (source_ == nullptr || is_closed_) {
    return;
  }
  if (is_writing_) {
    return source_->Pause();
  }
  const BodySource::Piece piece = source_->Next();
  if (piece.bytes.empty() && !piece.is_last) {
    return;
  }
  if (is_http_1_0_) {
    out_ += piece.bytes;
  } else if (!piece.bytes.empty()) {
    AppendChunk(piece.bytes, out_);
  }
  if (piece.is_last) {
    out_ += is_http_1_0_ ? "" : "0\r\n\r\n";
    EndStream();
  }
  Flush();
  if (!is_writing_ && !is_closed_ && !is_settled_) {
    SetWait(Wait::kAnswer);
    AskForTurn();
  }
}

void TransportCore::PumpSoon(std::weak_ptr<Connection> connection) {
  to_pump_.push_back(std::move(connection));
  if (!std::exchange(is_pump_posted_, true)) {
    asio::post(io_, [this] { PumpStreams(); });
  }
}

// The event loop runs what is ready on the sockets before a handler that has posted itself.
void TransportCore::PumpStreams() {
  const engine::Deadline end = engine::Deadline::After(kStreamsTurn, clock_);
  while (!to_pump_.empty() && GUARD("http.streams-turn", !end.HasPassed())) {
    const std::shared_ptr<Connection> connection = to_pump_.front().lock();
    to_pump_.pop_front();
    try {
      if (connection != nullptr) {
        connection->Pump();
      }
    } catch (const std::exception& error) {
      engine::Log(engine::Severity::kError, "a stream threw", {{"what", error.what()}});
    }
  }
  is_pump_posted_ = !to_pump_.empty();
  if (is_pump_posted_) {
    asio::post(io_, [this] { PumpStreams(); });
  }
}

}  // namespace api
